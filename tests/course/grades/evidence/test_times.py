"""An unknown time holds a grade only if the penalty depends on it."""

from __future__ import annotations

import os
import shutil
import subprocess
from pathlib import Path

import pytest

from tests.course.grades.evidence.steps import (
    BKIM,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    LATE,
    STUB,
    SUBMITTED,
    attempt,
    clones,
    collect,
    configure,
    grade,
    moodle,
    worksheet,
    zipped,
)
from tests.course.term import write


def test_a_push_after_the_deadline_is_not_assumed_to_be_on_time():
    collect(clones(STUB, 10))
    collect(clones(GOOD, 13))
    assert grade() == HELD
    configure('submitted_at.alee = "2020-11-11 12:00"')
    assert grade() == "80"


@pytest.mark.parametrize(
    ("settings", "day", "cell"),
    [
        ({}, 10, "90"),
        ({}, 11, HELD),
        ({"lab": EXTENDED}, 11, "100"),
        ({"lab": EXTENDED}, 13, HELD),
        ({"penalty": "50%"}, 20, "50"),
    ],
)
def test_a_late_flag_means_between_the_due_date_and_the_download(settings, day, cell):
    configure(**settings)
    collect(zipped({LATE: GOOD}, day))
    assert grade() == cell


@pytest.mark.parametrize(("day", "cell"), [(3, "100"), (5, HELD)])
def test_unknown_grace_hours_matter_only_if_they_could_run_out(day, cell):
    configure(top='timezone = "UTC"\ngrace_hours_per_term = 48')
    collect(zipped({"leeanna_LATE_101_1_lock.py": FLAWED}, day), "lock-first")
    collect(zipped({LATE: GOOD}, 10))
    assert grade() == cell


@pytest.mark.parametrize(("time", "cell"), [("08-12", "100"), ("09-22", HELD)])
def test_a_missing_zone_matters_only_near_the_deadline(time, cell):
    configure(top="")
    collect(zipped({f"Lock_alee_attempt_2020-11-{time}-00-00_lock.py": GOOD}, 11))
    assert grade() == cell


def test_work_that_is_added_after_the_download_needs_a_time():
    collect(zipped(BKIM, 10))
    write(Path("submitted/alee/lock"), {"lock.py": GOOD})
    assert grade() == HELD


def test_a_late_push_in_another_batch_is_not_on_time():
    collect(clones(FLAWED, 10))
    collect(clones(GOOD, 12) + " --into late")
    shutil.rmtree("submitted/alee/lock")
    assert grade() == HELD


@pytest.mark.parametrize(("day", "cell"), [(4, HELD), (5, "90")])
def test_an_absent_milestone_may_use_both_kinds_of_grace_hours(day, cell):
    configure(top='timezone = "UTC"\ngrace_hours = 24\ngrace_hours_per_term = 24')
    collect(zipped({attempt(2, student="bkim"): GOOD}, day), "lock-first")
    collect(zipped({attempt(12): GOOD}, 13))
    assert grade() == cell


@pytest.mark.parametrize(
    ("file", "lab", "depth", "expected"),
    [
        ("lock/lock.py", "", 9, (3, HELD)),
        ("lock/lock.py", "", 1, (3, HELD)),
        ("lock/lock.py", EXTENDED, 9, (0, "100")),
        ("lock/notes.md", "", 9, (0, "100")),
        ("kv/server.py", "", 9, (0, "100")),
    ],
)
def test_a_late_commit_is_not_assumed_to_be_on_time(file, lab, depth, expected):
    def git(*arguments, day=1):
        env = {"PATH": os.environ["PATH"], "GIT_COMMITTER_DATE": f"2020-11-{day:02}T12:00:00Z"}
        identity = "-c", "user.name=A", "-c", "user.email=a@example.com"
        subprocess.run(["git", *identity, *arguments], env=env, check=True)

    configure(lab)
    git("init", "origin")
    for day, name in (8, "lock/lock.py"), (11, file):
        write(Path("origin"), {name: f"{GOOD}{day}"})
        git("-C", "origin", "add", ".")
        git("-C", "origin", "commit", "-m", "Work", day=day)
    git("clone", "--no-local", f"--depth={depth}", "origin", "clones/alee")
    write(Path("clones/alee/.git"), {"config": "[Git fails if it reads this"})
    assert (collect("clones"), grade()) == expected


@pytest.mark.parametrize(("lab", "expected"), [("", (3, HELD)), (EXTENDED, (0, "100"))])
def test_an_unusable_time_needs_attention_if_it_holds_the_grade(lab, expected):
    configure(lab)
    worksheet(SUBMITTED, 99)
    assert (collect(moodle(GOOD, 11)), grade()) == expected
