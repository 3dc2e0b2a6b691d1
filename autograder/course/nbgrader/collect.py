"""`nbgrader collect`, with course.toml's deadlines and a receipt for each submission."""

from __future__ import annotations

import re
from collections import defaultdict
from contextlib import suppress
from copy import copy
from datetime import datetime
from pathlib import Path
from typing import TypedDict

from nbgrader.coursedir import CourseDirectory
from nbgrader.exchange.default import ExchangeCollect
from nbgrader.utils import parse_utc

from autograder.catalog import LABS, Lab
from autograder.course.errors import CourseError
from autograder.course.nbgrader.assignments import (
    course_settings,
)
from autograder.course.nbgrader.due_dates import last_moment, sync_due_date
from autograder.course.nbgrader.paths import step_directory
from autograder.course.nbgrader.staging import gradebook_time
from autograder.course.settings.deadlines import HOUR
from autograder.course.settings.policy import PolicySettings
from autograder.course.submission_files import collect
from autograder.course.submissions.collection_times import record_collection
from autograder.course.submissions.receipts import (
    Receipt,
    Version,
    hash_work,
    read_receipt,
    record_entry,
    since_last_change,
    work_digest,
    write_receipt,
)
from autograder.course.submissions.timestamps import parse_timestamp, timestamp_text

SOURCE = "nbgrader's exchange"


class Upload(TypedDict):
    """nbgrader's record of one directory in the exchange. `text` is the time in its name."""

    username: str
    filename: str
    timestamp: datetime
    text: str


class Collect(ExchangeCollect):  # type: ignore[misc]  # nbgrader has no types
    """A collect step that respects extensions, and records when the collected work first arrived."""

    coursedir: CourseDirectory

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
        if self.before_duedate and (due := self._rules.due):
            self.src_records = [self._last_on_time(student, due) for student in self._uploads]

    def _path_to_record(self, path: str) -> Upload:
        """Parse `STUDENT+LAB+TIME+RANDOM`. nbgrader's parser fails if the zone has a plus sign."""
        name = Path(path).name
        match = re.fullmatch(r"(.+?)\+[^+]+\+([^+]+(?:\+\d\d(?::?\d\d)?)?)(?:\+[^+]*)?", name)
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

    def _last_on_time(self, student: str, due: datetime) -> Upload:
        """Return a student's last upload that may be on time, or else the last one."""
        rules, uploads = self._rules, self._uploads[student]
        grace = self._settings.grace_hours if rules.grace_hours is None else rules.grace_hours
        limit = last_moment(rules.extensions.get(student, due) + grace * HOUR)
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
        lab, before = self._settings.assignment(name), []
        for upload in self.src_records:
            student = upload["username"]
            directory = step_directory(course, "submitted", student, name)
            try:
                if directory.is_dir():
                    record_entry(directory, lab, self._rules.submitted_at.get(student))
                before.append((upload, directory, read_receipt(directory, lab)))
            except CourseError as error:
                self.fail(str(error))
        try:
            super().copy_files()
            if course.student_id == "*":
                record_collection(Path(course.root, course.submitted_directory), name)
        finally:
            for upload, directory, old in before:
                lacks_time = not old.date and timestamp_text(directory) == upload["text"]
                if directory in self._copied or lacks_time:
                    self._write_receipt(upload, directory, lab, old)

    def do_copy(self, src: str, dest: str) -> None:
        super().do_copy(src, dest)
        self._copied.add(Path(dest))

    def _write_receipt(self, upload: Upload, directory: Path, lab: Lab, old: Receipt) -> None:
        def work(each: Upload) -> str:
            return hash_work(collect(Path(self.inbound_path, each["filename"]), lab), lab)

        uploads = self._uploads[upload["username"]]
        same = since_last_change(uploads[uploads.index(upload) :][::-1], work)
        digest = work_digest(directory, lab)
        versions = [Version(SOURCE, digest, self._date(each)) for each in same]
        text = timestamp_text(directory)
        receipt = Receipt(
            versions, late="", timestamp=text, entered=old.entered, entered_for=old.entered_for
        )
        write_receipt(directory, lab, receipt)

    def _date(self, upload: Upload) -> str:
        """Return an upload's time in ISO 8601, or as it was written if that is unreadable."""
        text = timestamp_text(Path(self.inbound_path, upload["filename"])) or upload["text"]
        try:
            return str(parse_timestamp(text, self._settings.zone))
        except ValueError:
            return text
