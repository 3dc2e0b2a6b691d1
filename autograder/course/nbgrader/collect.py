"""`nbgrader collect`, with course.toml's deadlines, a receipt for each submission, and stored doubts."""

from __future__ import annotations

import re
import stat
from collections import defaultdict
from collections.abc import Iterator
from contextlib import suppress
from copy import copy
from datetime import UTC, datetime
from glob import glob
from pathlib import Path
from zoneinfo import ZoneInfo

from nbgrader.coursedir import CourseDirectory
from nbgrader.exchange.default import ExchangeCollect
from nbgrader.utils import parse_utc

from autograder.base.catalog import LABS, Lab
from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.course.errors import CourseError
from autograder.course.grades.policy import Hold, Policy
from autograder.course.nbgrader.assignments import (
    course_settings,
)
from autograder.course.nbgrader.due_dates import last_moment, sync_due_date
from autograder.course.nbgrader.paths import step_directory, student_of
from autograder.course.nbgrader.sharing import group_access
from autograder.course.nbgrader.staging import gradebook_time
from autograder.course.nbgrader.upload_checks import Inbound, Upload
from autograder.course.settings.deadlines import hours_late
from autograder.course.settings.policy import PolicySettings
from autograder.course.submissions.collection_times import record_collection
from autograder.course.submissions.findings import Doubt
from autograder.course.submissions.import_log import ImportLog, updating_log
from autograder.course.submissions.receipts import (
    Receipt,
    Version,
    read_receipt,
    record_entry,
    since_last_change,
    work_digest,
    write_receipt,
)
from autograder.course.submissions.timestamps import (
    lacks_zone,
    parse_date,
    parse_timestamp,
    timestamp_text,
)

SOURCE = "nbgrader's exchange"


