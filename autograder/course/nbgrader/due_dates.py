"""The copy of course.toml's due dates in nbgrader's gradebook.

A copy is the end of the deadline's minute, because that whole minute is on time. It needs a mark,
because we replace a copy but never a date that the instructor entered in nbgrader.

The formgrader's Edit dialog cannot show a fraction of a second, and it would keep a special number of
seconds when the instructor changes the day. So in SQLite the mark is the spelling: `04:59:59.0`, where
nbgrader writes six decimals. Other databases store no spelling, so there it is the last microsecond.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime

from nbgrader.api import Gradebook, MissingEntry
from nbgrader.coursedir import CourseDirectory
from sqlalchemy import text

from autograder.course.nbgrader.assignments import (
    course_settings,
)
from autograder.course.settings.nbgrader_dates import (
    COPY_MICROSECOND,
    COPY_SUFFIX,
    is_copy,
    require_one_due_date,
)

_READ = text("SELECT duedate FROM assignment WHERE id = :id")
_WRITE = text("UPDATE assignment SET duedate = :due WHERE id = :id")


def last_moment(deadline: datetime) -> datetime:
    """Return the last moment that is on time, in UTC without a zone, as nbgrader stores times."""
    return deadline.astimezone(UTC).replace(second=59, microsecond=COPY_MICROSECOND, tzinfo=None)


def sync_due_date(course: CourseDirectory, assignment: str) -> None:
    """Copy `due` to an assignment that is in the gradebook, or remove the copy of a former `due`.

    A date that was entered in nbgrader is never replaced. Raises `CourseError` if `due` contradicts it.
    """
    rules = course_settings(course).policies().get(assignment)
    due = rules.due if rules else None
    with Gradebook(course.db_url, course.course_id) as gradebook, suppress(MissingEntry):
        require_one_due_date(assignment, due, lambda sql: gradebook.db.execute(text(sql)).all())
        entry = gradebook.find_assignment(assignment)
        stored = gradebook.db.execute(_READ, {"id": entry.id}).scalar()
        if not stored or is_copy(stored):
            copy = due and _marked(last_moment(due), gradebook.engine.dialect.name)
            if copy != stored:
                gradebook.db.execute(_WRITE, {"id": entry.id, "due": copy})
                gradebook.db.commit()


def _marked(time: datetime, database: str) -> datetime | str:
    return f"{time:%Y-%m-%d %H:%M:%S}{COPY_SUFFIX}" if database == "sqlite" else time
