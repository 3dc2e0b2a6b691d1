"""The bounds that downloads and worksheets put on a submission's time and on a student's deadline."""

from __future__ import annotations

from datetime import datetime, timedelta
from functools import partial
from pathlib import Path

from msgspec.structs import replace

from autograder.course.grades.evidence import Evidence
from autograder.course.lms.download_times import is_after
from autograder.course.settings.deadlines import format_time
from autograder.course.settings.nbgrader_dates import DATABASE, extended_deadlines, query_file
from autograder.course.submissions.findings import DISTANT_FUTURE, DISTANT_PAST, is_older
from autograder.course.submissions.receipts import (
    Arrival,
    UnknownTime,
    absent_time,
    read_arrival,
    unchanged,
)
from autograder.course.submissions.timestamps import (
    lacks_zone,
    parse_date,
    possible_times,
    timestamp_text,
)

_LOOK_UP_UPLOAD = (
    "Import a new download and worksheet. If the hold remains, enter the time as submitted_at"
)
_ROUNDING = timedelta(minutes=1)  # of a worksheet's times


def arrival(evidence: Evidence, student: str) -> Arrival:
    """Return the time of a student's submission, or the narrowest interval that contains it."""
    found, lab, zone = evidence.located[student], evidence.lab, evidence.settings.zone
    receipt, seen = evidence.receipt(student), evidence.sighting(student)
    entered = evidence.rules.submitted_at.get(student)
    time = read_arrival(found.directory, lab, zone, entered, found.others, found.work)
    if timestamp_text(found.directory) not in (None, receipt.timestamp):
        return time  # the instructor wrote it
    if isinstance(time, datetime):
        return _checked(time, evidence, student)
    time = time or _undated(evidence, student)
    if not seen or evidence.digest(student) not in (seen.files, receipt.confirmed):
        return None if time.is_absent else time
    # An older download may have shown since that the code was changed, and then changed back.
    is_same_upload = all(each.upload <= seen.upload for each in unchanged(receipt.versions)[:1])
    download = seen.first if is_same_upload else seen.last
    return replace(time, latest=min(time.latest or DISTANT_FUTURE, download.latest))


def _checked(time: datetime, evidence: Evidence, student: str) -> Arrival:
    """Return a platform's time, unless its zone was guessed or it may be an earlier upload's."""
    receipt, name = evidence.receipt(student), f"the {evidence.lab.assignment} submission"
    if not evidence.settings.zone and lacks_zone(receipt.date):
        bounds = possible_times(receipt.date, None)
        remedy = "Set timezone in course.toml to the platform's zone"
        return UnknownTime(f"the time of {name} has no zone", remedy, False, *bounds)
    seen = evidence.sighting(student)
    if not (seen and receipt.findings and seen.platform == "Moodle"):
        return time
    if is_after(time, seen.first):
        reason = f"the code of {name} was downloaded before its time in the worksheet"
        return UnknownTime(reason, _LOOK_UP_UPLOAD, latest=seen.first.latest)
    if is_older(receipt.findings.status_at, seen.first.earliest):
        reason = f"the worksheet is older than the download of {name}"
        return UnknownTime(reason, "Import a new worksheet", False, time, seen.first.latest)
    if is_older(seen.status_at, seen.first.earliest) and unchanged(receipt.versions)[1:]:
        reason = f"two worksheets have different times for {name}"
        return UnknownTime(reason, _LOOK_UP_UPLOAD, earliest=time, latest=seen.first.latest)
    return time


def _undated(evidence: Evidence, student: str) -> UnknownTime:
    """Return the time of code that has neither a time nor a late flag.

    If a download from the deadline lacked the code, it cannot be assumed to be on time. Nor is it
    certainly late, because that download may have had the wrong branch, for example.
    """
    name, seen = evidence.lab.assignment, evidence.sighting(student)
    deadline = evidence.rules.extensions.get(student, evidence.rules.due)
    uploads = unchanged(evidence.receipt(student).versions)
    is_on_time_on_platform = any(each.late is not None for each in uploads)
    was_late = seen and seen.was_late and uploads and seen.upload == uploads[0].upload
    if was_late and is_on_time_on_platform and deadline and deadline == evidence.rules.due:
        reason = f"only an earlier download marked the {name} submission as late"
        return UnknownTime(reason, "Enter the student's extension, or the time as submitted_at")
    if not deadline or is_on_time_on_platform:
        return absent_time(name)
    if seen and seen.committed and evidence.is_late(student, seen.committed):
        when = format_time(seen.committed, evidence.settings.zone)
        reason = f"the last commit to {name} is dated {when}, after the deadline"
        remedy = "Enter the time of the push as submitted_at in your table of exceptions"
        return UnknownTime(reason, remedy)
    lacked_at = evidence.lacked_at(student)
    if is_older(lacked_at, deadline):
        return absent_time(name)
    return UnknownTime(
        f"the {name} submission has no time, and a download after the deadline lacked its code"
    )


def platform_deadlines(evidence: Evidence) -> dict[str, datetime]:
    """Return the students whose deadline on the platform is later than in the settings."""
    deadlines = {name: time for name in evidence.students if (time := _deadline(evidence, name))}
    rules, lab = evidence.rules, evidence.lab.assignment
    query = partial(query_file, Path(evidence.settings.folder, DATABASE))
    for name, time in extended_deadlines({lab: rules}, query).get(lab, {}).items():
        if time > deadlines.get(name, rules.extensions.get(name, rules.due or time)):
            deadlines[name] = time
    return deadlines


def _deadline(evidence: Evidence, student: str) -> datetime | None:
    """Return the latest deadline that a student's status allows, if the settings have an earlier one.

    Moodle states an extension. An override shows only in the delay that it reports for an upload.
    """
    status, rules, zone = evidence.status(student), evidence.rules, evidence.settings.zone
    own = rules.extensions.get(student, rules.due) or DISTANT_PAST
    if status.extension:
        unreadable = own if student in rules.extensions else DISTANT_FUTURE
        stated = parse_date(status.extension, zone) or unreadable
        return stated if stated > own else None
    modified = parse_date(status.modified, zone)
    if not (rules.due and modified and status.delay) or student in rules.submitted_at:
        return None
    latest, earliest = (modified - timedelta(seconds=each) for each in status.delay)
    return latest if earliest > own + _ROUNDING else None
