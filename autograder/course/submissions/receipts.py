"""Receipts, which record a submission's uploads and thereby the time at which its code arrived.

A receipt is kept beside the submission, as `STUDENT/.LAB.receipt.json`. It therefore survives the
deletion of `results/`, and an upload cannot replace it.
"""

from __future__ import annotations

import os
from collections.abc import Callable, Iterable, Sequence
from datetime import datetime, tzinfo
from pathlib import Path
from typing import TypeVar

import msgspec
from msgspec.structs import replace

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.files import hash_files, unreadable, writing_private
from autograder.course.submission_files import Submission
from autograder.course.submission_files.directory import ReadError, read_file
from autograder.course.submissions.findings import Findings, Moment
from autograder.course.submissions.students import collect_own
from autograder.course.submissions.timestamps import (
    TIMESTAMP,
    exact_time,
    lacks_zone,
    parse_timestamp,
    possible_times,
    timestamp_text,
)
from autograder.grading.fingerprints import is_handout_version

FORMAT = 1
ENTER_TIME = "Enter the time as submitted_at in your table of exceptions"
_MAX_BYTES = 1 << 22
T = TypeVar("T")


def since_last_change(uploads: Sequence[T], work: Callable[[T], object]) -> Sequence[T]:
    """Return the uploads since the last change of the work, oldest first.

    The oldest sets the submission's time, so uploading the same work again costs nothing.
    `work` returns an upload's digest. An empty digest means unreadable work, and matches no other.
    """
    at = len(uploads) - 1
    latest = at > 0 and work(uploads[at])
    while at and latest and work(uploads[at - 1]) == latest:
        at -= 1
    return uploads[at:]


class Version(msgspec.Struct, frozen=True):
    """The state of a submission after one upload. The field names are stored as JSON keys.

    Attributes:
        source: The platform, or "" for files that were found in the student's directory.
        files: The digest from `work_digest`.
        date: The time in ISO 8601, or an unreadable text, or "". It has an offset only if the
            platform wrote one, so that it follows a correction of the course's zone.
        late: The platform's late flag: "" if it reports the upload as on time, None if unknown.
        upload: Canvas's file ID, or 0.
    """

    source: str
    files: str
    date: str = ""
    late: str | None = None
    upload: int = 0


class Receipt(msgspec.Struct, frozen=True):
    """The recorded facts about one submission. The field names are stored as JSON keys.

    Attributes:
        versions: The known uploads, oldest first.
        unreadable: The reason why the latest code's time cannot be used, or "".
        late: The evidence that the code arrived late: "" if there is none, None if it is unknown.
        timestamp: The text of `timestamp.txt`. A file with another text overrides `versions`.
        entered: The student's `submitted_at` setting.
        entered_for: The digest of the code at the moment when that setting was first seen.
        confirmed: The digest of edited code, for which the instructor has kept the recorded time.
        findings: A copy of the student's entry in the import log, which moves with the directory.
    """

    versions: list[Version] = []
    unreadable: str = ""
    late: str | None = None
    timestamp: str | None = None
    entered: Moment | None = None
    entered_for: str = ""
    confirmed: str = ""
    format: int = FORMAT
    findings: Findings | None = None

    @property
    def date(self) -> str:
        """The time since which the code has been unchanged, or "" if there is no usable one."""
        return unchanged(self.versions)[0].date if self.versions and not self.unreadable else ""


def unchanged(versions: Sequence[Version]) -> Sequence[Version]:
    """Return the versions since the last change of the code."""
    return since_last_change(versions, lambda each: each.files)


class UnknownTime(msgspec.Struct, frozen=True):
    """An interval of possible times. It holds a grade if its two ends give different grades.

    Attributes:
        remedy: The instructor's next step.
        overrides_entry: Whether the time is unknown even though `submitted_at` is set.
        earliest: The lower bound, if there is one.
        latest: The upper bound, if there is one.
        is_late: Whether the platform has marked the upload as later than the due date.
        is_absent: Whether nothing suggests lateness, so that `assume_on_time` applies.
    """

    reason: str
    remedy: str = ENTER_TIME
    overrides_entry: bool = False
    earliest: Moment | None = None
    latest: Moment | None = None
    is_late: bool = False
    is_absent: bool = False


Arrival = datetime | UnknownTime | None  # None means that no time was recorded
Times = dict[str, Arrival]  # by assignment; an assignment without a submission has no key


def work_digest(directory: Path, lab: Lab) -> str:
    """Return `hash_work` for a submission in `STUDENT/LAB/` or in `STUDENT/`."""
    return hash_work(collect_own(directory, lab), lab)


def hash_work(submission: Submission, lab: Lab) -> str:
    """Hash the lab's code and written answers, or return "" if there is no readable code.

    Notes, file names and other labs' code do not count. Nor does the version of an unedited stub.
    """
    code = {
        name: b"" if is_handout_version(text.decode(errors="replace")) else text
        for name, text in submission.files.items()
        if name.startswith(f"{lab.name}/")
    }
    for id, text in submission.answers.items() if code else ():
        code[f"cell {id}"] = text.strip().encode(errors="replace")
    return hash_files(code) if code else ""


def receipt_file(directory: Path, lab: Lab) -> Path:
    """Return the receipt's path for a submission in `STUDENT/LAB/` or in `STUDENT/`."""
    student = directory.parent if directory.name == lab.assignment else directory
    return student / f".{lab.assignment}.receipt.json"


