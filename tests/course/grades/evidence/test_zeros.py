"""A zero needs a complete download from after the student's deadline."""

from __future__ import annotations

import os
import re
import shutil
from pathlib import Path

import pytest

from autograder.course.submissions.collection_times import modified_at
from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    CANVAS,
    CDIAZ,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    STUB,
    attempt,
    clones,
    collect,
    configure,
    confirmed,
    date,
    grade,
    marks,
    run,
    unpacked,
    zipped,
)
from tests.course.term import write


@pytest.mark.slow_variations
@pytest.mark.parametrize("form", [zipped, unpacked])
@pytest.mark.parametrize("own", [{}, {ALEE: STUB}], ids=["absent", "stub"])
def test_a_zero_needs_a_download_after_the_extension(form, own):
    configure(EXTENDED)
    for day, cell in (12, HELD), (13, "0"):
        collect(form(BKIM | own, day))
        assert grade() == cell
    assert re.search("alee +0 +no ", marks().output)


@pytest.mark.parametrize("later", [BKIM, {"cdiaz/lock.py": GOOD}], ids=["partial", "emailed"])
def test_only_a_complete_download_proves_a_zero(later):
    configure(EXTENDED)
    collect(zipped(BKIM | CDIAZ, 10))
    collect(zipped(later, 14))
    assert (grade(), confirmed()) == (HELD, "0")


def test_a_student_who_has_left_does_not_make_a_download_partial():
    collect(zipped(BKIM | CDIAZ, 9))
    Path("roster.csv").write_text(CANVAS.partition("Cy")[0])
    collect(zipped(BKIM, 10))
    assert grade() == "0"


def test_a_missing_section_gets_no_zeros():
    Path("roster.csv").write_text(CANVAS.replace("bkim,A", "bkim,B"))
    collect(zipped(BKIM, 10))
    assert (grade(), confirmed()) == (HELD, "0")


def test_a_copy_of_canvass_zip_is_no_newer_than_its_entries():
    configure(EXTENDED)
    collect(date(zipped(BKIM, 10), 20))
    assert grade() == HELD


@pytest.mark.parametrize("is_imported", [True, False])
def test_copying_the_course_proves_nothing(is_imported, monkeypatch):
    configure(EXTENDED)
    if is_imported:
        collect(clones(FLAWED, 10))
    else:
        write(Path("submitted/bkim/lock"), {"lock.py": GOOD})
        date("submitted", 10)
    assert grade() == HELD
    monkeypatch.chdir(shutil.copytree(".", "../copy", copy_function=shutil.copy))
    if is_imported:
        assert collect("10") == collect("10") == 0
    assert grade() == HELD


def test_unfinished_code_waits_for_the_extension():
    configure(EXTENDED)
    collect(clones(FLAWED, 10))
    assert grade() == HELD
    collect(clones(GOOD, 13))
    assert grade() == "100"


def test_an_unassigned_file_holds_zeros_after_the_results_are_deleted():
    assert collect(zipped(BKIM | {"nobody_999_5_lock.py": GOOD}, 10)) == 3
    shutil.rmtree("results")
    assert (grade(), confirmed()) == (HELD, "0")
    collect(zipped({"other_998_6_lock.py": GOOD}, 11))
    assert grade() == HELD


def test_lost_files_do_not_become_a_zero():
    collect(zipped(BKIM | {ALEE: GOOD}, 10))
    shutil.rmtree("submitted/alee/lock")
    assert grade() == HELD


def test_an_empty_upload_is_no_evidence_for_a_zero():
    collect(zipped({attempt(8): GOOD, attempt(9): ""}, 10))
    assert (grade(), confirmed()) == (HELD, "0")


def test_code_outside_the_students_directories_holds_a_zero():
    collect(zipped(BKIM, 10))
    write(Path("submitted"), {"from Anna.py": GOOD})
    assert grade() == HELD
    run("confirm-time bkim alee --lab lock")
    assert grade() == "0"


def fill_by_hand():
    write(Path("submitted/bkim/lock"), {"lock.py": GOOD})
    date("submitted", 8)


