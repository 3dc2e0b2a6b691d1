"""The due dates and extensions that an instructor entered in nbgrader.

They count as `due` and `extensions` of an assignment that has a late penalty but no `due` in
`course.toml`. Because they become part of the settings, every command applies the same penalty.
"""

from __future__ import annotations

import sqlite3
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import closing
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

from autograder.base.catalog import LABS
from autograder.course.errors import CourseError
from autograder.course.settings.policy import PolicySettings, SettingsError

DATABASE = "gradebook.db"
COPY_MICROSECOND = 999_999  # marks a due date in nbgrader as a copy of `due`
COPY_SUFFIX = ".0"  # marks it in SQLite instead; see `nbgrader/due_dates.py`
Query = Callable[[str], Sequence[Any]]  # returns the rows of an SQL statement

# An assignment with notebooks but no checks is the course's own, even if it has a lab's name.
_DUE_DATES = """
    SELECT name, duedate FROM assignment
    WHERE duedate IS NOT NULL AND (
        id NOT IN (SELECT assignment_id FROM notebook)
        OR id IN (
            SELECT assignment_id FROM notebook JOIN base_cell ON notebook_id = notebook.id
            WHERE SUBSTR(base_cell.name, 1, 11) = 'check-test_'
        )
    )
"""
_EXTENSIONS = """
    SELECT name, student_id, extension
    FROM submitted_assignment JOIN assignment ON assignment.id = assignment_id
    WHERE extension IS NOT NULL
"""
_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)  # SQLite stores a duration as the time that long after it


def query_file(database: Path, statement: str) -> Sequence[Any]:
    """Query an SQLite gradebook, which has no rows if it is absent. Raises `SettingsError`."""
    if not (database.is_file() and database.stat().st_size):
        return []
    try:
        with closing(sqlite3.connect(f"{database.resolve().as_uri()}?mode=ro", uri=True)) as db:
            return db.execute(statement).fetchall()
    except sqlite3.Error as error:
        raise SettingsError(f"the due dates in {database} cannot be read: {error}.") from None


def add_due_dates(labs: dict[str, Any], has_penalty: bool, query: Query) -> list[str]:
    """Add nbgrader's dates to the TOML table `labs`, and return the assignments that received one."""
    every_lab = {name: {} for name in LABS} | labs
    undated = {
        name: table for name, table in _penalized(every_lab, has_penalty) if "due" not in table
    }
    dated = []
    for name, due in _entered_dates(query).items() if undated else ():
        if name in undated:
            undated[name]["due"] = due
            dated.append(name)
    labs.update((name, table) for name, table in every_lab.items() if name in dated)
    return dated


def require_one_due_date(name: str, due: datetime | None, query: Query) -> None:
    """Raise `CourseError` if the date that was entered in nbgrader differs from course.toml's."""
    if due and (entered := _entered_dates(query).get(name)):
        theirs, ours = (f"{each.astimezone(UTC):%Y-%m-%d %H:%M} UTC" for each in (entered, due))
        if theirs != ours:
            raise CourseError(
                f"{name} has two due dates: {theirs} in nbgrader, and {ours} in course.toml. To use "
                "nbgrader's, remove `due` from course.toml. To use the other, run "
                f'`nbgrader db assignment add {name} --duedate="{ours}"`.'
            )


def _entered_dates(query: Query) -> dict[str, datetime]:
    return {name: _time(value) for name, value in query(_DUE_DATES) if not is_copy(value)}


def is_copy(stored: object) -> bool:
    """Return whether a due date, as the database stores it, is a copy of `due`."""
    return str(stored).endswith((COPY_SUFFIX, f".{COPY_MICROSECOND}"))


def add_extensions(policies: Mapping[str, PolicySettings], query: Query) -> None:
    """Add nbgrader's extensions to newly parsed policies, for the students who have none there."""
    for name, deadlines in extended_deadlines(policies, query).items():
        for student, deadline in deadlines.items():
            policies[name].extensions.setdefault(student, deadline)


def extended_deadlines(
    policies: Mapping[str, PolicySettings], query: Query
) -> dict[str, dict[str, datetime]]:
    """Return the ends of nbgrader's extensions by assignment and student, even if overridden."""
    due = {name: rules.due for name, rules in policies.items() if rules.due}
    deadlines: dict[str, dict[str, datetime]] = {}
    for name, student, value in query(_EXTENSIONS) if due else ():
        if name in due:
            length = value if isinstance(value, timedelta) else _time(value) - _EPOCH
            deadlines.setdefault(name, {})[student] = due[name] + length
    return deadlines


def _penalized(
    tables: object, is_inherited: bool, prefix: str = ""
) -> Iterator[tuple[str, dict[str, Any]]]:
    """Yield the name and table of each lab and milestone that has a late penalty."""
    for name, table in tables.items() if isinstance(tables, dict) else ():
        if isinstance(table, dict):
            if has_penalty := is_inherited or "late_penalty" in table:
                yield prefix + name, table
            yield from _penalized(table.get("milestones"), has_penalty, f"{name}-")


def _time(value: object) -> datetime:
    return datetime.fromisoformat(str(value)).replace(tzinfo=UTC)
