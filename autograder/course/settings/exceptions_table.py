"""The table of students' extensions, submission times and adjustments, which stays out of Git."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterator, Mapping
from datetime import datetime, tzinfo
from pathlib import Path
from typing import TYPE_CHECKING

from autograder.course.settings.deadlines import parse_extension, parse_time
from autograder.course.settings.policy import (
    ENTER_DUE,
    Adjustment,
    PolicySettings,
    SettingsError,
    at_key,
)
from autograder.course.spreadsheets.cells import iso_time
from autograder.course.spreadsheets.csv_table import TableError, read_tables
from autograder.course.spreadsheets.records import Record, column_name, read_records

if TYPE_CHECKING:
    from autograder.course.settings.course_toml import CourseSettings

_OPTIONAL = ("extension", "submitted_at", "adjustment", "reason")
_POINTS = re.compile(r"[+-]?\d{1,4}(?:[.,](?:\d{1,2}|\d{4,}))?", re.ASCII)  # 1,000 is unclear
_TABLE_NAME = re.compile(r"exception|exten[st]ion|adjustment")
_LOCK_OR_BACKUP = re.compile(r"^[.~]|(?<![a-z])(?:bak|backup|old|orig|before)(?![a-z])")
_MAX_TABLES, _MAX_BYTES = 50, 1 << 17  # limits of the search for tables with unrelated names


def add_exceptions(file: Path, policies: Mapping[str, PolicySettings], zone: tzinfo | None) -> None:
    """Add a file's entries to the tables of newly parsed policies, or raise `SettingsError`."""
    try:
        rows = list(read_records(file, ("student", "lab"), _OPTIONAL))
    except TableError as error:
        raise SettingsError(f"exceptions: {error}") from None
    for row in rows:
        if any(map(row.get, _OPTIONAL)):
            with at_key(f"exceptions: {file}: the row {','.join(row.values())!r:.200}"):
                _add_row(row, policies, zone)


def _add_row(row: Record, policies: Mapping[str, PolicySettings], zone: tzinfo | None) -> None:
    student, rules = row["student"].removeprefix("'"), policies.get(row["lab"].lower())
    if any(len(cell.splitlines()) > 1 for cell in row.values()):
        raise ValueError("a cell has a line break, or an unclosed quotation mark")
    if not student:
        raise ValueError("it names no student")
    if rules is None:
        raise ValueError(f"there is no lab {row['lab']!r}. Expected one of {', '.join(policies)}")
    entries = dict(_entries(row, rules.due, zone))
    if not entries:
        raise ValueError("it has a reason, but no extension, submitted_at or adjustment")
    for table, value in entries.items():
        if getattr(rules, table).setdefault(student, value) != value:
            raise ValueError(f"it contradicts an earlier row, or {table}.{student} in the settings")


def _entries(
    row: Record, due: datetime | None, zone: tzinfo | None
) -> Iterator[tuple[str, object]]:
    """Yield each of a row's values with the name of its table in `PolicySettings`."""
    extension, time, points, reason = (row.get(name, "").removeprefix("'") for name in _OPTIONAL)
    if (extension or time) and not due:
        raise ValueError(f"it has no effect, because {row['lab']} has no due date. {ENTER_DUE}")
    if extension and due:
        yield "extensions", parse_extension(iso_time(extension), due, zone)
    if time:
        yield "submitted_at", parse_time(iso_time(time), zone)
    if points := points.replace("\N{MINUS SIGN}", "-"):
        if not _POINTS.fullmatch(points):
            raise ValueError(f"expected points such as 5 or -2.5, not {points!r:.60}")
        if not reason or reason.isdigit():  # digits remain of an unquoted decimal comma
            raise ValueError("an adjustment needs a reason, which the student reads")
        yield "adjustments", Adjustment(float(points.replace(",", ".")), reason)


def unnamed_tables(settings: CourseSettings) -> list[str]:
    """Return a warning for each table beside `course.toml` whose exceptions are not in effect."""
    files = [
        file
        for file in Path(settings.folder).glob("*")
        if file.suffix.lower() in (".csv", ".tsv", ".xlsx", ".xls", ".ods", ".numbers")
        and not _LOCK_OR_BACKUP.search(file.name.lower())
        and file.is_file()
    ]
    tables = {file for file in files if _TABLE_NAME.search(file.name.lower())}
    small = sorted((size, file) for file in files if (size := file.stat().st_size) <= _MAX_BYTES)
    tables |= {file for _, file in small[:_MAX_TABLES] if _has_header(file)}
    tables.discard(Path(settings.folder, settings.exceptions or ""))
    return [
        f"exceptions: {file} has no effect, because course.toml does not name it. "
        + (
            f"Copy its rows to {settings.exceptions}"
            if settings.exceptions
            else f'Add exceptions = "{file.name}" at the top of course.toml'
        )
        + ", or move the file to another directory."
        for file in sorted(tables)
        if _may_add_entries(file, settings)
    ]


def _has_header(file: Path) -> bool:
    try:
        tops = [set(map(column_name, row)) for _, rows in read_tables(file) for row in rows[:5]]
    except TableError:
        return False
    return any({"student", "lab"} <= row and row.intersection(_OPTIONAL[:3]) for row in tops)


def _may_add_entries(file: Path, settings: CourseSettings) -> bool:
    policies = copy.deepcopy(settings.policies())
    try:
        if any(rows for _, rows in read_tables(file)):
            add_exceptions(file, policies, settings.zone)
    except (SettingsError, TableError):
        return True
    return policies != settings.policies()
