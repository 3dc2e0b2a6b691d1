"""The last line of a report, with a digest of its inputs that shows whether it is still current."""

from __future__ import annotations

import json
from collections.abc import Sequence
from pathlib import Path
from typing import NamedTuple

from autograder.course.files import STAMP_START, hash_files
from autograder.course.grades.policy import Statement
from autograder.course.settings.course_toml import LabSettings
from autograder.course.settings.nbgrader_dates import DATABASE, query_file

_CELLS = """
    SELECT submission.student_id, cell.name,
        COALESCE(COALESCE(manual_score, auto_score) + COALESCE(extra_credit, 0), 0),
        COALESCE(graded.max_score, task.max_score),
        COALESCE(manual_comment, auto_comment, '')
    FROM submitted_assignment submission
    JOIN assignment ON assignment.id = submission.assignment_id
    JOIN submitted_notebook submitted ON submitted.assignment_id = submission.id
    JOIN base_cell cell ON cell.notebook_id = submitted.notebook_id
    LEFT JOIN grade ON grade.notebook_id = submitted.id AND grade.cell_id = cell.id
    LEFT JOIN comment ON comment.notebook_id = submitted.id AND comment.cell_id = cell.id
    LEFT JOIN grade_cells graded ON graded.id = cell.id
    LEFT JOIN task_cells task ON task.id = cell.id
    WHERE assignment.name = '{}'
    ORDER BY 1, 2, 3, 4, 5
"""


class Cell(NamedTuple):
    """A cell's entry in nbgrader's gradebook. `max_score` is None if it takes only a comment."""

    name: str
    score: float
    max_score: float | None
    comment: str


def read_cells(course: Path, assignment: str) -> dict[str, list[Cell]]:
    """Return the scores and comments that nbgrader's reports show, by student."""
    cells: dict[str, list[Cell]] = {}
    for student, *cell in query_file(
        course / DATABASE, _CELLS.format(assignment.replace("'", "''"))
    ):
        cells.setdefault(student, []).append(Cell(*cell))
    return cells


def class_stamp(record: Path, grade: Statement, has_policy: bool, settings: LabSettings) -> str:
    """Return the stamp for a report of `grade-class`."""
    weights = sorted(settings.weights.items()), sorted(settings.left_out)
    return _stamp(record, grade, has_policy, weights)


def nbgrader_stamp(
    notebook: Path, code: str | None, grade: Statement, has_policy: bool, cells: Sequence[Cell]
) -> str:
    """Return the stamp for nbgrader's report on a notebook. `code` is the graded files' digest."""
    return _stamp(notebook, grade, has_policy, [code, cells])


def _stamp(source: Path, grade: Statement, has_policy: bool, points: object) -> str:
    shown = grade.explanation(has_policy) or f"{grade.points:g} of {grade.max_points:g}"
    inputs = {"source": source.read_bytes(), "grade": json.dumps([shown, points]).encode()}
    return f"{STAMP_START}{hash_files(inputs)} -->"
