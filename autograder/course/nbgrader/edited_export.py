"""The labs' scores that someone has typed into the table of `nbgrader export`.

The next export would erase them, so it stops until the gradebook has the same scores, or the table is gone.
Each export records its labs' scores, because the gradebook may have changed since.
"""

from __future__ import annotations

import csv
from collections.abc import Collection, Iterable, Iterator, Sequence
from pathlib import Path

from nbgrader.coursedir import CourseDirectory

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.errors import CourseError
from autograder.course.files import portable_path, private_directory, read_json, write_json
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.spreadsheets.cells import is_same_number, number_in
from autograder.course.spreadsheets.csv_table import TableError, read_tables

_Scores = dict[str, dict[str, str]]  # by assignment and student
_RECORD = "exports.json"  # the scores of each table, by its path
_COLUMNS = "assignment", "student_id", "score"


def require_unedited(course: CourseDirectory, table: Path, text: str) -> None:
    """Raise `CourseError` if replacing a table with `text` would lose an edited score of a lab."""
    written = _read_record(course).get(portable_path(table, Path(course.root)))
    if not (written and table.is_file()):
        return
    try:
        found = [each for _, rows in read_tables(table) for each in _scores(rows)]
    except TableError as error:
        raise CourseError(f"{error} It may have edited grades, so move or delete it.") from None
    new = {(lab, student): score for lab, student, score in _scores(csv.reader(text.splitlines()))}
    edits = []
    for lab, shown, cell in found:
        student = _student(shown, written.get(lab, {}))
        old, current = written.get(lab, {}).get(student), new.get((lab, student), "")
        if old is None or is_same_number(cell, old) or is_same_number(cell, current):
            continue
        edit = f"{student}, {lab}: {old or 'empty'} -> {cell or 'empty'}"
        if (wanted := number_in(cell)) is not None and (score := number_in(current)) is not None:
            edit += f". Adjust the grade by {round(wanted - score, 2):+g}."
        edits.append(f"\n  {line(edit, MAX_SENTENCE)}")
    if edits:
        raise CourseError(
            f"Someone has edited grades in {table}, so it was not replaced.{''.join(edits)}\n"
            "To keep an edit, enter it as an adjustment, or as extra credit in the formgrader. "
            f"To discard the edits, delete {table}."
        )


def record_export(course: CourseDirectory, table: Path, text: str, labs: Collection[str]) -> None:
    """Store the scores of these labs that were written to a table."""
    written: _Scores = {}
    for lab, student, score in _scores(csv.reader(text.splitlines())):
        if lab in labs:
            written.setdefault(lab, {})[student] = score
    record, name = _read_record(course), portable_path(table, Path(course.root))
    if written != record.get(name, {}) and table.is_file():
        private_directory(_record_file(course).parent)
        write_json(_record_file(course), record | {name: written})


def _student(shown: str, students: Collection[str]) -> str:
    """Return the ID in a cell, whose leading zeros a spreadsheet may have dropped."""
    same = (each for each in students if is_same_number(shown, each))
    return shown if shown in students else next(same, shown)


def _scores(rows: Iterable[Sequence[str]]) -> Iterator[tuple[str, str, str]]:
    """Yield each row's assignment, student and score.

    nbgrader quotes no cell, so a comma in a name adds one. The score is therefore counted from the end.
    """
    header: Sequence[str] = ()
    for row in rows:
        if set(_COLUMNS) <= set(row):
            header = row
        elif header:
            lab, student, score = map(header.index, _COLUMNS)
            cells = [*row, *[""] * len(header)]
            yield cells[lab], cells[student], cells[score + max(0, len(row) - len(header))]


def _record_file(course: CourseDirectory) -> Path:
    return Path(course.root, course.autograded_directory, RESULTS_DIR, _RECORD)


def _read_record(course: CourseDirectory) -> dict[str, _Scores]:
    return read_json(_record_file(course), dict[str, _Scores], "export again")