@pytest.mark.parametrize(("lab", "cell"), [("", "0"), ("grace_hours = 2", "0"), (EXTENDED, HELD)])
def test_preserved_file_times_hold_a_zero_only_after_an_extension(lab, cell):
    configure(lab)
    fill_by_hand()
    assert grade() == grade() == cell


def test_a_batch_that_was_filled_early_proves_no_zero(monkeypatch):
    fill_by_hand()
    with monkeypatch.context() as patch:
        patch.setattr("autograder.course.grades.evidence.placed_at", modified_at)
        assert grade() == HELD
    monkeypatch.chdir(shutil.copytree(".", "../copy"))
    assert (grade(), confirmed()) == (HELD, "0")


@pytest.mark.parametrize(
    ("days", "unpacked_on", "cell"),
    [((7, 8), 11, "0"), ((7, 10), 11, "0"), ((7, 8), 9, HELD), ((8, 8), 11, HELD)],
    ids=["upload times", "late upload", "unpacked early", "packed early"],
)
def test_unpacking_dates_a_zero_if_files_have_their_upload_times(days, unpacked_on, cell):
    names = [attempt(day, student=name) for day, name in zip(days, ("bkim", "cdiaz"), strict=True)]
    download = unpacked(dict.fromkeys(names, GOOD), unpacked_on)
    for name, day in zip(names, days, strict=True):
        date(f"{download}/{name}", day)
    collect(download)
    assert grade() == cell


def test_unpacking_an_early_canvas_download_proves_no_zero():
    os.utime(unpacked(BKIM, 8))
    collect("8")
    assert grade() == HELD


@pytest.mark.slow_variations
@pytest.mark.parametrize("is_old_release", [False, True])
@pytest.mark.parametrize(("day", "lab", "code"), [(10, "", 0), (8, "", 3), (10, EXTENDED, 3)])
def test_a_copy_of_the_results_keeps_its_zeros(day, lab, code, is_old_release, monkeypatch):
    collect(zipped(BKIM, day))
    grade()
    ignore = shutil.ignore_patterns(".*", "submitted")
    monkeypatch.chdir(shutil.copytree(".", "../copy", ignore=ignore))
    if is_old_release:
        ledger = Path("results/lock/policy.json")
        ledger.write_text(ledger.read_text().replace('"zeros"', '"unknown"'))
    configure(lab)
    done = run("marks --lab lock --into roster.csv")
    assert (done.exit_code, "alee,A,0" in Path("roster.csv").read_text()) == (code, not code)


@pytest.mark.slow_variations
@pytest.mark.parametrize(("day", "cell"), [(10, "0"), (8, "")])
def test_absent_students_get_the_same_grade_with_or_without_a_directory(day, cell):
    collect(zipped(BKIM, day))
    marks()
    assert not Path("submitted/cdiaz").exists()
    rows = Path("book.csv").read_text().splitlines()[2:]
    assert [row.split(",")[4] for row in rows] == [cell, "100", cell]
    _, alee, _, cdiaz = Path("results/lock/class.csv").read_text().splitlines()
    assert alee.split(",")[1:5] == cdiaz.split(",")[1:5]


@pytest.mark.slow
def test_an_absent_student_who_has_left_needs_no_attention():
    collect(zipped(BKIM | {ALEE: GOOD}, 10))
    Path("roster.csv").write_text(CANVAS.partition("Cy")[0])
    assert run("grade-class submitted --lab lock").exit_code == marks().exit_code == 0


@pytest.mark.slow
def test_a_skipped_link_is_not_an_absent_student():
    collect(zipped(BKIM, 10))
    Path("submitted/cdiaz").symlink_to("bkim")
    marks()
    assert not Path("results/lock/students/cdiaz.json").exists()


@pytest.mark.slow
def test_a_name_from_another_roster_does_not_compete_with_a_submission():
    Path("roster.csv").write_text("Student,ID,Section\nAnna Lee,101,A\nBo Kim,102,A\n")
    collect(zipped(BKIM, 10))
    Path("roster.csv").write_text(CANVAS)
    collect(zipped(BKIM | {ALEE: GOOD}, 11))
    assert grade() == "100"
