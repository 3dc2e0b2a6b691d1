"""The facts about a student's submission in Moodle's worksheet or Gradescope's scores file."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence

from msgspec.structs import replace

from autograder.base.wording import counted
from autograder.course.lms.moodle_status import parse_status, unknown_state
from autograder.course.lms.roster import Person
from autograder.course.settings.platform_times import gradescope_date, moodle_date
from autograder.course.submissions.status import Status

_GRADESCOPE_HAS_WORK = {"graded": True, "ungraded": True, "missing": False}


def status_of(person: Person, has_files: bool = False) -> Status:
    """Return the facts in a student's row, which are none if the roster is only a class list."""
    if person.platform == "Moodle":
        status = parse_status(person.status, person.modified, person.is_english)
        if status.is_unknown and person.is_untimed and not has_files:
            status = replace(status, has_work=False)  # in any language, an upload has a time
        extension = status.extension or moodle_date(person.due.strip("'-"))
        return replace(status, extension=extension, participant=person.ids.get("participant", ""))
    return _gradescope(person) if person.platform == "Gradescope" else Status()


def unknown_statuses(people: Sequence[Person]) -> Iterator[str]:
    """Yield one message with the number of students in each unknown state, if there are any."""
    translated = (each for each in people if each.platform == "Moodle" and not each.is_english)
    if counts := Counter(filter(None, (unknown_state(each.status) for each in translated))):
        states = ", ".join(f"{text!r} ({counted(n, 'student')})" for text, n in counts.items())
        yield f"Unrecognized Moodle statuses: {states}. All files are graded, even drafts."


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
