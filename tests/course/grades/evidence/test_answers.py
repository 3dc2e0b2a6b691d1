"""An instructor's answer applies to the files that it was given for."""

from __future__ import annotations

from pathlib import Path

import pytest

from tests.course.grades.evidence.steps import (
    ALEE,
    BKIM,
    EXTENDED,
    FLAWED,
    GOOD,
    HELD,
    STUB,
    collect,
    configure,
    grade,
    run,
    zipped,
)
from tests.course.lms.imports import answer


@pytest.mark.slow
@pytest.mark.parametrize(
    ("place", "old"),
    [("lock.py", "-"), ("lock.py", "alee"), ("alee/", "-"), ("alee/lock.py", "-")],
)
def test_an_answer_expires_when_the_code_changes(place, old):
    path = place.removesuffix("lock.py") + "lock.py"
    configure('extensions.alee = "5 days"')
    Path("whose.csv").write_text(f"file,lab,student\n{place},lock,{old}\n")
    for day in 10, 11:
        assert collect(zipped({path: FLAWED, "bkim/lock.py": GOOD}, day)) == 0
    download = zipped({path: GOOD, "bkim/lock.py": GOOD}, 15)
    assert (collect(download), collect(download), grade()) == (3, 3, HELD)
    assert not Path("results/lock/replaced").exists()
    answer({place: "alee"})
    assert (collect(download), grade()) == (0, "100")


def test_an_answer_is_for_the_code_in_the_question():
    collect(zipped({"lock.py": STUB} | BKIM, 10))
    answer({"lock.py": "-"})
    assert (collect(zipped({"lock.py": GOOD} | BKIM, 11)), grade()) == (3, HELD)


def test_an_answer_about_an_account_covers_its_resubmission():
    configure(EXTENDED)
    collect(zipped({"who_109_1_lock.py": FLAWED} | BKIM, 10))
    answer({"who_109": "alee"})
    assert (collect(zipped({"who_109_7_lock.py": GOOD} | BKIM, 11)), grade()) == (0, "100")


@pytest.mark.parametrize("middle", ["1", "assignsubmission_file"])
def test_packed_feedback_is_left_out(middle):
    report = {f"student-alee_101_{middle}_lock-report.html": "<html>"}
    assert collect(f"{zipped(report, 11)} {zipped({ALEE: GOOD} | report, 10)}") == 0
    alone = run(f"import {zipped(report, 12)} --lab lock")
    assert "autograder feedback" in alone.output
    assert (alone.exit_code, grade()) == (2, "100")
