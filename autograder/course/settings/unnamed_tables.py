"""The warning about a table of exceptions that `course.toml` does not name."""

from __future__ import annotations

import copy
import re
from pathlib import Path

from autograder.course.settings.course_toml import CourseSettings, SettingsError
from autograder.course.settings.exceptions_table import add_exceptions
from autograder.course.spreadsheets.csv_table import TableError, read_tables

_TABLE_NAME = re.compile(r"(?:exception|extension|adjustment)s?[ (\d)]*\.(?:csv|tsv|xlsx)")


def unnamed_tables(settings: CourseSettings) -> list[str]:
    """Return a warning for each table beside `course.toml` whose exceptions are not in effect."""
    folder, named = Path(settings.folder), settings.exceptions
    return [
        f"exceptions: {file} has no effect, because course.toml does not name it. "
        + (f"Copy its rows to {named}." if named else f'Set exceptions = "{file.name}".')
        for file in sorted(folder.glob("*"))
        if file.name != named
        and _TABLE_NAME.fullmatch(file.name.lower())
        and _may_add_entries(file, settings)
    ]


def _may_add_entries(file: Path, settings: CourseSettings) -> bool:
    policies = copy.deepcopy(settings.policies())
    try:
        if any(rows for _, rows in read_tables(file)):
            add_exceptions(file, policies, settings.zone)
    except (SettingsError, TableError):
        return True
    return policies != settings.policies()
