"""Warnings about an instructor's edits that have not reached the grades. They change no grade."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from autograder.course.grades.ledger import Ledger, last_reported
from autograder.course.grades.tables import CSV_FILE, WORKBOOK
from autograder.course.lms.whose_csv import Answers
from autograder.course.spreadsheets.cells import MAX_CELL_LENGTH
from autograder.course.spreadsheets.csv_table import TableError, read_tables
from autograder.course.submissions.import_log import ImportLog
from autograder.sanitize import line


def edited_grades(directory: Path) -> Iterator[str]:
    """Describe each grade that was edited in an assignment's class tables."""
    ledger = last_reported(directory)
    for file in directory / CSV_FILE, directory / WORKBOOK:
        with suppress(TableError):
            for _, rows in read_tables(file):
                header = next((row for row in rows if "student" in row), [])
                for cells in rows:
                    row = dict(zip(header, cells, strict=False))
                    yield from (f"{file}: {edit}" for edit in _edits(row, ledger))


def _edits(row: Mapping[str, str], ledger: Ledger) -> Iterator[str]:
    name = row.get("student", "").removeprefix("'")
    grade, origin = ledger.statements.get(name), ledger.origins.get(name)
    inputs = {"hand_in": origin.files, "suite": origin.suite} if origin else {}
    if not grade or any(value and row.get(key, value) != value for key, value in inputs.items()):
        return
    numbers = {}
    for column, text in row.items():
        with suppress(ValueError):
            numbers[column] = round(float(text.replace(",", ".")), 2)
    earned = numbers.get("points", grade.earned)
    if (earned, numbers.get("final_points", earned)) in ledger.earlier.get(name, ()):
        # Unlike a former grade that was typed in again, a stale row also has the former reasons.
        tests = sum(value for column, value in numbers.items() if column.startswith("test_"))
        explanation = line(" ".join(grade.steps), MAX_CELL_LENGTH)
        if tests != grade.earned or row.get("explanation", "") != explanation:
            return
    for column, value in ("final_points", grade.points), ("points", grade.earned):
        if numbers.get(column, value) != value:
            yield f"{name} has {numbers[column]:g} in {column} instead of {value:g}"


def unimported_answers(logs: Mapping[Path, ImportLog], assignment: str) -> Iterator[str]:
    """Describe each answer in `whose.csv` that is newer than the last import into every batch."""
    used = {answer for log in logs.values() for answer in log.answers.items()}
    files = {batch.parent / log.answers_file for batch, log in logs.items() if log.answers_file}
    for file in sorted(files):
        try:
            answers = Answers(file, assignment).entered().items()
        except TableError as error:
            yield str(error)
        else:
            yield from (f"{file}: {place}: {owner}" for place, owner in sorted(answers - used))
