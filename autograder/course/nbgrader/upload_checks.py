"""The doubts about a student's upload in the exchange, and about the copy that `collect` made of it."""

from __future__ import annotations

import os
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from pathlib import Path
from typing import TypedDict

from autograder.base.catalog import Lab
from autograder.course.grades.policy import Hold
from autograder.course.submission_files import collect
from autograder.course.submissions.receipts import hash_work, read_receipt, work_digest
from autograder.course.submissions.timestamps import TIMESTAMP, timestamp_text

_CHECK = "If the upload should not count, remove it and its copy, and collect again"


class Upload(TypedDict):
    """nbgrader's record of one directory in the exchange.

    `text` is the time in its name. If that is unreadable, `timestamp` is `datetime.min`.
    """

    username: str
    filename: str
    timestamp: datetime
    text: str


@dataclass(frozen=True)
class Inbound:
    """One assignment's uploads in the exchange's directory `path`."""

    path: Path
    lab: Lab

    def work(self, upload: Upload) -> str:
        """Return the digest of an upload's code and written answers."""
        return hash_work(collect(self.path / upload["filename"], self.lab), self.lab)

    def timestamp(self, upload: Upload) -> str | None:
        return timestamp_text(self.path / upload["filename"])

    def check_upload(self, upload: Upload, uploads: Sequence[Upload]) -> Iterator[Hold]:
        """Check that the upload that was chosen from a student's `uploads` is whole and the last."""
        name, source = upload["filename"], self.path / upload["filename"]
        paths = (Path(top, each) for top, dirs, files in os.walk(source) for each in dirs + files)
        if not all(os.access(each, os.R_OK) for each in (source, *paths)):
            yield Hold(f"the upload {name} is not fully readable", "Repair it, and collect again")
        elif (
            text := self.timestamp(upload)
        ) is None:  # `submit` writes it after the student's files
            yield Hold(f"the upload {name} has no {TIMESTAMP}, so it may be incomplete", _CHECK)
        elif text != upload["text"].strip():
            yield Hold(f"the upload {name} has another time in its {TIMESTAMP}", _CHECK)
        for other in uploads:
            if other["timestamp"] == datetime.min and self.work(other) != self.work(upload):
                reason = f"the upload {other['filename']} has no readable time, and was skipped"
                yield Hold(reason, "Rename or remove it, and collect again with --update")

    def check_copy(self, upload: Upload, directory: Path) -> Iterator[Hold]:
        """Check that `directory` has an upload's work, or had it before the instructor edited it."""
        name, receipt = upload["filename"], read_receipt(directory, self.lab)
        stamp, exists = self.timestamp(upload), directory.is_dir()
        if exists and stamp and stamp in (receipt.timestamp, timestamp_text(directory)):
            copied = [each.files for each in receipt.versions[-1:]]
            if self.work(upload) not in (work_digest(directory, self.lab), *copied):
                remedy = (
                    "Check max_file_size, include and ignore, remove the copy, and collect again"
                )
                yield Hold(f"the collected code differs from the upload {name}", remedy)
        elif not exists or self._contents(self.path / name) != self._contents(directory):
            remedy = f"Run `nbgrader collect {self.lab.assignment} --update`"
            yield Hold(f"the upload {name} was not collected", remedy)

    def check_owner(self, upload: Upload) -> Iterator[Hold]:
        """Check that an upload belongs to its student's account."""
        try:
            owner = (self.path / upload["filename"]).owner()
        except (KeyError, OSError):
            owner = None
        if owner != upload["username"] and self._has_other_accounts:
            remedy = f"{_CHECK}. If IDs are not account names, unset ExchangeCollect.check_owner"
            yield Hold(f"the upload {upload['filename']} belongs to another account", remedy)

    def _contents(self, directory: Path) -> tuple[str, dict[str, bytes]]:
        """Return the work's digest and all code, because some tests also run other labs' files."""
        submission = collect(directory, self.lab)
        return hash_work(submission, self.lab), dict(submission.files)

    @cached_property
    def _has_other_accounts(self) -> bool:
        """Whether owners are evidence, which they are not if everyone has a grader's account."""
        staff = os.getuid(), self.path.stat().st_uid
        return any(each.lstat().st_uid not in staff for each in self.path.iterdir())
