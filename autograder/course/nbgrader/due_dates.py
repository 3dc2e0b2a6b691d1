"""The copy of course.toml's due dates in nbgrader's gradebook.

A copied date is the last microsecond of the deadline's minute, because that whole minute is on time.
This also distinguishes it from a date that the instructor entered in nbgrader.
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
from autograder.course.settings.nbgrader_dates import COPY_MICROSECOND, require_one_due_date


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
        if not entry.duedate or entry.duedate.microsecond == COPY_MICROSECOND:
            entry.duedate = due and last_moment(due)
            gradebook.db.commit()
