"""Grades stay current across directories and layouts, and the printed step clears each hold."""

from __future__ import annotations

import csv
import json
import os
import re
import shutil
from datetime import UTC, datetime
from pathlib import Path

import pytest
from click.testing import CliRunner

from autograder.__main__ import autograder
from autograder.base.verdict import Verdict
from autograder.cli import grade_class
from autograder.course.files import hash_files
from tests.course.classes import result
from tests.course.term import write

COURSE = """
sandbox = "none"
unconfined = true
timezone = "UTC"
late_penalty = "10% per day"
assume_on_time = true
[labs.lock.milestones.first]
tests = ["pace"]
due = 2020-11-02
[labs.lock]
due = 2020-11-09
"""
BOOK = 'Student,ID,SIS Login ID,Section,Lock (9)\n    Points Possible,,,,100\n"Lee, Anna",101,alee,A,\n'
RECEIPT = Path("submitted/alee/.lock.receipt.json")


@pytest.fixture(autouse=True)
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    def pass_any_code(submission, *_):
        failures = [] if submission.files else [Verdict.FAIL] * 99
        return result(*failures, hand_in=hash_files(submission.files))

    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(grade_class, "grade_files", pass_any_code)
    write(tmp_path, {"course.toml": COURSE, "roster.csv": BOOK})


def run(command: str) -> str:
    return CliRunner().invoke(autograder, command, catch_exceptions=False).output


def marks() -> tuple[str, str]:
    """Return the cell that `marks` writes, and its output."""
    Path("book.csv").write_text(BOOK)
    output = run("marks --lab lock --into book.csv")
    return list(csv.reader(Path("book.csv").read_text().splitlines()))[-1][-1], output


def graded(batch: str = "submitted") -> str:
    run(f"grade-class {batch} --lab lock")
    return marks()[0]


def follow_advice() -> str:
    cell, output = marks()
    assert not cell
    run(re.findall("`autograder (.*?)`", output)[0].replace("STUDENT", "alee"))
    return marks()[0]


def copy_in(directory: str, day: int, code: str = "a = 1") -> None:
    write(Path(directory), {"lock.py": code, "timestamp.txt": f"2020-11-{day:02} 12:00 UTC"})


def upload(when: int | str, code: str = "a = 1", into: str = "submitted") -> None:
    """Import from Blackboard on a day of the month, or from Canvas with a file name's middle."""
    name = (
        f"Lock_alee_attempt_2020-11-{when:02}-12-00-00"
        if isinstance(when, int)
        else f"leeanna_{when}"
    )
    write(Path("download"), {f"{name}_lock.py": code})
    run(f"import download --lab lock --roster roster.csv --into {into}")
    shutil.rmtree("download")


@pytest.mark.parametrize("batch", ["submitted", "late"])
def test_an_entered_time_must_be_confirmed_for_other_code(batch: str) -> None:
    upload(10)
    Path("course.toml").write_text(COURSE + "submitted_at.alee = 2020-11-09")
    upload(14, "a = 2", batch)
    assert graded(batch) == ""
    follow_advice()
    assert graded(batch) == "100"


def test_an_import_into_another_directory_holds_the_old_grade() -> None:
    upload(9)
    assert graded() == "100"
    upload(10, "a = 2", "late")
    assert follow_advice() == graded() == "90"
    upload(11)  # back to the first code
    assert graded() == ""


def test_a_deleted_batch_keeps_its_grades() -> None:
    copy_in("submitted/alee/lock-first", 1)
    copy_in("late/alee/lock", 10)
    assert graded("late") == "90"
    shutil.rmtree("late")
    assert graded() == "90"
    assert "not checked for changes" in marks()[1]


def test_removed_files_hold_the_grade() -> None:
    copy_in("work/alee/lock", 9)
    assert graded("work") == "100"
    Path("work/alee/lock/lock.py").unlink()
    assert follow_advice() == "0"


def test_loose_files_count_only_for_the_assignment_that_they_were_graded_for() -> None:
    copy_in("submitted/alee", 2)
    run("grade-class submitted --lab lock-first")
    copy_in("week2/alee", 12)
    assert graded("week2") == "70"


