"""The facts about a student's submission in Moodle's worksheet or Gradescope's scores file."""

from __future__ import annotations

import re

from msgspec.structs import replace

from autograder.course.lms.moodle_status import parse_status
from autograder.course.lms.platform_times import gradescope_date, moodle_date
from autograder.course.lms.roster import Person
from autograder.course.submissions.status import Status

_GRADESCOPE_HAS_WORK = {"graded": True, "ungraded": True, "missing": False}


def status_of(person: Person) -> Status:
    """Return the facts in a student's row, which are none if the roster is only a class list."""
    if person.platform == "Moodle":
        status = parse_status(person.status, person.modified, person.is_english)
        if person.is_unusual and not status.doubt:
            status = replace(status, doubt=f"Moodle's status {person.status!r} is unknown")
        extension = status.extension or moodle_date(person.due.strip("'-"))
        return replace(status, extension=extension, participant=person.ids.get("participant", ""))
    return _gradescope(person) if person.platform == "Gradescope" else Status()


def _gradescope(person: Person) -> Status:
    has_work = _GRADESCOPE_HAS_WORK.get(person.status.casefold())
    doubt = f"Gradescope's status {person.status!r} is unknown" if has_work is None else ""
    delay = None
    if has_work and (found := re.fullmatch(r"(\d+):(\d\d):(\d\d)", person.lateness)):
        seconds = 3600 * int(found[1]) + 60 * int(found[2]) + int(found[3])
        delay = seconds, seconds
    elif has_work and person.lateness.strip("0:") and not person.modified:
        doubt = f"Gradescope's lateness {person.lateness!r} is unreadable"
    return Status(person.status, has_work, doubt, gradescope_date(person.modified), delay=delay)
