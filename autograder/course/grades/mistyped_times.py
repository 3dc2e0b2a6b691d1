"""The signs that a time in the settings is mistyped, because the uploads are far from it."""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from autograder.course.grades.evidence import Evidence
from autograder.course.grades.policy import Hold
from autograder.course.settings.deadlines import DAY, HOUR, format_time
from autograder.course.submissions.timestamps import parse_date, read_time

_MAX_WAIVER = 7 * DAY  # by which an upload that was marked late may precede the due date
_MIN_CLASS = 4  # with fewer submissions, all of them may well be late


def mistyped_times(evidence: Evidence, student: str) -> Iterator[Hold]:
    """Yield a doubt if `due` or a student's `submitted_at` contradicts that student's upload."""
    due, entered = evidence.rules.due, evidence.rules.submitted_at.get(student)
    if not due:
        if evidence.settings.late_penalty and evidence.receipt(student).late:
            yield Hold("the upload was late, but late_penalty needs a due date", "Set due")
        return
    receipt, download = evidence.receipt(student), evidence.last_download(student)
    zone = evidence.settings.zone
    uploaded = parse_date(receipt.date, zone)
    time = entered or uploaded or (download.latest if download else None)
    if time and time < due - _MAX_WAIVER and (receipt.late or (uploaded and uploaded > due)):
        yield Hold(
            f"the upload was late, but {format_time(time, zone)} is long before the due date, "
            f"{format_time(due, zone)}",
            "Correct due or submitted_at",
        )
    first = seen.first if (seen := evidence.sighting(student)) else download
    arrived = uploaded or (first.latest if first else None)
    is_too_late = entered and arrived and entered > max(due, arrived + HOUR)
    if entered and is_too_late and evidence.digest(student) in (v.files for v in receipt.versions):
        reason = f"submitted_at is {format_time(entered, zone)}, but the code arrived before that"
        yield Hold(reason, "Correct it, or import a download with the newer code")
    if uploaded and not entered and student not in evidence.rules.extensions:
        yield from _about_due(evidence, student, uploaded, due)
    if time and time > due and (entered or uploaded or receipt.late):
        yield from _about_allowances(evidence, student, due)


def _about_due(
    evidence: Evidence, student: str, uploaded: datetime, due: datetime
) -> Iterator[Hold]:
    """Yield the doubts about a due date on which an upload's penalty depends."""
    if not (evidence.rules.late_penalty or evidence.settings.late_penalty):
        return
    when, delay = format_time(due, evidence.settings.zone), evidence.status(student).delay
    if uploaded < due and delay and delay[0] and evidence.receipt(student).late:
        reason = f"the upload is late on the platform, but earlier than {when}"
        yield Hold(reason, "Correct due or timezone")
    if " 11:59" in when and due < uploaded < due + timedelta(hours=12, minutes=1):
        yield Hold(f"the due date, {when}, is in the morning", "Write 23:59 for 11:59 PM")


def _about_allowances(evidence: Evidence, student: str, due: datetime) -> Iterator[Hold]:
    """Yield the doubts about the extensions and grace hours of a student who was late."""
    own, top = evidence.rules.extensions.get(student), evidence.located[student].student.folder
    if own and abs(own - due - 365 * DAY) < 60 * DAY:
        yield Hold(f"the extension ends a year later, on {own:%Y-%m-%d}", "Correct its year")
    for name, rules in evidence.policies.items() if not own else ():
        earlier = read_time(top / name, evidence.settings.zone)
        if (
            earlier
            and rules.due
            and earlier <= rules.due < due < rules.extensions.get(student, due)
        ):
            reason = f"the unused extension for {name} ends after this later assignment's due date"
            yield Hold(reason, "Check which assignment it was granted for")
    for file in top.glob(".*.receipt.json") if evidence.settings.grace_hours_per_term else ():
        if (name := file.name.split(".")[1]) not in evidence.policies and (top / name).is_dir():
            reason = f"{name} may have used grace hours, but is no longer in the settings"
            yield Hold(reason, "Restore its settings")


def mistyped_due_date(evidence: Evidence) -> Iterator[Hold]:
    """Yield a doubt for the whole class if nobody has met the deadline."""
    rules, settings = evidence.rules, evidence.settings
    if not (rules.due and (rules.late_penalty or settings.late_penalty)):
        return
    times = {
        name: parse_date(evidence.receipt(name).date, settings.zone) for name in evidence.located
    }
    if len(times) >= _MIN_CLASS and all(
        time and time > rules.extensions.get(name, rules.due) + HOUR for name, time in times.items()
    ):
        when = format_time(rules.due, settings.zone)
        yield Hold(
            f"every submission is later than the due date, {when}", "Check due and the download"
        )