def test_a_resubmission_takes_grace_hours_from_a_later_assignment() -> None:
    Path("course.toml").write_text(f"grace_hours_per_term = 24{COURSE}")
    copy_in("week1/alee", 2)
    copy_in("week2/alee", 10)
    run("grade-class week1 --lab lock-first")
    assert graded("week2") == "100"
    copy_in("week1/alee", 4, "a = 2")
    assert "alee: 100 -> 90" in run("grade-class week1 --lab lock-first")
    assert follow_advice() == "90"
    shutil.rmtree("results")
    assert graded("week2") == "90"


def test_later_commands_use_the_settings_that_graded_the_class() -> None:
    write(Path(), {"other/course.toml": COURSE.replace("10%", "20%")})
    upload(9)
    run("grade-class submitted --lab lock --course other/course.toml")
    upload(10, "a = 2")
    assert follow_advice() == "80"


def test_a_late_flag_concerns_only_its_own_copy() -> None:
    upload("101_1")
    upload("LATE_101_2", into="late")
    assert graded("late") == "100"


def test_a_late_flag_from_an_earlier_release_moves_into_a_receipt() -> None:
    upload("LATE_101_1")
    RECEIPT.unlink()
    assert graded() == ""
    shutil.rmtree("results")
    assert graded() == ""
    assert "marked late" in marks()[1]


@pytest.mark.parametrize("text", ["", "[]", '{"versions": "soon"}', '{"format": 2}'])
def test_an_unreadable_receipt_holds_the_grade_and_is_kept(text: str) -> None:
    upload("101_1")
    RECEIPT.write_text(text)
    assert (graded(), RECEIPT.read_text()) == ("", text)
    assert str(RECEIPT) in marks()[1]


def test_a_corrected_zone_also_applies_to_imported_times() -> None:
    upload(9)
    Path("course.toml").write_text(COURSE.replace('"UTC"', '"Pacific/Auckland"'))
    assert graded() == "100"


def test_an_import_of_the_same_code_keeps_a_written_time() -> None:
    upload("LATE_101_1")
    upload("LATE_101_2")
    copy_in("submitted/alee/lock", 10)
    upload("LATE_101_3")
    assert graded() == "90"


@pytest.mark.parametrize(
    ("before", "after", "cell"),
    [
        ("weights.test_pace = 50", "weights.test_pace = 50", "100"),
        ("weights.test_pace = 50", "", ""),
        ("", 'left_out = ["test_pace"]', ""),
        ("", "seeds = 9", ""),
    ],
)
def test_the_table_alone_counts_only_under_its_own_settings(before, after, cell) -> None:
    upload(9)
    Path("course.toml").write_text(COURSE + before)
    graded()
    shutil.rmtree("results/lock/students")
    Path("course.toml").write_text(COURSE + after)
    assert marks()[0] == cell
    assert (cell or follow_advice()) == "100"


def test_the_table_alone_still_counts_after_a_later_suite_has_moved_points() -> None:
    upload(9)
    graded()
    shutil.rmtree("results/lock/students")
    file = Path("results/lock/class.json")
    table = json.loads(file.read_text())
    tests = table["students"][0]["tests"]
    moved = tests.pop()["max_points"]
    tests[0] |= {key: tests[0][key] + moved for key in ("points", "max_points")}
    file.write_text(json.dumps(table))
    for copy in "class.csv", "class.xlsx":  # they would differ, like edited ones
        file.with_name(copy).unlink()
    assert marks()[0] == "100"


def test_a_change_never_shows_provisional_points_as_a_grade() -> None:
    upload(10)
    assert graded() == "90"
    write(Path("submitted/alee/lock"), {"timestamp.txt": "at noon"})
    assert "alee: 90 -> held.\n" in run("grade-class submitted --lab lock")
    copy_in("submitted/alee/lock", 11)
    assert "alee: held -> 80. The deadline" in run("grade-class submitted --lab lock")


