"""The search for tables that have no effect, because `course.toml` does not name them."""

from __future__ import annotations

import copy
import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from pathlib import Path

from autograder.course.errors import CourseError
from autograder.course.settings.checkoff_scores import read_checkoff_scores
from autograder.course.settings.course_toml import CourseSettings, SettingsError
from autograder.course.settings.exceptions_table import ENTRY_COLUMNS, add_exceptions
from autograder.course.spreadsheets.csv_table import TableError, read_tables
from autograder.course.spreadsheets.records import column_name

_TABLE_NAME = re.compile(r"exception|exten[st]ion|adjustment")
_LOCK_OR_BACKUP = re.compile(r"^[.~]|(?<![a-z])(?:bak|backup|old|orig|before)(?![a-z])")
_MAX_TABLES, _MAX_BYTES = 50, 1 << 17  # limits of the search for tables with unrelated names


def unnamed_tables(settings: CourseSettings) -> list[str]:
    """Return a warning for each table beside `course.toml` whose exceptions are not in effect."""
    files = _tables_in(Path(settings.folder))
    tables = {file for file in files if _TABLE_NAME.search(file.name.lower())}
    tables |= {file for file in _smallest(files) if _has_header(file)}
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


def unnamed_scores(
    settings: CourseSettings, assignment: str, used: Mapping[str, float]
) -> Iterator[str]:
    """Yield a warning for each unnamed table with check-off scores that differ from those `used`."""
    folder, rules = Path(settings.folder), settings.policies().get(assignment)
    named = (rules.checkoff_scores if rules else None) or settings.checkoff_scores
    remedy = f"Update {named} with its rows" if named else "Set checkoff_scores and checkoff_weight"
    for file in _smallest(_tables_in(folder) + _tables_in(folder / "checkoff" / assignment)):
        with suppress(CourseError):  # another kind of table
            is_named = named and file.resolve() == (folder / named).resolve()
            if not is_named and read_checkoff_scores(file, assignment).items() - used.items():
                yield (
                    f"checkoff_scores: {file} has no effect, because the settings do not name it. "
                    f"{remedy}, or move the file to another directory."
                )


def _tables_in(folder: Path) -> list[Path]:
    return [
        file
        for file in folder.glob("*")
        if file.suffix.lower() in (".csv", ".tsv", ".xlsx", ".xls", ".ods", ".numbers")
        and not _LOCK_OR_BACKUP.search(file.name.lower())
        and file.is_file()
    ]


def _smallest(files: list[Path]) -> list[Path]:
    small = sorted((size, file) for file in files if (size := file.stat().st_size) <= _MAX_BYTES)
    return [file for _, file in small[:_MAX_TABLES]]


def _has_header(file: Path) -> bool:
    try:
        tops = [set(map(column_name, row)) for _, rows in read_tables(file) for row in rows[:5]]
    except TableError:
        return False
    return any({"student", "lab"} <= row and row.intersection(ENTRY_COLUMNS) for row in tops)


def _may_add_entries(file: Path, settings: CourseSettings) -> bool:
    policies = copy.deepcopy(settings.policies())
    try:
        if any(rows for _, rows in read_tables(file)):
            add_exceptions(file, policies, settings.zone)
    except (SettingsError, TableError):
        return True
    return policies != settings.policies()
