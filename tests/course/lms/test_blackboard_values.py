"""The values in Blackboard's receipts and gradebook cells. Its source is closed.

The receipt, which has the words `Needs Marking`, is quoted in `parselearn_test.go` in
timdrysdale/parselearn (at 1295275c).

Unsourced: the cells. Instructors' public scripts expect `Needs Grading` and `In Progress`, with an
optional score, but we found no documentation of them.
"""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.lms.download import opened
from autograder.course.lms.gradebook import FinalGrade, plan
from autograder.course.lms.platform_naming import blackboard
from tests.course.lms.imports import pack

ATTEMPT = "Lock_alee_attempt_2026-11-09-12-00-00"
NAMES = "notes.md", "lock.py"


@pytest.mark.parametrize("present", [0, 1, 2])
def test_a_listed_file_that_is_missing_is_a_doubt(present: int) -> None:
    listed = (f"\tOriginal filename: {name}\n\tFilename: {ATTEMPT}_{name}\n" for name in NAMES)
    files = {f"{ATTEMPT}.txt": "Name: Anna Lee (alee)\n\nFiles:\n" + "\n".join(listed)}
    files |= {f"{ATTEMPT}_{name}": "a = 1" for name in NAMES[:present]}
    with opened([Path(pack(files))]) as (download,):
        (submission,) = blackboard(download.entries)
    assert bool(submission.doubts) == (present < len(NAMES))


@pytest.mark.parametrize("score", ["", "(99.00)"])
@pytest.mark.parametrize("state", ["Needs Grading", "Needs Marking", "In Progress"])
def test_a_cell_that_shows_an_attempt(state: str, score: str) -> None:
    rows = [["Username", "Lock"], ["alee", state + score]]
    absent, graded = (
        plan(rows, [FinalGrade("alee", 0, 100, is_absent=is_absent)], LABS["lock"], "", None)
        for is_absent in (True, False)
    )
    assert "import a new download" in absent.pending[0]
    assert graded.changes[0].replaces == bool(score)
