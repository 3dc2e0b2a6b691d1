"""Reading of oral check-off scores from a table with the columns student, lab and score."""

from __future__ import annotations

import re
from pathlib import Path

from autograder.base.catalog import assignment_named
from autograder.course.errors import CourseError
from autograder.course.spreadsheets.csv_table import TableError
from autograder.course.spreadsheets.records import read_records

_COLUMNS = ("student", "lab", "score")
# 1,000 and 1.000 are unclear.
_SCORE = re.compile(r"(\d{1,3}(?:[.,]\d{1,2}|\.\d{4,})?) *%?", re.ASCII)


def read_checkoff_scores(file: Path, assignment: str) -> dict[str, float]:
    """Return an assignment's scores from 0 to 100, by student. An empty cell means no score yet.

    Raises:
        CourseError: If the file is unreadable, or a row is invalid or contradicts another.
    """
    try:
        rows = [[row[name] for name in _COLUMNS] for row in read_records(file, _COLUMNS)]
    except TableError as error:
        raise CourseError(f"checkoff_scores: {error}") from None
    scores: dict[str, float] = {}
    for student, lab, text in rows:
        if text and not (student and assignment_named(lab.lower())):
            raise CourseError(f"{file}: the row {student},{lab},{text} needs a student and a lab.")
        if not text or lab.lower() != assignment:
            continue
        match = _SCORE.fullmatch(text)
        score = float(match[1].replace(",", ".")) if match else -1
        if not 0 <= score <= 100:
            raise CourseError(
                f"{file}: {student} has the score {text!r}. Expected 0 to 100. "
                "Enter 0 for a missed check-off, or leave the cell empty to hold the grade."
            )
        if 0 < score <= 1 and "%" not in text:  # probably a fraction
            raise CourseError(
                f"{file}: {student} has the score {text}. Write 85 for 85%, not 0.85."
            )
        if (first := scores.setdefault(student.removeprefix("'"), score)) != score:
            raise CourseError(
                f"{file}: {student} has two different scores for {assignment}: "
                f"{first:g} and {score:g}. Keep only the row that counts."
            )
    return scores
