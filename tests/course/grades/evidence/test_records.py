"""Doubts and times survive later imports, interruptions and deleted files."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest
from msgspec.structs import replace

from autograder.base.catalog import LABS
from autograder.course.grades import doubts
from autograder.course.grades.policy import Hold, Statement
from autograder.course.lms.submission_writer import Writer
from autograder.course.submissions.findings import Doubt
from autograder.course.submissions.import_log import updating_log
from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    CANVAS,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    LATE,
    STUB,
    SUBMITTED,
    attempt,
    collect,
    configure,
    confirmed,
    date,
    grade,
    moodle,
    run,
    worksheet,
    zipped,
)
from tests.course.term import write


def test_a_dismissed_doubt_returns_only_with_other_code():
    worksheet("Draft (not submitted)", 8)
    assert (collect(moodle(GOOD, 10)), grade(), confirmed()) == (3, HELD, "100")
    assert collect("10.zip") == 0
    worksheet("Draft (not submitted)", 9)
    assert (collect(moodle(FLAWED, 11)), grade()) == (3, HELD)


def test_an_older_download_does_not_repair_a_damaged_one():
    damaged = Path(zipped({LATE: GOOD}, 12))
    damaged.write_bytes(damaged.read_bytes().replace(b"good", b"goof"))
    assert (collect(date(damaged, 12)), grade()) == (2, HELD)
    assert (collect(zipped({ALEE: FLAWED}, 10)), grade()) == (3, HELD)
    configure(EXTENDED)
    assert (collect(zipped({LATE: GOOD}, 12)), grade()) == (0, "100")


def test_an_interrupted_import_holds_the_students_that_it_did_not_reach(monkeypatch):
    def interrupt(*_):
        raise KeyboardInterrupt

    collect(zipped({ALEE: FLAWED}, 10))
    with monkeypatch.context() as patch:
        patch.setattr(Writer, "write", interrupt)
        collect(zipped({LATE: GOOD}, 10))
    assert (grade(), collect("10.zip"), grade()) == (HELD, 0, "90")


@pytest.mark.parametrize(("status", "cell"), [(SUBMITTED, HELD), ("No submission", "0")])
def test_the_findings_survive_a_copy_without_the_log(status, cell):
    worksheet(status)
    collect(moodle(None, 10))
    shutil.rmtree(".submitted.imports")
    Path("roster.csv").write_text(CANVAS)
    assert grade() == cell


def test_an_archived_batch_keeps_its_penalty_without_the_ledger():
    write(Path("late/alee/lock"), {"lock.py": GOOD, "timestamp.txt": "2020-11-11 12:00 UTC"})
    run("grade-class late --lab lock")
    shutil.rmtree("late")
    Path("results/lock/policy.json").unlink()
    assert grade() == "80"
    shutil.rmtree("results")
    assert grade() == HELD


def test_an_older_copy_does_not_replace_an_archived_one():
    collect(zipped({attempt(9): STUB}, 10))
    collect(zipped({attempt(11): GOOD}, 12) + " --into late")
    assert grade() == "80"
    shutil.rmtree("late")
    assert (grade(), grade(), confirmed()) == (HELD, HELD, "0")


def test_a_refused_download_holds_the_grades_of_the_older_one():
    collect(zipped(BKIM, 10))
    Path("12.zip").write_bytes(b"PK")
    assert (collect(date("12.zip", 12)), collect("10.zip"), grade()) == (2, 3, HELD)
    assert (collect(zipped(BKIM, 12)), grade()) == (0, "0")


def test_a_doubt_from_an_earlier_release_holds_until_an_import_announces_its_end():
    reason = "the last fetch into the clone failed"
    collect(zipped({ALEE: GOOD}, 10))
    with updating_log(Path("submitted"), LABS["lock"]) as log:
        log.update("alee", doubts=[Doubt(reason, "Import again", log.of("alee").sighting.files)])
    assert grade() == HELD
    done = run("import 10.zip --lab lock --roster roster.csv")
    assert (done.exit_code, reason in " ".join(done.output.split()), grade()) == (0, True, "100")


def test_a_late_flag_from_an_earlier_release_holds_until_the_extension_is_entered():
    collect(zipped({LATE: GOOD}, 10))
    with updating_log(Path("submitted"), LABS["lock"]) as log:  # as ba1f809d stored the flag
        log.update("alee", sighting=replace(log.of("alee").sighting, was_late=True))
    collect(zipped({LATE.replace("_LATE", ""): GOOD}, 12))
    assert grade() == HELD
    configure(EXTENDED)
    assert grade() == "100"


def test_a_removed_student_gets_a_remedy_that_works():
    collect(zipped({ALEE: GOOD}, 3))
    collect(zipped(BKIM, 10))
    assert grade() == HELD
    shutil.rmtree("submitted/alee")
    assert "use confirm-time" in run("import 10.zip --lab lock --roster roster.csv").output
    run("confirm-time alee --lab lock")
    assert collect("10.zip") == 0


def test_a_dismissed_doubt_stays_dismissed_if_it_is_reworded(monkeypatch):
    collect(zipped(BKIM, 10))
    Path("12.zip").write_bytes(b"PK")
    assert (collect(date("12.zip", 12)), grade(), confirmed()) == (2, HELD, "0")
    monkeypatch.setattr(doubts, "Hold", lambda reason, *rest: Hold(reason.upper(), *rest))
    assert grade() == "0"


@pytest.mark.parametrize("kind", ["doubt", "time"])
def test_the_kind_of_a_hold_does_not_depend_on_its_remedy(kind):
    assert Statement.held_for([Hold("why", "Fix it", kind=kind)]).is_held_for(kind)
    remedy = "Enter submitted_at, or accept the files and time as they are"
    assert not Statement.held_for([Hold("why", remedy)]).is_held_for(kind)
