"""Every zero, penalty and exception has a row for review, with its time and source."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.catalog import LABS
from autograder.course.grades.final_grades import final_grades
from tests.course.evidence.steps import (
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
