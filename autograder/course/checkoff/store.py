"""The output directory of one lab's check-offs."""

from __future__ import annotations

import csv
import re
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.course.checkoff.pages import document, render_key, render_sheet
from autograder.course.checkoff.sheet import Sheet
from autograder.course.files import private_directory, read_cached, write_json, writing_private
from autograder.course.spreadsheets.cells import escape_cell
from autograder.course.spreadsheets.csv_table import TableError, read_tables
from autograder.course.submissions.students import Student

SCORES_FILE = "scores.csv"
_HEADER = ("student", "lab", "score")
_PAGES: dict[str, Callable[[Lab, str, Sheet], str]] = {"sheets": render_sheet, "keys": render_key}


class Record(msgspec.Struct, frozen=True):
    """A student's sheet, with the cache key of its inputs."""

    student: str
    key: str
    sheet: Sheet


# Create the decoder while there is only one thread; see `grade_one.py`.
_decode_record = msgspec.json.Decoder(Record).decode


class SheetStore:
    """A directory with each student's record, sheet and key, and a table for the scores."""

    def __init__(self, folder: Path, lab: Lab) -> None:
        self.folder, self._lab = folder, lab
        for name in ("", "records", *_PAGES):
            private_directory(folder / name)

    def read(self, student: Student) -> Record | None:
        """Return a student's record, or None if it is missing or damaged."""
        return read_cached(self._record(student), _decode_record)

    def write(self, student: Student, record: Record) -> None:
        """Store a record atomically."""
        write_json(self._record(student), record)

    def _record(self, student: Student) -> Path:
        return self.folder / "records" / f"{student.file_name}.json"

    def write_pages(self, students: Sequence[Student]) -> None:
        """Write each student's sheet and key, and one file with all sheets and one with all keys."""
        for name in _PAGES:
            with writing_private(self.folder / f"{name}.html") as file:
                title = f"{self._lab.assignment}: {name}"
                file.writelines(document(title, self._write_each(name, students)))

    def _write_each(self, name: str, students: Sequence[Student]) -> Iterator[str]:
        for student in students:
            if record := self.read(student):
                body = _PAGES[name](self._lab, record.student, record.sheet)
                with writing_private(self.folder / name / f"{student.file_name}.html") as file:
                    file.writelines(document(f"{self._lab.assignment}: {record.student}", [body]))
                yield body

    def write_scores(self, students: Sequence[Student]) -> list[str]:
        """Write a blank table of scores, unless someone has edited the existing one.

        Returns:
            The students who have no row in an edited table.
        """
        path, names = self.folder / SCORES_FILE, [escape_cell(each.shown) for each in students]
        if path.exists() and not self._is_blank(path):
            return _missing(path, names)
        with writing_private(path) as file:
            csv.writer(file).writerows([_HEADER, *((n, self._lab.assignment, "") for n in names)])
        return []

    def _is_blank(self, path: Path) -> bool:
        """Return whether a table has exactly the form that `write_scores` gives it."""
        header, lab = ",".join(_HEADER), re.escape(self._lab.assignment)
        name = '(?:[^\r\n,"]*|(?:"[^"]*")+)'  # quoted if it contains a comma
        pattern = f"{header}\r\n(?:{name},{lab},\r\n)*"
        return bool(re.fullmatch(pattern.encode(), path.read_bytes()))


def _missing(path: Path, names: Sequence[str]) -> list[str]:
    try:
        cells = {cell.lstrip("'") for _, rows in read_tables(path) for row in rows for cell in row}
    except TableError:
        return []  # the commands that read the scores report this
    return [name for name in names if name.lstrip("'") not in cells]