@pytest.mark.parametrize("results", ["results", "other"])
def test_grace_hours_follow_a_batch_into_other_results(results: str, monkeypatch) -> None:
    Path("course.toml").write_text(f"grace_hours_per_term = 24{COURSE}")
    copy_in("submitted/bkim/lock-first", 1)
    copy_in("late/alee/lock-first", 4)
    copy_in("submitted/alee/lock", 10)
    Path("assistant").mkdir()
    with monkeypatch.context() as patch:
        patch.chdir("assistant")
        run(f"grade-class ../late --lab lock-first --results {results}")
    assert graded() == "90"


def test_another_directory_sees_the_whole_class(monkeypatch) -> None:
    copy_in("submitted/alee/lock", 9)
    copy_in("late/alee/lock", 10, "a = 2")
    assert (graded(), graded("late")) == ("100", "90")
    Path("assistant").mkdir()
    monkeypatch.chdir("assistant")
    assert graded("../submitted") == "90"


def test_a_renamed_batch_is_named_in_the_hold_and_in_the_change() -> None:
    copy_in("submitted/alee/lock", 9)
    copy_in("late/alee/lock", 10, "a = 2")
    assert graded("late") == "90"
    Path("late").rename("resubmitted")
    assert "the graded code was in late, which is gone" in marks()[1]
    assert "count instead of those in late" in run("grade-class submitted --lab lock")
    assert graded("resubmitted") == "90"


def test_no_zero_follows_from_a_download_that_predates_the_deadline() -> None:
    write(Path(), {"submitted/alee/kv/server.py": "", "in/kimbo_102_1_lock.py": "a = 1"})
    Path("roster.csv").write_text(BOOK + "Bo Kim,102,bkim,A,")
    download = shutil.make_archive("download", "zip", "in")
    for day, cell in (9, ""), (11, "0"), (9, "0"):
        os.utime(download, (0, datetime(2020, 11, day, tzinfo=UTC).timestamp()))
        run(f"import {download} --lab lock --roster roster.csv")
        assert graded() == cell


@pytest.mark.parametrize("when", [9, "101_1"])
def test_a_repair_needs_confirmation_and_survives_the_same_import(when: int | str) -> None:
    upload(when)
    write(Path("submitted/alee/lock"), {"lock.py": "a = 2"})
    assert graded() == ""
    assert follow_advice() == ""  # until the class is graded again
    assert graded() == "100"
    upload(when)
    assert (marks()[0], Path("submitted/alee/lock/lock.py").read_text()) == ("100", "a = 2")
    write(Path("notes"), {"Lock_alee_attempt_2020-11-12-12-00-00_sorry.md": "Sorry!"})
    run("import notes --lab lock --roster roster.csv")
    assert graded() == "100"
    upload(10, "a = 3")
    assert graded() == "90"


def test_a_change_is_listed_even_without_the_ledger() -> None:
    upload(10)
    assert graded() == "90"
    Path("results/lock/policy.json").unlink()
    assert marks()[0] == "90"
    Path("course.toml").write_text(COURSE + 'extensions.alee = "1 day"')
    assert "alee: 90 -> 100" in marks()[1]


def test_feedback_does_not_wait_for_a_student_who_submitted_nothing() -> None:
    write(Path(), {"submitted/bkim/kv/server.py": "", "roster.csv": BOOK + "Bo Kim,102,bkim,A,"})
    upload("101_1")
    graded()
    output = run("feedback submitted --lab lock --roster roster.csv")
    assert ("without a submission: bkim" in output, "Withheld" in output) == (True, False)


def test_force_reruns_an_unchanged_submission() -> None:
    upload(9)
    graded()
    output = run("grade-class submitted --lab lock")
    assert ("alee: already graded" in output, "the submission in" in output) == (True, False)
    assert "alee: graded" in run("grade-class submitted --lab lock --force")


def test_the_digest_in_a_receipt_is_stable() -> None:
    """With another digest, every imported submission would look edited after an upgrade."""
    upload(9)
    assert "d9bc0e3a17556007" in RECEIPT.read_text()
