"""The instructor's routine from the guide, after which no grade may be held."""

from __future__ import annotations

import re

from tests.course.journeys.whole_term.instructor import Instructor
from tests.course.journeys.whole_term.model import DUE, HOUR, STUDENTS, hours_after, last_change

_MAX_ROUNDS = 4  # one remedy may reveal the next hold


def finish(term: Instructor, name: str) -> dict[str, float]:
    """Grade an assignment after its last deadline, and enter the late times that a platform lacks."""
    _wait_for_everyone(term, name)
    term.collect(name)
    for student in STUDENTS if term.platforms[name] in ("canvas", "git") else ():
        last = last_change(term.oracle.evidence[student, name].seen)
        if last and hours_after(term.model.deadline(student, name), last.time):
            term.enter_time(student, name)
    if term.platforms[name] == "exchange":  # an identical copy by hand leaves no trace
        term.regrade(name)
        for student in [each for each, hold in term.holds.items() if "nothing else" in hold]:
            term.confirm(student, name)
    return term.regrade(name, expect=STUDENTS)


def recover(term: Instructor, name: str) -> dict[str, float]:
    """Import complete downloads after the last deadline, and follow the printed remedies."""
    shares_hours = term.model.setting(name, "grace_hours_per_term")
    names = [*term.model.earlier(name), name] if shares_hours else [name]
    for each in names:
        _wait_for_everyone(term, each)
        term.collect(each)
    for _ in range(_MAX_ROUNDS):
        term.regrade(name)
        if not term.holds:
            break
        for student, hold in term.holds.items():
            _follow_remedy(term, student, name, hold)
    return term.regrade(name, expect=STUDENTS)


def _wait_for_everyone(term: Instructor, name: str) -> None:
    model = term.model
    grace = model.setting(name, "grace_hours", 0) + model.setting(name, "grace_hours_per_term", 0)
    ends = [model.deadline(student, name) + grace * HOUR for student in STUDENTS]
    ends += [upload.time for student in STUDENTS for upload in model.work[student, name].uploads]
    model.now = max(model.now, max(ends).replace(second=0) + HOUR)


def _follow_remedy(term: Instructor, student: str, name: str, hold: str) -> None:
    """Take one of the steps that a hold names, as an instructor who can look up the truth."""
    if "check-off" in hold:
        term.check_off(student, name, 70)
        return
    if named := re.search(rf"(?:the|used for|deadline for) ({'|'.join(DUE)})", hold):
        name = named[1]
    work = term.model.work[student, name]
    if f"late/{student}" in hold:
        term.remove(student, name, "late")
    elif re.search("the wrong one|remove that directory", hold):
        for each in term.misplaced:
            term.remove(student, each, "submitted")
            term.collect(each)
            if term.platforms[each] == "exchange":  # a copy by hand leaves the wrong receipt
                term.confirm(student, name)
    elif work.extension and "extension" in hold:
        term.extend(student, name, work.extension)
    elif "submitted_at" in hold:
        term.enter_time(student, name)
    elif "confirm-time" in hold:
        term.confirm(student, name)