def read_receipt(directory: Path, lab: Lab) -> Receipt:
    """Return a submission's receipt, or an empty one. Raises `CourseError` if it is unreadable."""
    file = receipt_file(directory, lab)
    if not os.path.lexists(file):
        return Receipt()
    try:
        data = read_file(file.parent, (file.name,), _MAX_BYTES)
        receipt = msgspec.json.decode(data, type=Receipt)
    except (ReadError, ValueError, RecursionError) as error:
        if isinstance(error.__cause__, PermissionError):
            raise CourseError(str(unreadable(file, error.__cause__)).rstrip(".")) from None
        raise CourseError(f"Delete the damaged {file}, and import the submission again") from None
    if receipt.format > FORMAT:
        raise CourseError(f"Use the later version of the autograder that wrote {file}")
    return receipt


def write_receipt(directory: Path, lab: Lab, receipt: Receipt) -> None:
    """Store a receipt atomically, with the read and write permissions of the student's directory."""
    file = receipt_file(directory, lab)
    with writing_private(file) as opened:
        os.chmod(opened.fileno(), file.parent.stat().st_mode & 0o666)
        opened.write(msgspec.json.format(msgspec.json.encode(receipt)).decode() + "\n")


def record_entry(
    directory: Path,
    lab: Lab,
    entered: datetime | None,
    force: bool = False,
    others: Sequence[Path] = (),
) -> None:
    """Record the digest of the code to which a `submitted_at` applies. Only `force` replaces it.

    `others` are the student's copies in other batches, whose receipts get the same digest.
    """
    receipts = {each: read_receipt(each, lab) for each in (directory, *others)}
    if entered:
        tied = None if force else _tied_code(receipts.values(), entered)
        code = work_digest(directory, lab) if tied is None else tied
        for each, receipt in receipts.items():
            if (receipt.entered, receipt.entered_for) != (entered, code):
                write_receipt(each, lab, replace(receipt, entered=entered, entered_for=code))


def confirm_time(directory: Path, lab: Lab) -> None:
    """Apply the time of a submission's last upload to the code that is in the directory now."""
    receipt = read_receipt(directory, lab)
    write_receipt(directory, lab, replace(receipt, confirmed=work_digest(directory, lab)))


def _tied_code(receipts: Iterable[Receipt], entered: datetime | None) -> str | None:
    """Return the digest recorded for a `submitted_at`, even if the course's zone has changed."""
    for each in receipts:
        if (
            entered
            and each.entered
            and each.entered in (entered, entered.replace(tzinfo=each.entered.tzinfo))
        ):
            return each.entered_for
    return None


def marked_late(assignment: str) -> UnknownTime:
    """Return the interval for a submission that has only a platform's late flag."""
    return UnknownTime(f"the {assignment} submission is marked late, but has no time", is_late=True)


def absent_time(assignment: str) -> UnknownTime:
    """Return the interval for a submission without a recorded time."""
    reason = f"the time of the {assignment} submission is unknown"
    remedy = "Put `assume_on_time = true` at the top of course.toml, or enter submitted_at"
    return UnknownTime(reason, remedy, is_absent=True)


def read_arrival(
    directory: Path,
    lab: Lab,
    zone: tzinfo | None,
    entered: datetime | None = None,
    others: Sequence[Path] = (),
    work: str | None = None,
) -> Arrival:
    """Return the recorded time of a submission's code. `entered` is checked, but not applied.

    `work` is the directory's `work_digest`, if the caller already has it.
    """
    name = f"the {lab.assignment} submission"
    try:
        receipt, *copies = (read_receipt(each, lab) for each in (directory, *others))
    except CourseError as error:
        return UnknownTime(f"the receipt of {name} is unreadable", str(error), True)
    confirm = f"`autograder confirm-time --lab {lab.assignment} STUDENT`"
    tied = _tied_code([receipt, *copies], entered)
    text, origin = timestamp_text(directory), TIMESTAMP
    is_recorded = receipt.versions and text in (None, receipt.timestamp)
    if work is None and (tied is not None or is_recorded):
        work = work_digest(directory, lab)
    if tied is not None and tied != work:
        remedy = f"Update or remove submitted_at, or keep it with {confirm}"
        return UnknownTime(f"{name} has changed since its time was entered", remedy, True)
    if is_recorded and work not in (receipt.versions[-1].files, receipt.confirmed, ""):
        remedy = f"{ENTER_TIME}, or keep {receipt.date or 'the recorded time'} with {confirm}"
        return UnknownTime(f"{name} was edited after it was collected", remedy)
    # Without a zone, only the timestamp records how the importing computer read a local time.
    needs_timestamp = not zone and lacks_zone(receipt.date)
    if receipt.date and (text is None or (text == receipt.timestamp and not needs_timestamp)):
        text, origin = receipt.date, "the time"
    if text is not None:
        try:
            return parse_timestamp(text, zone)
        except ValueError as error:
            reason = f"{origin} of {name} is unreadable ({error})"
            return UnknownTime(reason, ENTER_TIME, False, *possible_times(text, zone))
    if receipt.unreadable:
        reason = f"the time of {name} is unusable ({receipt.unreadable:.100})"
        date = unchanged(receipt.versions)[0].date if receipt.versions else ""
        is_ambiguous = date and not exact_time(date, zone)
        remedy = (
            f"{ENTER_TIME}, or correct the cause on the platform, remove {directory} and import "
            "a new download and roster"
        )
        return UnknownTime(
            reason, remedy, False, *possible_times(date if is_ambiguous else "", zone)
        )
    return marked_late(lab.assignment) if receipt.late else None
