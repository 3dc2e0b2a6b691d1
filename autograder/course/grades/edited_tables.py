"""The grades that someone has typed into a class's generated tables.

A table is an output, so an edit in it changes no grade, and the next grading would erase it. The commands
therefore stop until an adjustment gives the student the edited grade, or the edited file is gone.

An edit is a cell of points whose value differs from the one that was written. Values are compared, because
a spreadsheet changes a file's bytes whenever it saves it. Every release wrote the same values to
`class.json`, which serves as the original. The ledger shows whether that file was edited itself.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from autograder.base.sanitize import line
from autograder.base.verdict import Verdict
from autograder.course.errors import CourseError
from autograder.course.files import new_backup, write_bytes
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Statement
from autograder.course.grades.table_rows import header_row
from autograder.course.grades.term import Term
from autograder.course.grades.verdicts import JSON_FILE, Points, read_rows
from autograder.course.spreadsheets.cells import is_same_number, number_in
from autograder.course.spreadsheets.csv_table import Row, TableError, read_tables, require_fit
from autograder.course.spreadsheets.records import Record, column_name

_STUDENT, _POINTS, _FINAL, _FILES = "student", "points", "final_points", "hand_in"
_MAX_LISTED = 20
_MAX_CELL = 40  # characters to show
_SUMMARY = re.compile(r"(?:total|sum|average|mean|median)\b", re.IGNORECASE)  # a row of no student
_TOLERANCE = 0.0051  # a grade is rounded to two decimals


class EditedGrades(CourseError):
    """A table has an edit that would be lost. The message has several lines."""


class Edit(NamedTuple):
    """The edited cells of one row, each with its original and its new text."""

    file: Path
    student: str
    cells: Mapping[str, tuple[str, str]]
    original: Record

    @property
    def grade(self) -> float | None:
        """The grade that the edit asks for, or None if a deciding cell is not a number.

        The most general edited column decides. A change of the tests' points moves the grade as much.
        """
        deciding = [each for each in (_FINAL, _POINTS) if each in self.cells][:1] or self.cells
        grade = number_in(self.original.get(_FINAL) or self.original.get(_POINTS, "")) or 0
        for old, new in map(self.cells.__getitem__, deciding):
            if (value := number_in(new)) is None:
                return None
            grade += value - (number_in(old) or 0)
        return grade

    def __str__(self) -> str:
        cells = (
            f"{column} {old or 'empty'} -> {line(new, _MAX_CELL) or 'empty'}"
            for column, (old, new) in self.cells.items()
        )
        return f"{line(self.student, _MAX_CELL)} in {self.file.name}: {', '.join(cells)}"


def require_no_edits(term: Term, current: Ledger | None = None) -> None:
    """Raise `EditedGrades` if a table has an edit that the `current` grades do not include."""
    if not (edits := list(_find_edits(term.directory, term.reported))):
        return
    grades = (current or term.grades()).statements
    if lost := [each for each in edits if not _is_entered(each, grades.get(each.student))]:
        raise EditedGrades("\n".join(_explain(lost, grades, term)))


def keep_additions(directory: Path) -> Iterator[Path]:
    """Copy each table to which someone has added a column or a sheet, and yield the copies."""
    with suppress(CourseError, TableError):  # there is no original, or the table has no grades
        tests = {test.name for row in read_rows(directory).values() for test in row.tests}
        ours = set(map(column_name, header_row(sorted(tests))))
        for file in _spreadsheets(directory):
            labels = {label for row in _read_table(file) for label, cell in row.items() if cell}
            if labels - ours or sum(bool(rows) for _, rows in read_tables(file)) > 1:
                write_bytes(backup := new_backup(file), file.read_bytes())
                yield backup


def _spreadsheets(directory: Path) -> Iterator[Path]:
    """Yield the tables that people open in a spreadsheet. They have the name of `JSON_FILE`."""
    files = ((directory / JSON_FILE).with_suffix(suffix) for suffix in (".csv", ".xlsx"))
    return filter(Path.exists, files)


def _is_entered(edit: Edit, grade: Statement | None) -> bool:
    return bool(grade and edit.grade is not None and abs(edit.grade - grade.points) < _TOLERANCE)


def _find_edits(directory: Path, reported: Ledger) -> Iterator[Edit]:
    written: list[Record] = []
    with suppress(CourseError):  # the ledger still has the totals
        written = [_record(row) for row in read_rows(directory).values()]
    if not (written or reported.statements):
        return
    tables = {file: list(_read_table(file)) for file in _spreadsheets(directory)}
    tables[directory / JSON_FILE] = written
    originals = _originals(written, reported, [row for rows in tables.values() for row in rows])
    for file, rows in tables.items():
        listed = {row[_STUDENT] for row in rows}
        unlisted = [each for name, each in originals.items() if name not in listed]
        for row in rows:
            known = [originals[row[_STUDENT]]] if row[_STUDENT] in originals else []
            if edit := _compare(file, row, known or _possible_originals(row, unlisted)):
                yield edit


def _record(row: Points) -> Record:
    """Return the cells that a row of `JSON_FILE` has in the other tables."""
    cells = {_STUDENT: row.student.strip(), _FILES: row.hand_in, _POINTS: f"{row.points:g}"}
    if row.final_points is not None:
        cells[_FINAL] = f"{row.final_points:g}"
    for test in row.tests:
        cells[column_name(test.name)] = "?" if test.verdict is Verdict.UNKNOWN else str(test.points)
    return cells


def _read_table(file: Path) -> Iterator[Record]:
    """Yield the rows below a table's header, on whichever sheet or line that is now."""
    has_header = has_rows = False
    try:
        for _, rows in read_tables(file):
            header = Row([])
            names: list[str] = []
            has_rows |= bool(rows)
            for row in rows:
                if {_STUDENT, _POINTS} <= {*(labels := list(map(column_name, row)))}:
                    header, names, has_header = row, labels, True
                elif header:
                    require_fit(file, header, row)
                    cells = dict.fromkeys(names, "") | dict(zip(names, row, strict=False))
                    yield cells | {_STUDENT: cells[_STUDENT].removeprefix("'").strip()}
        if has_rows and not has_header:
            raise TableError(f"{file} has lost its columns {_STUDENT} and {_POINTS}.")
    except TableError as error:
        raise EditedGrades(
            f"{error}\nIt may have edited grades, so nothing was written. Repair, move or delete it."
        ) from None