class Collect(ExchangeCollect):  # type: ignore[misc]  # nbgrader has no types
    """A collect step that respects extensions, and records when the collected work first arrived."""

    coursedir: CourseDirectory

    def start(self) -> None:
        try:
            with group_access(self.coursedir):
                super().start()
        except CourseError as error:
            self.fail(str(error))

    def init_src(self) -> None:
        course, name = self.coursedir, self.coursedir.assignment_id
        self._settings = course_settings(course)
        self._rules = self._settings.policies().get(name, PolicySettings())
        self._uploads: dict[str, list[Upload]] = defaultdict(list)  # by student, newest first
        self._copied: set[Path] = set()
        sync_due_date(course, name)
        super().init_src()
        for uploads in self._uploads.values():
            uploads.sort(key=lambda each: each["timestamp"], reverse=True)
        if self.before_duedate and self._rules.due:
            self.src_records = [self._last_on_time(student) for student in self._uploads]
        self.src_records.sort(key=lambda each: each["username"])

    def _path_to_record(self, path: str) -> Upload:
        """Parse `STUDENT+LAB+TIME+RANDOM`. nbgrader's parser fails if the zone has a plus sign."""
        name, lab = Path(path).name, re.escape(self.coursedir.assignment_id)
        match = re.fullmatch(rf"(.+?)\+{lab}\+([^+]+(?:\+\d\d(?::?\d\d)?)?)(?:\+[^+]*)?", name)
        student, text = match.groups() if match else self.fail(f"Invalid filename: {name}")
        upload = Upload(username=student, filename=name, timestamp=self._order(text), text=text)
        self._uploads[student].append(upload)
        return upload

    def _order(self, text: str) -> datetime:
        """Return the time by which uploads are ordered, for which nbgrader's guess is good enough."""
        with suppress(ValueError, OverflowError):
            time: datetime = gradebook_time(text, self._settings.zone) or parse_utc(text)
            return time
        return datetime.min

    def _last_on_time(self, student: str) -> Upload:
        """Return a student's last upload that may be on time, or else the last one."""
        policy = Policy(self._settings, self.coursedir.assignment_id)
        uploads, limit = self._uploads[student], last_moment(policy.on_time_until(student))
        for upload in uploads:
            time = gradebook_time(upload["text"], self._settings.zone)
            if time is None:
                self.log.warning("%s may be late: its time is unreadable", upload["filename"])
            if time is None or time <= limit:
                return upload
        return uploads[0]

    def copy_files(self) -> None:
        course = self.coursedir = copy(self.coursedir)  # the formgrader shares the original
        course.get_existing_timestamp = lambda path: self._order(timestamp_text(Path(path)) or "")
        name = course.assignment_id
        if name not in LABS and name not in self._settings.policies():
            super().copy_files()
            return
        self._inbound = Inbound(Path(self.inbound_path), self._settings.assignment(name))
        self._collect(Path(course.root, course.submitted_directory), self._inbound.lab)

    def _collect(self, batch: Path, lab: Lab) -> None:
        before = []
        for upload in self.src_records:
            student = upload["username"]
            directory = step_directory(self.coursedir, "submitted", student, lab.assignment)
            if directory.is_dir():
                record_entry(directory, lab, self._rules.submitted_at.get(student))
            before.append((upload, directory, read_receipt(directory, lab)))
        with updating_log(batch, lab) as log:
            log.unfinished = sorted({*log.unfinished, *self._uploads})
        try:
            super().copy_files()
        finally:
            for upload, directory, old in before:
                lacks_time = not old.date and timestamp_text(directory) == upload["text"]
                if directory in self._copied or lacks_time:
                    self._write_receipt(upload, directory, lab, old)
            with updating_log(batch, lab) as log:
                for upload, directory, _ in before:
                    self._store_doubts(log, upload, directory)
                log.unfinished = [each for each in log.unfinished if each not in self._uploads]
        if self._is_whole_class(lab):
            record_collection(batch, lab.assignment)

    def _is_whole_class(self, lab: Lab) -> bool:
        """Return whether the absence of an upload is evidence. The exchange may be the wrong one."""
        course, name = self.coursedir, lab.assignment
        if course.student_id not in ("*", "") or not self._uploads:
            return False
        for directory in map(Path, glob(str(step_directory(course, "submitted", "*", name)))):
            if student_of(course, "submitted", directory, name) not in self._uploads and any(
                each.source == SOURCE for each in read_receipt(directory, lab).versions
            ):
                self.log.warning("The exchange lacks %s, so it may lack other work too", directory)
                return False
        return True

    def _store_doubts(self, log: ImportLog, upload: Upload, directory: Path) -> None:
        """Replace the doubts of a student's last collection, and keep those of imports."""
        student, files = upload["username"], work_digest(directory, self._inbound.lab)
        doubts = [each for each in log.of(student).doubts if each.entry != SOURCE]
        for reason, remedy, *_ in self._check(upload, directory):
            self.log.warning("%s", line(f"{student}: {reason}. {remedy}.", MAX_EVIDENCE))
            doubts.append(Doubt(line(reason, MAX_EVIDENCE), remedy, files, entry=SOURCE))
        uploads = self._uploads[student]
        for late in uploads[: uploads.index(upload)] if self._rules.due else ():
            if self._inbound.work(late) != files:
                reason = "an upload that was skipped as late is now on time"
                time = late["timestamp"].replace(tzinfo=UTC)
                doubts.append(Doubt(reason, "Collect again", files, entry=SOURCE, skipped=time))
        log.update(student, doubts=doubts)
        if directory in self._copied:
            log.update(student, sighting=None)

    def _check(self, upload: Upload, directory: Path) -> Iterator[Hold]:
        inbound, uploads = self._inbound, self._uploads[upload["username"]]
        text = timestamp_text(directory) or ""
        is_older = datetime.min < upload["timestamp"] < self._order(text)
        if is_older and text not in map(inbound.timestamp, uploads):
            return  # newer work arrived by another route
        yield from inbound.check_upload(upload, uploads)
        yield from inbound.check_copy(upload, directory)
        if self.check_owner:
            yield from inbound.check_owner(upload)
        if self._may_be_misdated(upload) and upload["username"] not in self._rules.submitted_at:
            remedy = "Set due and submitted_at in course.toml, and collect again"
            yield Hold(f"the upload {upload['filename']} may be late: its time is unclear", remedy)

    def _may_be_misdated(self, upload: Upload) -> bool:
        """Return whether a guess about the time matters, other than one that the policy holds."""
        text, zone, due = upload["text"], self._settings.zone, self._rules.due
        if gradebook_time(text, zone) is None:  # nbgrader's own policy takes that as on time
            return bool(self.before_duedate if due else self.duedate)
        if not (due and zone and lacks_zone(text)):
            return False
        due = self._rules.extensions.get(upload["username"], due)
        try:
            times = [parse_date(text, each) for each in (zone, ZoneInfo(self.timezone))]
        except (KeyError, ValueError):  # nbgrader also accepts names such as UTC+3
            return True
        return len({hours_late(time, due) for time in times if time}) > 1

    def do_copy(self, src: str, dest: str) -> None:
        super().do_copy(src, dest)
        # The copy has the mode of the upload, which the exchange opens to every account.
        Path(dest).chmod(Path(dest).stat().st_mode & ~stat.S_IWOTH)
        self._copied.add(Path(dest))

    def _write_receipt(self, upload: Upload, directory: Path, lab: Lab, old: Receipt) -> None:
        uploads = self._uploads[upload["username"]]
        same = since_last_change(uploads[uploads.index(upload) :][::-1], self._inbound.work)
        digest = work_digest(directory, lab)
        versions = [Version(SOURCE, digest, self._date(each)) for each in same]
        text = timestamp_text(directory)
        receipt = Receipt(
            versions, late="", timestamp=text, entered=old.entered, entered_for=old.entered_for
        )
        write_receipt(directory, lab, receipt)

    def _date(self, upload: Upload) -> str:
        """Return an upload's time in ISO 8601, or as it was written if that is unreadable."""
        text = self._inbound.timestamp(upload) or upload["text"]
        try:
            return str(parse_timestamp(text, self._settings.zone))
        except ValueError:
            return text
