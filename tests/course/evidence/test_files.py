"""A grade is held if the graded files may not be the student's intended work."""

from __future__ import annotations

import shutil
from pathlib import Path

import pytest

from tests.course.evidence.steps import (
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
    unpacked,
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


@pytest.mark.parametrize(
    ("fetched", "mark", "code"), [("aaaa", "", 0), ("bbbb", "", 3), ("aaaa", "not-for-merge", 3)]
)
def test_a_failed_pull_is_a_doubt(fetched, mark, code):
    refs = {"HEAD": "ref: refs/heads/main\n", "refs/heads/main": "aaaa\n"}
    refs["packed-refs"] = f"{fetched} refs/remotes/origin/main\n"
    refs["FETCH_HEAD"] = f"{fetched}\t{mark}\tbranch 'main' of origin\n"
    write(Path(clones(FLAWED, 10), "alee/.git"), refs)
    assert collect("10") == code


@pytest.mark.parametrize("is_known", [True, False])
def test_an_upload_does_not_replace_emailed_code_unnoticed(is_known):
    if is_known:
        collect(zipped({ALEE: FLAWED}, 8))
    collect(unpacked({"alee/lock.py": GOOD}, 9))
    assert (collect(zipped({ALEE: FLAWED}, 10)), collect("10.zip"), grade()) == (3, 3, HELD)


def test_a_submission_that_is_gone_by_the_due_date_is_a_doubt():
    collect(zipped({ALEE: GOOD}, 3))
    assert (collect(zipped(BKIM, 10)), grade()) == (3, HELD)


@pytest.mark.parametrize("name", ["onlinetext.html", "new/lock.py"])
def test_new_code_that_is_not_graded_is_a_doubt(name):
    files = {"alee/lock.py": f"{FLAWED}\nclass Lock: pass"}
    collect(zipped(files, 8))
    later = zipped(files | {f"alee/{name}": "class Lock: version = 2"}, 10)
    assert (collect(later), collect(later), grade()) == (3, 3, HELD)


def test_files_that_change_owners_are_a_doubt():
    collect(zipped({"alee/lock.py": GOOD, "bkim/lock.py": FLAWED}, 8))
    assert (collect(zipped({"alee/lock.py": FLAWED, "bkim/lock.py": GOOD}, 10)), grade()) == (
        3,
        HELD,
    )


def test_a_note_does_not_change_which_version_is_graded():
    files = {attempt(9): GOOD, attempt(9, "lock (1).py"): FLAWED, attempt(11, "note.txt"): "Hello"}
    collect(zipped(files, 12))
    assert grade() == "100"


def test_a_classmate_may_have_uploaded_the_work():
    assert (collect(zipped({"kimbo_102_2_alee_lock.py": GOOD}, 10)), grade()) == (3, HELD)


def test_a_clone_of_a_classmates_repository_is_a_doubt():
    config = '[remote "origin"]\n\turl = ../class/bkim.git\n\tfetch = +refs/heads/*'
    write(Path(clones(GOOD, 10), "alee/.git"), {"config": config})
    assert (collect("10"), grade()) == (3, HELD)


def test_two_assignments_are_not_attempts_at_one():
    name = "101-{0} - Anna Lee - Nov {0}, 2020 430 PM/lock.py".format
    downloads = zipped({name(8): GOOD}, 10), zipped({name(9): FLAWED}, 11)
    assert (collect(" ".join(downloads)), grade()) == (3, HELD)
    shutil.rmtree("submitted/alee/lock")
    assert (collect("10.zip"), grade()) == (0, "100")


def test_code_that_was_uploaded_for_another_lab_holds_a_zero():
    configure("[labs.storage]\ndue = 2020-11-16")
    collect(zipped({attempt(9): GOOD}, 10), "storage")
    collect(zipped({attempt(9, student="bkim"): GOOD}, 10))
    assert grade() == HELD