def _originals(
    written: Sequence[Record], reported: Ledger, rows: Sequence[Record]
) -> dict[str, Record]:
    """Return each student's cells as they were written.

    An interrupted run may have left an older ledger, so its total counts only if a table confirms it.
    """
    originals = {row[_STUDENT]: dict(row) for row in written}
    totals = {
        name: {_POINTS: f"{grade.earned:g}", _FINAL: f"{grade.points:g}"}
        for name, grade in reported.statements.items()
    }
    for row in rows:
        if (name := row[_STUDENT]) in originals:
            for column, total in totals.get(name, {}).items():
                if is_same_number(row.get(column, ""), total):
                    originals[name][column] = total
    return originals or {name: {_STUDENT: name, **cells} for name, cells in totals.items()}


def _possible_originals(row: Record, unlisted: Sequence[Record]) -> Sequence[Record]:
    """Return the originals of a row with an unknown name, which a spreadsheet may have reformatted."""
    number = number_in(row[_STUDENT])
    same_number = [e for e in unlisted if number is not None and number_in(e[_STUDENT]) == number]
    same_files = [e for e in unlisted if e.get(_FILES) in (None, row.get(_FILES, e.get(_FILES)))]
    return same_number or same_files


def _compare(file: Path, row: Record, originals: Sequence[Record]) -> Edit | None:
    """Return the edit in a row, unless it equals one of its possible originals."""
    edits = [Edit(file, each[_STUDENT], _differences(each, row), each) for each in originals]
    if not all(edit.cells for edit in edits):
        return None
    if len(edits) == 1:
        return edits[0]
    cells = {each: ("", row[each]) for each in (_FINAL, _POINTS) if row.get(each)}
    is_summary = not edits and _SUMMARY.match(row[_STUDENT])
    return (
        Edit(file, row[_STUDENT], cells, {}) if row[_STUDENT] and cells and not is_summary else None
    )


def _differences(original: Record, row: Record) -> dict[str, tuple[str, str]]:
    return {
        column: (old, row[column])
        for column, old in original.items()
        if column in row and column not in (_STUDENT, _FILES)
        if not is_same_number(row[column], old)
    }


def _explain(edits: Sequence[Edit], grades: Mapping[str, Statement], term: Term) -> Iterator[str]:
    yield "A generated table has edited grades, so no table or gradebook was changed."
    adjustments: dict[str, float] = {}
    for edit in edits[:_MAX_LISTED]:
        grade, remark = grades.get(edit.student), ""
        if not (grade and grade.max_points):
            remark = "No graded student has this name."
        elif edit.grade is None or edit.grade < 0:
            remark = "That is not a number of points, so enter it on your platform instead."
        else:
            old = term.arrivals.policy.rules.adjustments.get(edit.student)
            points = round(edit.grade - grade.points + (old.points if old else 0), 2)
            remark = f"The grade is {grade.points:g}, and needs the adjustment {points:+g}"
            remark += f" in place of {old.points:+g}." if old else "."
            if grade.pending:
                remark += " It is held, and an adjustment does not clear a hold."
            adjustments.setdefault(edit.student, points)
        yield from (f"  {edit}", f"    {remark}")
    if edits[_MAX_LISTED:]:
        yield f"  and {len(edits) - _MAX_LISTED} more"
    if adjustments:
        yield from _entries(adjustments, term)
    files = " and ".join(dict.fromkeys(str(edit.file) for edit in edits))
    yield f"To discard the edits, delete {files}."
    yield f"Afterward, run {term.remedies.command()}."


def _entries(adjustments: Mapping[str, float], term: Term) -> Iterator[str]:
    """Yield the instructions to enter adjustments, in the place where the course keeps them."""
    lab, file = term.lab, term.arrivals.settings.exceptions
    place = file or term.reported.settings or "course.toml"
    yield f"To keep the edits, enter this in {place}, with a reason that the student will read:"
    if file:
        yield "  student,lab,adjustment,reason"
        for student, points in adjustments.items():
            name = '"{}"'.format(student.replace('"', '""')) if "," in student else student
            yield f"  {name},{lab.assignment},{points:g},REASON"
        return
    milestone = f".milestones.{lab.milestone}" if lab.milestone else ""
    yield f"  [labs.{lab.name}{milestone}.adjustments]"
    for student, points in adjustments.items():
        key = json.dumps(student, ensure_ascii=False)
        yield f'  {key} = {{ points = {points:g}, reason = "REASON" }}'
