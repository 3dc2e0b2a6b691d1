"""The scores in nbgrader's database, read without importing nbgrader and without writing to it."""

from __future__ import annotations

import math
import sqlite3
from collections.abc import Sequence
from contextlib import closing
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from autograder.course.errors import CourseError
from autograder.course.settings.nbgrader_dates import DATABASE as DATABASE
from autograder.grading.notebook.cells import check_id

VERDICTS = Path("autograded", ".verdicts")  # the records of `nbgrader autograde`

MAXIMA = """
    SELECT cell.name, COALESCE(graded.max_score, task.max_score, 0)
    FROM base_cell cell
    JOIN notebook ON notebook.id = cell.notebook_id
    JOIN assignment ON assignment.id = notebook.assignment_id
    LEFT JOIN grade_cells graded ON graded.id = cell.id
    LEFT JOIN task_cells task ON task.id = cell.id
    WHERE assignment.name = :lab
"""
# One row per submitted notebook. As in nbgrader, a manual score replaces the automatic one, and extra
# credit counts only in a cell that has a score.
NOTEBOOKS = """
    SELECT submission.student_id,
        COALESCE(SUM(auto_score), 0),
        COALESCE(SUM(manual_score - COALESCE(auto_score, 0)), 0),
        COALESCE(SUM(CASE WHEN COALESCE(manual_score, auto_score) IS NOT NULL THEN extra_credit END), 0),
        COALESCE(submitted.late_submission_penalty, 0),
        COUNT(manual_score),
        COUNT(
            CASE WHEN (needs_manual_grade OR auto_score IS NULL) AND manual_score IS NULL THEN grade.id END
        ),
        COUNT(CASE WHEN needs_manual_grade AND manual_score IS NOT NULL THEN 1 END),
        COALESCE(SUM(
            CASE WHEN SUBSTR(cell.name, 1, 6) = 'check-' THEN manual_score - COALESCE(auto_score, 0) END
        ), 0),
        COUNT(
            CASE WHEN SUBSTR(cell.name, 1, 6) = 'check-' AND needs_manual_grade
                AND manual_score > graded.max_score THEN 1 END
        )
    FROM submitted_assignment submission
    JOIN assignment ON assignment.id = submission.assignment_id
    LEFT JOIN submitted_notebook submitted ON submitted.assignment_id = submission.id
    LEFT JOIN grade ON grade.notebook_id = submitted.id
    LEFT JOIN base_cell cell ON cell.id = grade.cell_id
    LEFT JOIN grade_cells graded ON graded.id = grade.cell_id
    WHERE assignment.name = :lab
    GROUP BY submission.id, submitted.id
"""


@dataclass
class Score:
    """One student's score in nbgrader.

    Attributes:
        tests: The automatic points.
        manual: The points that manual grading added, which may be negative.
        graded_cells: The number of cells with a manual score.
        open_cells: The number of cells that still need a manual score.
        stale_cells: The number of cells whose manual score predates the last autograding.
        overrides: The part of `manual` that was entered in the tests' cells.
        excess_cells: The number of stale cells of tests whose manual score exceeds their present points.
    """

    tests: float = 0
    manual: float = 0
    extra_credit: float = 0
    penalty: float = 0
    graded_cells: int = 0
    open_cells: int = 0
    stale_cells: int = 0
    overrides: float = 0
    excess_cells: int = 0

    @property
    def final(self) -> float:
        """The score that `nbgrader export` writes."""
        return max(0.0, self.tests + self.manual + self.extra_credit - self.penalty)

    @property
    def adjustments(self) -> str:
        """The differences from the automatic points in words, or an empty string."""
        parts = {
            "manual": self.manual,
            "extra credit": self.extra_credit,
            "late penalty": -self.penalty,
        }
        return ", ".join(f"{points:+g} {name}" for name, points in parts.items() if points)


@dataclass
class Scores:
    """A lab in nbgrader's database. `max_tests` is the part of `max_points` that the suite decides."""

    students: dict[str, Score]
    max_points: float
    max_tests: float

    def matches(self, score: Score, points: int, max_points: int) -> bool:
        """Return whether a score has these points for the tests."""
        return round(score.tests, 4) == points and math.isclose(self.max_tests, max_points)


def read_scores(database: Path, lab: str) -> Scores:
    """Read a lab's scores. Raises `CourseError` if the file is not a readable nbgrader database."""
    return build_scores(_query(database, MAXIMA, lab=lab), _query(database, NOTEBOOKS, lab=lab))


def read_class_list(database: Path) -> list[str]:
    """Return the students for whom `nbgrader export` writes a row, whether or not they submitted."""
    return [id for (id,) in _query(database, "SELECT id FROM student ORDER BY id")]


def _query(database: Path, statement: str, **parameters: str) -> list[Any]:
    try:
        with closing(sqlite3.connect(f"{database.resolve().as_uri()}?mode=ro", uri=True)) as db:
            return db.execute(statement, parameters).fetchall()
    except sqlite3.Error as error:
        raise CourseError(f"{database} cannot be read as an nbgrader database: {error}.") from None


def build_scores(maxima: Sequence[Any], notebooks: Sequence[Any]) -> Scores:
    """Sum the rows of the queries `MAXIMA` and `NOTEBOOKS`."""
    totals: dict[str, list[int]] = {}
    for student, *numbers in notebooks:
        before = totals.get(student, [0] * len(numbers))
        totals[student] = [a + b for a, b in zip(before, numbers, strict=True)]
    return Scores(
        {student: Score(*numbers) for student, numbers in sorted(totals.items())},
        sum(points for _, points in maxima),
        sum(points for name, points in maxima if name.startswith(check_id(""))),
    )
