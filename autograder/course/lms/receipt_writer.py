"""Recording of each imported submission's time and late flag, in its receipt and its timestamp."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterable, Iterator, Sequence
from datetime import UTC, datetime
from pathlib import Path

from msgspec.structs import replace

from autograder.base.catalog import Lab
from autograder.course.lms.download_times import DownloadTimes, is_after
from autograder.course.lms.merging import merge
from autograder.course.lms.platform_naming import Submission
from autograder.course.lms.report import Report
from autograder.course.lms.roster import Person, folder_name
from autograder.course.lms.statuses import status_of
from autograder.course.lms.upload_history import History, TimeProblem, Upload
from autograder.course.settings.course_toml import CourseSettings
from autograder.course.settings.deadlines import hours_late
from autograder.course.settings.platform_times import moodle_date
from autograder.course.settings.policy import PolicySettings
from autograder.course.spreadsheets.column_labels import normalize_name
from autograder.course.submissions.findings import Findings, is_older
from autograder.course.submissions.receipts import (
    Receipt,
    read_receipt,
    record_entry,
    unchanged,
    work_digest,
    write_receipt,
)
from autograder.course.submissions.timestamps import (
    TIMESTAMP,
    exact_time,
    lacks_zone,
    parse_date,
    read_time,
    timestamp_text,
)

_TIME_FORMAT = "%Y-%m-%d %H:%M:%S.%f UTC"
_INTERRUPTED = "the import was interrupted; run it again"
_AFTER_DUE = " after --due"
_UNCHANGED = (
    "A later upload changed no code that is graded, so the earlier time and late flag count"
)
_NO_WORKSHEET = (
    "No times were found. Moodle has them only in the grading worksheet, so use that as --roster."
)
_ASSUMED = " Submissions without a time count as on time, because assume_on_time is set."


class Recorder:
    """A writer of one lab's receipts. Every `target` is a directory `STUDENT/LAB/`."""

    def __init__(
        self,
        lab: Lab,
        settings: CourseSettings,
        people: Sequence[Person],
        report: Report,
        due: datetime | None,
        times: DownloadTimes,
    ) -> None:
        self.receipts: dict[str, Receipt] = {}
        self.overdue: dict[str, str] = {}  # by student, the delay according to course.toml
        self._lab = lab
        self._zone = settings.zone
        self._assumes_on_time = settings.assume_on_time
        self._policy = settings.policies().get(lab.assignment, PolicySettings())
        self._people = {folder_name(person.key): person for person in people}
        self._has_times = any(person.modified.strip("'-") for person in people)
        self._report = report
        self._due = due
        self._times = times
        self._repeated: list[str] = []
        self._needs_zone = False
        self._needs_worksheet = False

    def check(self, targets: Iterable[Path]) -> None:
        """Raise `CourseError` if a submission's receipt is damaged."""
        for target in targets:
            read_receipt(target, self._lab)

    def notes(self) -> Iterator[str]:
        """Yield messages about how the times were chosen."""
        if self._needs_zone and not self._zone:
            yield "Times were read in this computer's time zone, because no timezone is set."
        if self._needs_worksheet and not self._has_times:
            yield _NO_WORKSHEET + (_ASSUMED if self._assumes_on_time else "")
        if self._repeated:
            yield f"{_UNCHANGED}: {', '.join(self._repeated)}"

    def is_old_download(self, target: Path, attempt: Submission) -> bool:
        """Return whether its download's age explains why an upload precedes the imported one."""
        seen = (read_receipt(target, self._lab).findings or Findings()).sighting
        time = self._times.of(attempt)
        if seen and seen.platform != attempt.platform:
            return False
        if attempt.moment:
            return not (seen and is_older(seen.last.latest, time.earliest))
        return bool(seen and is_older(time.latest, seen.last.earliest))

    def is_complete(self, target: Path) -> bool:
        """Return whether no import of a submission was left unfinished."""
        return read_receipt(target, self._lab).unreadable != _INTERRUPTED

    def late_flag(self, target: Path) -> str:
        """Return a submission's late flag. Without a receipt, only the report has it."""
        late = read_receipt(target, self._lab).late if target.is_dir() else ""
        return self._report.late_flag(target.parent.name) if late is None else late

    def has_repair(self, target: Path, upload: Upload | None) -> bool:
        """Return whether the instructor has edited a submission, and `upload` has no newer code."""
        versions = read_receipt(target, self._lab).versions
        imported = [each for each in versions if each.source or each.upload]
        if not (target.is_dir() and imported and self.is_complete(target)):
            return False
        last = imported[-1]
        new = upload.to_version() if upload else last
        is_new = new.files != last.files or (
            not new.files and (new.date, new.upload) != (last.date, last.upload)
        )
        return not is_new and work_digest(target, self._lab) not in (last.files, "")

    def history(self, target: Path) -> History:
        """Return a submission's known versions, including files that no import has recorded."""
        student, receipt = target.parent.name, read_receipt(target, self._lab)
        deadlines = [self._policy.due, self._due, self._policy.extensions.get(student)]
        is_complete = self.is_complete(target)
        versions = receipt.versions if target.is_dir() or not is_complete else []
        uploads = [Upload.from_version(each) for each in versions]
        history = History(uploads, self._zone, [each for each in deadlines if each])
        text, time = timestamp_text(target), read_time(target, self._zone)
        is_retimed = is_complete and text not in (None, receipt.timestamp)
        if not (target.is_dir() and (is_retimed or not versions)):
            return history
        digest = work_digest(target, self._lab)
        if time and versions and versions[-1].files == digest:
            first = -len(unchanged(versions))  # the instructor corrected its time
            uploads[first] = uploads[first].dated(str(time))
        else:
            file_id = 0 if text else self._report.last_upload(student)
            late = "" if (flag := self.late_flag(target)).endswith(_AFTER_DUE) else flag
            found = Upload(
                "", digest, "", late if late or file_id else None, file_id, receipt.unreadable
            )
            history.insert(found.dated(str(time or text)) if text else found)
        return history

    def uploads(
        self, student: str, attempts: Sequence[Submission], merged: Path, is_addition: bool
    ) -> list[Upload]:
        """Describe the attempts, from the last one whose code differs from that in `merged`."""
        uploads = [self._with_roster(student, attempts[-1], work_digest(merged, self._lab))]
        for end in range(len(attempts) - 1, 0, -1):
            if is_addition or not uploads[0].files or uploads[0].files != uploads[-1].files:
                break
            with tempfile.TemporaryDirectory() as scratch:
                (directory := Path(scratch, self._lab.assignment)).mkdir()
                list(merge(directory, attempts[:end], self._lab))
                uploads.insert(0, _upload(attempts[end - 1], work_digest(directory, self._lab)))
        return uploads

    def record(
        self,
        target: Path,
        history: History,
        new: Path | None = None,
        install: Callable[[], None] = lambda: None,
    ) -> None:
        """Write a submission's receipt and timestamp, while `install` moves in the directory `new`.

        In between, the receipt has no time. After an interruption, either directory therefore has
        its own timestamp or a held grade.
        """
        student, lab, directory = target.parent.name, self._lab, new or target
        if target.is_dir():
            record_entry(target, lab, self._policy.submitted_at.get(student))
        versions = [each.to_version() for each in history.uploads]
        old, first = read_receipt(target, lab), unchanged(versions)[0]
        receipt = replace(old, versions=versions, unreadable=history.time_problem())
        if new and timestamp_text(new) is not None:  # a directory that brings its own time
            receipt = replace(receipt, versions=[], unreadable="")
        target.parent.mkdir(exist_ok=True)
        write_receipt(target, lab, replace(receipt, unreadable=_INTERRUPTED))
        if arrived := exact_time(receipt.date, self._zone):
            (directory / TIMESTAMP).write_text(f"{arrived.astimezone(UTC):{_TIME_FORMAT}}")
        elif receipt.versions:
            (directory / TIMESTAMP).unlink(missing_ok=True)
        install()
        text = timestamp_text(target)
        late = self._after_due(arrived, old.late if text == old.timestamp else "") or first.late
        self.receipts[student] = replace(receipt, late=late or "", timestamp=text)
        write_receipt(target, lab, self.receipts[student])
        self._needs_zone |= any(lacks_zone(each.date) for each in receipt.versions)
        self._needs_worksheet |= first.source == "Moodle" and text is None
        deadline = self._policy.extensions.get(student, self._policy.due)
        if arrived and deadline and hours_late(arrived, deadline):
            self.overdue[student] = f"{arrived - deadline} after the deadline"
        if unchanged(receipt.versions)[1:]:
            self._repeated.append(student)

    def _after_due(self, arrived: datetime | None, old_flag: str | None) -> str:
        if arrived and self._due:
            return f"{arrived - self._due}{_AFTER_DUE}" if arrived > self._due else ""
        return old_flag if old_flag and old_flag.endswith(_AFTER_DUE) else ""

    def _with_roster(self, student: str, latest: Submission, files: str) -> Upload:
        """Describe a student's latest upload, to which the roster's status and time refer."""
        upload, person = _upload(latest, files), self._people.get(student, Person("", "", {}))
        upload = replace(upload, late=upload.late or person.late or upload.late)
        if latest.platform != "Moodle" or not (person.modified or "participant" in person.ids):
            return upload
        who = latest.owners[0]
        is_team = normalize_name(who["name"]) in map(normalize_name, person.groups)
        if not is_team and len({who["participant"], person.ids.get("participant", "")} - {""}) > 1:
            return replace(upload, problem=TimeProblem.OTHER_LAB) if self._has_times else upload
        date = moodle_date(person.modified.strip("'-"))
        lacks_upload = not date and (self._has_times or status_of(person).has_work is False)
        if lacks_upload or is_after(parse_date(date, self._zone), self._times.of(latest)):
            return replace(upload, problem=TimeProblem.MISMATCH)
        return replace(upload.dated(date), late=person.late if person.status else upload.late)


def _upload(attempt: Submission, files: str) -> Upload:
    flag = "flagged by Canvas" if attempt.late else ""
    late = flag if attempt.platform == "Canvas" else None
    upload = Upload(attempt.platform, files, late=late, file_id=attempt.upload).dated(attempt.date)
    return replace(upload, problem=TimeProblem.NOT_IN_METADATA) if attempt.lacks_date else upload
