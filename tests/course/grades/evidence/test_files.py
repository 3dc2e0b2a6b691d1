"""A grade is held if the graded files may not be the student's intended work."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.course.grades.arrivals import Arrivals
from autograder.course.settings.course_toml import find_settings
from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    FLAWED,
    GOOD,
    HELD,
    LATE,
    attempt,
    clones,
    collect,
    configure,
    grade,
    marks,
    zipped,
)
from tests.course.term import write


def test_an_older_clone_does_not_replace_a_newer_one_unnoticed():
    assert (collect(clones(GOOD, 10)), collect(clones(FLAWED, 8)), grade()) == (0, 3, HELD)


def test_another_assignments_download_is_recognized():
    collect(zipped({ALEE: GOOD}, 3), "lock-first")
    assert (collect("3.zip"), grade()) == (3, HELD)
    assert (collect(zipped({LATE: f"{GOOD}0"}, 10)), grade()) == (0, "90")


def test_a_newer_download_with_an_older_upload_is_a_doubt():
    collect(zipped({attempt(9): FLAWED}, 10))
    assert collect(zipped({attempt(8): GOOD}, 8)) == 0
    assert (collect(zipped({attempt(8): GOOD}, 12)), grade()) == (3, HELD)


def test_a_link_may_replace_the_code():
    collect(zipped({ALEE: FLAWED}, 8))
    assert (collect(zipped({"leeanna_101_link.html": "<a>"}, 10)), grade()) == (3, HELD)


def test_a_submission_that_is_gone_by_the_due_date_is_a_doubt():
    collect(zipped({ALEE: GOOD}, 3))
    assert (collect(zipped(BKIM, 10)), grade()) == (3, HELD)


def test_a_note_does_not_change_which_version_is_graded():
    files = {attempt(9): GOOD, attempt(9, "lock (1).py"): FLAWED, attempt(11, "note.txt"): "Hello"}
    collect(zipped(files, 12))
    assert grade() == "100"


def test_code_that_was_uploaded_for_another_lab_holds_a_zero():
    configure("[labs.storage]\ndue = 2020-11-16")
    collect(zipped({attempt(9): GOOD}, 10), "storage")
    collect(zipped({attempt(9, student="bkim"): GOOD}, 10))
    assert grade() == HELD


@pytest.mark.parametrize("has_stub", [False, True])
def test_an_unreadable_notebook_is_held_with_or_without_the_stub(has_stub):
    stub = {ALEE: (GIVEN / "lock/lock.py").read_text()} if has_stub else {}
    collect(zipped({"leeanna_101_2_lock.ipynb": "<<<<<<< HEAD\n{", **stub}, 10))
    assert grade() == HELD
    assert "there is no readable code in lock.ipynb" in " ".join(marks().output.split())


def test_an_unreadable_notebook_holds_a_grade_with_one_remaining_stub():
    files = {"server.py": "x = 1", "clerk.py": (GIVEN / "kv/clerk.py").read_text(), "kv.ipynb": "{"}
    write(Path("submitted/alee/kv"), files)
    settings = find_settings(None, [Path()]).settings
    doubts = Arrivals(settings, LABS["kv"], Path("results")).doubts
    [hold] = doubts.of("alee", loses_points=True)
    assert (hold.fact, doubts.of("alee")) == (("unreadable_file", "kv.ipynb"), [])
