"""The signs that the graded code is not the work that a student meant for this assignment."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime
from pathlib import Path

from autograder.catalog import LABS, Lab
from autograder.course.errors import CourseError
from autograder.course.grades.evidence import Evidence
from autograder.course.grades.policy import Hold
from autograder.course.lms.merging import lacking
from autograder.course.submission_files import collect
from autograder.course.submission_files.backups import find_backups, unwritten_files
from autograder.course.submission_files.contents import Contents
from autograder.course.submission_files.selection import all_versions
from autograder.course.submissions.batches import Located
from autograder.course.submissions.findings import DISTANT_PAST
from autograder.course.submissions.receipts import (
    Receipt,
    hash_work,
    read_arrival,
    read_receipt,
    unchanged,
    work_digest,
)
from autograder.course.submissions.students import collect_own, is_real_directory, other_uploads
from autograder.course.submissions.timestamps import TIMESTAMP, parse_date, timestamp_text
from autograder.grading.fingerprints import is_handout_version

_MUCH_NEARER = 3  # the ratio of an upload's distances from two due dates
_SET_ASIDE = re.compile(r"(?<![a-z])(?:test|old|bak|backup|orig)", re.IGNORECASE)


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
        ) and same[0].files == work_digest(found.directory, lab):
            remedy = "Remove the student's directory for the wrong one, and import its own download"
            yield Hold(f"the same upload was also imported for {other.assignment}", remedy)


def copied_timestamp(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt if files that were copied in by hand have the time of another assignment."""
    student, text = found.student.label, timestamp_text(found.directory)
    if text not in (None, evidence.receipt(student).timestamp) and evidence.rules.due:
        for _, other, receipt in _other_assignments(evidence, found.student.folder):
            if receipt.timestamp == text and student not in evidence.rules.submitted_at:
                yield Hold(
                    f"{TIMESTAMP} has the time of the upload for {other.assignment}", "Correct it"
                )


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
            yield Hold(reason, "Restore it, or grade it under its new name")


def misdirected_uploads(evidence: Evidence, student: str) -> Iterator[Hold]:
    """Yield a doubt if this lab's code went to another assignment, but its time or content fits here."""
    lab, due, zone = evidence.lab, evidence.rules.due, evidence.settings.zone
    own = parse_date(evidence.receipt(student).date, zone) or DISTANT_PAST
    for batch in evidence.logs:
        for directory, other, receipt in _other_assignments(evidence, batch / student):
            rules = evidence.policies[other.assignment]
            time = rules.submitted_at.get(student) or parse_date(receipt.date, zone)
            fits = bool(receipt.versions and not receipt.versions[-1].files)
            if time and due and (other_due := rules.extensions.get(student, rules.due)):
                is_ahead = student in evidence.located and time < other_due
                fits |= not is_ahead and _MUCH_NEARER * abs(time - due) < abs(time - other_due)
            if not fits or (time and time <= own):
                continue
            if work_digest(directory, lab) not in ("", evidence.digest(student)):
                reason = f"the upload for {other.assignment} may be meant for this assignment"
                yield Hold(reason, f"Copy {directory} to {directory.with_name(lab.assignment)}")


def ungraded_solutions(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt for an empty imported file, and for code under another name or path."""
    lab, top = evidence.lab, found.student.folder
    if not evidence.sighting(found.student.label):
        return
    files = collect_own(found.directory, lab).files
    for name in lab.files:
        if name in files and not files[name].strip(b" \n\0"):
            remedy = "Restore the code, for example from an earlier upload, and enter submitted_at"
            yield Hold(f"{name} is empty, so the upload may have failed", remedy)
    unused = _unused(files, lab)
    used = [text.strip() for name, text in files.items() if name not in unused]
    outside = collect(top, lab, {*LABS, *evidence.policies}).files.values()
    rivals = [*unused.items(), *all_versions(found.directory, lab)]
    rivals += [(f"a file outside {lab.assignment}/", text) for text in outside]
    required = {each for name in lab.files for each in _classes(files.get(name, b""))}
    for name, text in {text: (name, text) for name, text in rivals}.values():
        is_copy = text.strip() in used or is_handout_version(text.decode(errors="replace"))
        if _classes(text) & required and not (is_copy or _SET_ASIDE.search(name)):
            reason = f"another version of the code was graded instead of {name}"
            yield Hold(reason, f"Keep only the version that counts in {top}")


def work_in_backups(evidence: Evidence, student: str) -> Iterator[Hold]:
    """Yield a doubt for each required file whose code is only in a copy that is never graded."""
    lab, found = evidence.lab, evidence.located.get(student)
    usual = [batch / student / lab.assignment for batch in evidence.logs]
    for top in filter(is_real_directory, [found.directory] if found else usual):
        if files := unwritten_files(collect_own(top, lab).files, lab):
            others = () if top.name == lab.assignment else other_uploads(top, lab)
            contents = Contents(top, (), others, hidden=True)
            for file, reason in find_backups(contents.files, contents.read, files, lab).items():
                yield Hold(reason, f"If that code should count, save it as {top / Path(file).name}")


def stray_changes(evidence: Evidence, found: Located) -> Iterator[Hold]:
    """Yield a doubt if a submission is late only because of blank lines or a file that nothing imports."""
    student, due = found.student.label, evidence.rules.due
    receipt = evidence.receipt(student)
    earlier = receipt.versions[: -len(unchanged(receipt.versions))]
    time = parse_date(receipt.date, evidence.settings.zone)
    is_late = due and (
        receipt.late or (time and time > evidence.rules.extensions.get(student, due))
    )
    if not (earlier and is_late) or student in evidence.rules.submitted_at:
        return
    submission = collect_own(found.directory, evidence.lab)
    unused = _unused(submission.files, evidence.lab)
    used = {name: text for name, text in submission.files.items() if name not in unused}
    trimmed = ({name: text.rstrip() + end for name, text in used.items()} for end in (b"", b"\n"))
    digests = (
        hash_work(replace(submission, files=each), evidence.lab) for each in (used, *trimmed)
    )
    if used and earlier[-1].files in digests:
        reason = "the late upload changed no code that the tests run"
        zone = evidence.settings.zone
        before = parse_date(unchanged(earlier)[0].date, zone)
        when = (
            f" ({before.astimezone(zone or before.tzinfo).isoformat(' ', 'minutes')})"
            if before
            else ""
        )
        yield Hold(reason, f"Enter the earlier upload's time{when} as submitted_at")


def _unused(files: Mapping[str, bytes], lab: Lab) -> dict[str, bytes]:
    """Return the student's own modules that no file imports."""
    own = {name: text for name, text in files.items() if name.startswith(f"{lab.name}/")}
    needed = lacking(own, {"": b"\n".join(files.values())}, lab)
    return {name: text for name, text in own.items() if name not in needed}


def _classes(code: bytes) -> set[bytes]:
    return set(re.findall(rb"(?m)^class (\w+)", code))


def _other_assignments(evidence: Evidence, student: Path) -> Iterator[tuple[Path, Lab, Receipt]]:
    for directory in sorted(filter(is_real_directory, student.glob("*"))):
        if directory.name in evidence.policies and directory.name != evidence.lab.assignment:
            other = evidence.settings.assignment(directory.name)
            with suppress(CourseError):  # that assignment's grade is held
                yield directory, other, read_receipt(directory, other)
