"""The files to upload to a platform, which have one lab's final grades and no other grade.

An exported gradebook is out of date as soon as someone enters a grade on the platform. Canvas takes
every cell that differs from its current grade as a change, and an empty cell as the removal of one. So
does Moodle's gradebook import, in each column that the instructor maps. Both leave a student or an
assignment alone that is not in the file. An upload therefore omits every other column, and every student
without a final grade.

Moodle's grading worksheet needs no such copy. It has one assignment, and Moodle skips its empty cells and
the grades that have changed since the export.
"""

from __future__ import annotations

import re
from collections.abc import Collection
from pathlib import Path
from typing import NamedTuple

from autograder.course.files import private_directory, write_bytes
from autograder.course.lms.columns import Column, is_maximum_row
from autograder.course.lms.roster import column_kinds, header_of, people_in
from autograder.course.spreadsheets.column_labels import IDS, NAMES, normalize_name
from autograder.course.spreadsheets.csv_table import Rows, Table

_CANVAS_NAMES, _CANVAS_SECTION = ("Student", "LastName"), "Section"
_BRIGHTSPACE_END = "endoflineindicator"
_EXPORT_TIME = re.compile(r"\d{10}")  # in seconds since 1970


class Uploads(NamedTuple):
    """The files with all final grades, and with only the new ones. None stands for no such file.

    The gradebook does not show whether the grades that it already had were ever uploaded, so a run that
    adds to them writes both files.
    """

    complete: Path | None
    new: Path | None


def write_uploads(
    gradebook: Path,
    table: Table,
    column: Column,
    same: Collection[int],
    new: Collection[int],
    directory: Path,
) -> Uploads:
    """Write the files to upload into `directory`, and remove those of an earlier run.

    `table` is the filled gradebook. `same` has the rows that had the right grade, and `new` those that
    have just received it.
    """
    rows = table.rows
    people, header = people_in(rows), header_of(rows)
    if column.is_only_grade and all(each.platform == "Moodle" for each in people.values()):
        return Uploads(gradebook if same or new else None, None)
    maxima = [n for n in range(header + 1, min(people)) if is_maximum_row(rows[n])]
    columns = sorted({*_required_columns(rows, header, people), column.index})
    private_directory(directory)

    def write(ending: str, students: Collection[int]) -> Path | None:
        file = directory / f"{gradebook.stem}-{ending}{gradebook.suffix}"
        if not students:
            file.unlink(missing_ok=True)
            return None
        write_bytes(file, table.excerpt([header, *maxima, *sorted(students)], columns).encode())
        return file

    return Uploads(write("upload", [*same, *new]), write("upload-new", new if same else ()))


def _required_columns(rows: Rows, header: int, students: Collection[int]) -> list[int]:
    """Return the columns that identify a student, and any other that the platform's importer needs."""
    labels, kinds = rows[header], column_kinds(rows, header)
    last = len(labels) - 1
    if labels[0] in _CANVAS_NAMES and _CANVAS_SECTION in labels:  # it counts these by position
        return list(range(labels.index(_CANVAS_SECTION) + 1))
    ids = [n for n, kind in kinds.items() if kind in IDS]
    if normalize_name(labels[last]) == _BRIGHTSPACE_END:  # it takes no names or addresses
        return [*([n for n in ids if kinds[n] != "email"] or ids), last]
    names = [n for n, kind in kinds.items() if kind in NAMES]
    # With the export's time, Moodle refuses to replace a grade that is newer.
    is_time = all(_EXPORT_TIME.fullmatch("".join(rows[n][last:])) for n in students)
    return [*ids, *names, *[last] * is_time]
