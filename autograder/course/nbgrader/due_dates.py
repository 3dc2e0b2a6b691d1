"""The copy of course.toml's due dates in nbgrader's gradebook.

A copied date is the last microsecond of the deadline's minute, because that whole minute is on time.
This also distinguishes it from a date that the instructor entered in nbgrader.
"""

from __future__ import annotations

from contextlib import suppress
from datetime import UTC, datetime

from nbgrader.api import Gradebook, MissingEntry
from nbgrader.coursedir import CourseDirectory

from autograder.course.nbgrader.assignments import (
    course_settings,
)
from autograder.course.settings.nbgrader_dates import COPY_MICROSECOND


def last_moment(deadline: datetime) -> datetime:
    """Return the last moment that is on time, in UTC without a zone, as nbgrader stores times."""
    return deadline.astimezone(UTC).replace(second=59, microsecond=COPY_MICROSECOND, tzinfo=None)


def sync_due_date(course: CourseDirectory, assignment: str) -> None:
    """Copy `due` to an assignment that is in the gradebook, or remove the copy of a former `due`."""
    rules = course_settings(course).policies().get(assignment)
    due = last_moment(rules.due) if rules and rules.due else None
    with Gradebook(course.db_url, course.course_id) as gradebook, suppress(MissingEntry):
        entry = gradebook.find_assignment(assignment)
        if entry.duedate and entry.duedate.microsecond != COPY_MICROSECOND:
            if due in (None, last_moment(entry.duedate.replace(tzinfo=UTC))):
                return
            course.log.warning(
                "%s: course.toml replaces nbgrader's due date, %s UTC", assignment, entry.duedate
            )
        entry.duedate = due
        gradebook.db.commit()
