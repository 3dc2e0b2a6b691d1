"""The table of students' extensions, submission times and adjustments, which stays out of Git."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from datetime import datetime, tzinfo
from pathlib import Path

from autograder.base.catalog import assignment_named
from autograder.course.settings.deadlines import parse_duration, parse_extension, parse_time
from autograder.course.settings.policy import (
    ENTER_DUE,
    Adjustment,
    PolicySettings,
    SettingsError,
    at_key,
)
from autograder.course.spreadsheets.cells import iso_time
from autograder.course.spreadsheets.csv_table import TableError
from autograder.course.spreadsheets.records import Record, read_records

_OPTIONAL = ("extension", "submitted_at", "adjustment", "reason")
# Only these further columns are allowed. Any other could be meant to grant or revoke an exception,
# such as "new due date" or "approved".
_IDENTITY = re.compile(
    r"(?:(?:student|first|last|full|given|family|preferred|sur|user|net|sis|login|canvas|moodle)_?)*"
    r"(?:name|e_?mail(?:_address)?|id(?:_number)?|number|login)"
    r"|section|group|team|ta|tutor|instructor|#"
)
_NOTE = re.compile(
    r"(?:(?:private|internal|staff|ta|my)_)?(?:note|comment|remark|ticket)s?(?:[\W\d_].*)?"
    r"|(?:approved|granted|requested|entered|added)_(?:by|on)|approver"
    r"|date_(?:approved|granted|requested|entered|added)"
)
_REST_OF_ROW = re.compile(r"[,;\t]{2}|[,;\t](?:\d+ (?:week|day|hour|minute)|20\d\d-)")
_TIME_OR_DURATION = re.compile(
    r"(?:20\d\d-\d\d-\d\d|\d\d?[./]\d\d?[./]\d+|\d+ *(?:week|day|hour|minute)s?)(?:[ T].*)?",
    re.IGNORECASE,
)
_POINTS = re.compile(r"[+-]?\d{1,4}(?:[.,](?:\d{1,2}|\d{4,}))?", re.ASCII)  # 1,000 is unclear


def add_exceptions(file: Path, policies: Mapping[str, PolicySettings], zone: tzinfo | None) -> None:
    """Add a file's entries to the tables of newly parsed policies, or raise `SettingsError`."""
    try:
        rows = list(read_records(file, ("student", "lab"), _OPTIONAL, _is_extra))
    except TableError as error:
        raise SettingsError(f"exceptions: {error}") from None
    reasons: dict[tuple[str, str], str] = {}
    for row in rows:
        with at_key(f"exceptions: {file}: the row {','.join(row.values())!r:.200}"):
            _check_cells(row)
            if any(
                cell and (name in _OPTIONAL or _NOTE.fullmatch(name)) for name, cell in row.items()
            ):
                _add_row(row, policies, zone)
            key, reason = (row["student"], row["lab"].lower()), row.get("reason", "")
            is_duration = parse_duration(row.get("extension", ""))
            if is_duration and reason and reasons.setdefault(key, reason) != reason:
                raise ValueError("extensions do not add up, so enter the total in one row")


def _is_extra(column: str) -> bool:
    return bool(_IDENTITY.fullmatch(column) or _NOTE.fullmatch(column))


def _may_hide_cells(column: str, cell: str) -> bool:
    """Return whether a cell may have swallowed others. Only prose may have several lines."""
    if len(cell.splitlines()) < 2:
        return column != "reason" and bool(_REST_OF_ROW.search(cell))
    if column != "reason" and not _NOTE.fullmatch(column):
        return True
    fields = (each.strip(' "').lower() for each in re.split(r"[,;\r\n]", cell))
    return bool(re.search(r"[,;]\S|\t|[,;] +[,;]", cell)) or any(map(assignment_named, fields))


def _check_cells(row: Record) -> None:
    """Raise `ValueError` if an entry, or a part of one, may have slipped into another cell."""
    previous = ""
    for name, cell in row.items():
        if _may_hide_cells(name, cell):
            raise ValueError(
                f"the column {name!r} may have an unclosed quotation mark. "
                "Close it, or write the cell on one line"
            )
        is_decimal = previous == "adjustment" and _is_extra(name) and re.fullmatch(r"\d\d?", cell)
        if is_decimal and row[previous]:
            raise ValueError(f"{row[previous]},{cell} may be one number. Move the column {name!r}")
        if previous == "reason" and cell and _is_extra(name) and _POINTS.fullmatch(row[previous]):
            raise ValueError(f"{row[previous]} has no effect in the column 'reason'")
        if (name == "lab" or _IDENTITY.fullmatch(name)) and _TIME_OR_DURATION.fullmatch(cell):
            raise ValueError(f"{cell!r:.60} has no effect in the column {name!r}")
        previous = name


def _add_row(row: Record, policies: Mapping[str, PolicySettings], zone: tzinfo | None) -> None:
    student, rules = row["student"].removeprefix("'"), policies.get(row["lab"].lower())
    if not student:
        raise ValueError("it names no student")
    if not row["lab"]:
        raise ValueError("its lab cell is empty. Enter one row for each lab or milestone")
    if rules is None:
        raise ValueError(f"there is no lab {row['lab']!r}. Expected one of {', '.join(policies)}")
    entries = dict(_entries(row, rules.due, zone))
    if not entries:
        raise ValueError("it has a reason or note, but no extension, submitted_at or adjustment")
    for table, value in entries.items():
        if getattr(rules, table).setdefault(student, value) != value:
            raise ValueError(
                f"it contradicts an earlier row for {student} and {row['lab']}, or {table}.{student} "
                "in course.toml. Entries do not add up, so keep only one, with the final value"
            )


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
        yield "submitted_at", parse_time(iso_time(time), zone, due)
    if points := points.replace("\N{MINUS SIGN}", "-"):
        if not _POINTS.fullmatch(points):
            raise ValueError(f"expected points such as 5 or -2.5, not {points!r:.60}")
        if not reason or reason.isdigit():  # digits remain of an unquoted decimal comma
            raise ValueError("an adjustment needs a reason, which the student reads")
        yield (
            "adjustments",
            Adjustment(float(points.replace(",", ".")), " ".join(reason.splitlines())),
        )
