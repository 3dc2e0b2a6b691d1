"""Every zero, penalty and exception has a row for review, with its time and source."""

from __future__ import annotations

from pathlib import Path

import pytest
from msgspec.structs import replace

from autograder.base.catalog import LABS
from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Verdict
from autograder.cli import grade_class
from autograder.course.files import hash_files
from autograder.course.grades.final_grades import final_grades
from autograder.course.runner.grade_one import build_partial_grade
from autograder.grading.tests import list_tests, undecided
from tests.course.classes import result
from tests.course.grades.evidence.steps import (
    BKIM,
    EXTENDED,
    GOOD,
    LATE,
    STUB,
    attempt,
    collect,
    configure,
    run,
    zipped,
)
from tests.course.term import write

NOON = "2020-11-10 12:00 UTC"


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("files", "entry", "row"),
    [
        ({attempt(10): GOOD}, "", ("late penalty", "-10", "2020-11-10 11:00 UTC", "Blackboard")),
        ({attempt(9): STUB}, "", ("no points", "0", "2020-11-09 11:00 UTC", "Blackboard")),
        ({attempt(9): GOOD}, "", None),
        (BKIM, "", ("no submission", "0", f"as of {NOON}", "Canvas")),
        (BKIM, EXTENDED, None),  # held
        ({LATE: GOOD}, "", ("late penalty", "-10", f"before {NOON}", "Canvas")),
        ({LATE: GOOD}, EXTENDED, ("extension", "", "until 2020-11-12 23:59 UTC", "your entry")),
        (
            {LATE: GOOD},
            'submitted_at.alee = "Nov 9 at 8am"',
            ("no penalty", "", "2020-11-09 08:00 UTC", "submitted_at"),
        ),
        (
            {attempt(9): GOOD},
            'adjustments.alee = { points = 5, reason = "Bug report" }',
            ("adjustment", "+5", "", "your entry: Bug report"),
        ),
    ],
)
def test_review_rows(files, entry, row):
    configure(entry)
    collect(zipped(files, 10))
    run("grade-class submitted --lab lock")
    [alee, *_], _ = final_grades(LABS["lock"], Path("results"), None, None)
    assert alee.review == ((row,) if row else ())


@pytest.mark.parametrize(
    ("files", "verdict", "is_listed"),
    [
        (["server.py"], Verdict.FAIL, True),
        (["server.py"], Verdict.PASS, False),
        (["server.py", "clerk.py"], Verdict.FAIL, False),
    ],
)
def test_a_stub_that_may_have_cost_points_has_a_row(files, verdict, is_listed, monkeypatch):
    def grade(submission, lab, *_):
        tests = [undecided(test, "") for test in list_tests(lab)]
        decided = {t.name: replace(t, verdict=Verdict.PASS, points=t.max_points) for t in tests}
        if verdict is Verdict.FAIL:
            decided[tests[0].name] = replace(
                tests[0], verdict=verdict, failure=Failure(Kind.PROGRESS)
            )
        made = result(hand_in=hash_files(submission.files))
        return replace(made, lab=lab.name, grade=build_partial_grade(lab, decided))

    monkeypatch.setattr(grade_class, "grade_files", grade)
    write(Path("submitted/alee/kv"), dict.fromkeys(files, GOOD))
    run("grade-class submitted --lab kv")
    [alee], _ = final_grades(LABS["kv"], Path("results"), None, None)
    assert alee.review == (("missing file", "", "", "the stub replaced kv/clerk.py"),) * is_listed
