"""The holds for work that is empty, unreadable, under another assignment or in a lost batch."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.policy import Hold
from autograder.course.submissions.batches import Located
from autograder.course.submissions.findings import DISTANT_PAST
from autograder.course.submissions.receipts import (
    Receipt,
    read_arrival,
    read_receipt,
    unchanged,
    work_digest,
)
from autograder.course.submissions.students import collect_own, is_real_directory
from autograder.course.submissions.timestamps import parse_date


def shared_uploads(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt if another assignment has this upload. Labs that are due together may share one."""
    lab, due = evidence.lab, evidence.rules.due
    same = unchanged(evidence.receipt(found.student.label).versions)
    own = {(v.source, v.upload, v.date) for v in same if v.upload or parse_date(v.date, None)}
    for directory, other, receipt in (
        _other_assignments(evidence, found.student.folder) if own else ()
    ):
        other_due = evidence.policies[other.assignment].due
        if other_due == due and (due or other.name != lab.name):
            continue
        is_earlier = other_due and due and other_due < due
        if any(
            same[0].files in (each.files, work_digest(directory, lab))
            for each in (receipt.versions if is_earlier else unchanged(receipt.versions))
            if each.source and (each.source, each.upload, each.date) in own
        ) and same[0].files == found.work_digest(lab):
            remedy = "Remove the student's directory for the wrong one, and import its own download"
            reason = f"the same upload was also imported for {other.assignment}"
            yield Hold(reason, remedy, ("shared_upload", other.assignment))


def lost_batch(evidence: Evidence, found: Located, course: Path) -> Iterator[Hold]:
    """Yield a doubt if an older copy counts only because the graded one's batch is gone."""
    student = found.student.label
    seen = evidence.seen(student)
    if seen and seen.files and not (course / seen.batch).is_dir():
        time = read_arrival(found.directory, evidence.lab, evidence.settings.zone)
        is_newer = (
            isinstance(time, datetime) and isinstance(seen.time, datetime) and time > seen.time
        )
        if not is_newer and evidence.digest(student) != seen.files:
            reason = f"other code was graded from {seen.batch}, which is gone"
            yield Hold(
                reason, "Restore it, or grade it under its new name", ("lost_batch", seen.batch)
            )


def misdirected_uploads(evidence: Evidence, student: str) -> Iterator[Hold]:
    """Yield a doubt if an upload for another assignment has only this lab's code, and is not older."""
    lab, zone = evidence.lab, evidence.settings.zone
    own = parse_date(evidence.receipt(student).date, zone) or DISTANT_PAST
    for batch in evidence.logs:
        for directory, other, receipt in _other_assignments(evidence, batch / student):
            time = parse_date(receipt.date, zone)
            if not receipt.versions or receipt.versions[-1].files or (time and time <= own):
                continue
            if work_digest(directory, lab) not in ("", evidence.digest(student)):
                reason = f"the upload for {other.assignment} may be meant for this assignment"
                remedy = f"Copy {directory} to {directory.with_name(lab.assignment)}"
                yield Hold(reason, remedy, ("misdirected_upload", other.assignment))


def empty_uploads(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt for each required file that was imported without any content."""
    if evidence.sighting(found.student.label):
        for name, text in collect_own(found.directory, evidence.lab).files.items():
            if name in evidence.lab.files and not text.strip(b" \n\0"):
                reason = f"{name} is empty, so the upload may have failed"
                yield Hold(reason, "Restore the code, and enter submitted_at", ("empty_file", name))


def unreadable_work(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt if a file was graded as its stub, but its code may be in an unreadable file.

    A submission without any readable code has its own hold.
    """
    submission = collect_own(found.directory, evidence.lab)
    for name in submission.unreadable[:1] if submission.files else ():
        reason = f"{name} cannot be read, and may have the code of a file that is still a stub"
        yield Hold(reason, f"Put that code into {found.directory}", ("unreadable_file", name))


def _other_assignments(evidence: Evidence, student: Path) -> Iterator[tuple[Path, Lab, Receipt]]:
    for directory in sorted(filter(is_real_directory, student.glob("*"))):
        if directory.name in evidence.policies and directory.name != evidence.lab.assignment:
            other = evidence.settings.assignment(directory.name)
            with suppress(CourseError):  # that assignment's grade is held
                yield directory, other, read_receipt(directory, other)
