"""The record of an assignment's imports into a batch, as in `.submitted.imports/lock.json`.

The record is beside the batch, so that scripts do not mistake it for a student. If the parent
directory is read-only, the record is inside the batch.
"""

from __future__ import annotations

import os
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

import msgspec
from msgspec.structs import replace

from autograder.base.catalog import Lab
from autograder.course.errors import CourseError
from autograder.course.files import private_directory, read_json, write_json
from autograder.course.submissions.findings import Findings, Interval, Moment
from autograder.course.submissions.receipts import read_receipt, write_receipt
from autograder.course.submissions.students import is_real_directory


class Unowned(msgspec.Struct, frozen=True):
    """A file that may be a student's work, but has no assigned owner.

    Attributes:
        candidates: The most likely owners.
        problem: The reason why it cannot be imported, or "" if `whose.csv` asks for its owner.
        since: The time of its download.
    """

    candidates: list[str] = []
    problem: str = ""
    since: Moment | None = None
    digest: str = ""  # only earlier releases used it


class Dated(msgspec.Struct, frozen=True):
    """The time of a download, which copying the course must not change.

    Attributes:
        saved: The modification times of the download's files at its last import.
        place: The digest of the batch's absolute path at that import.
    """

    time: Interval
    saved: Interval
    place: str


class ImportLog(msgspec.Struct):
    """The findings of all imports. The field names are stored as JSON keys.

    Attributes:
        students: The findings by directory name, also for students without a directory.
        unowned: Files by their path in the download.
        downloads: Each download's time, by the digest of its files' names and sizes.
        unfinished: The students whose import began, but has not ended.
        refused: The time of the newest download, if its import failed.
    """

    students: dict[str, Findings] = {}
    unowned: dict[str, Unowned] = {}
    downloads: dict[str, Dated] = {}
    unfinished: list[str] = []
    refused: Moment | None = None
    answers: dict[str, str] = {}  # only earlier releases used it
    answers_file: str = ""  # likewise

    def of(self, student: str) -> Findings:
        """Return a student's findings, which may be empty."""
        return self.students.get(student, Findings())

    def update(self, student: str, **changes: object) -> None:
        """Replace some fields of a student's findings."""
        self.students[student] = replace(self.of(student), **changes)


def log_directory(batch: Path) -> Path:
    """Return the directory for the records of a batch's imports."""
    real = batch.resolve()
    beside, inside = real.parent / f".{real.name}.imports", real / ".imports"
    is_writable = not real.parent.exists() or os.access(real.parent, os.W_OK)
    return beside if beside.exists() or (is_writable and not inside.exists()) else inside


def read_log(batch: Path, lab: Lab) -> ImportLog:
    """Read a log, and the copies in the batch's receipts. Raises `CourseError` if it is damaged."""
    log = read_json(log_directory(batch) / f"{lab.assignment}.json", ImportLog, "import again")
    for student in filter(is_real_directory, batch.glob("[!.]*")):
        with suppress(CourseError):  # an unreadable receipt holds the grade
            if findings := read_receipt(student / lab.assignment, lab).findings:
                log.students[student.name] = findings
    return log


def write_log(batch: Path, lab: Lab, log: ImportLog) -> None:
    """Store a log, and copy each student's findings into the receipt in that student's directory."""
    for student, findings in log.students.items():
        directory = batch / student / lab.assignment
        with suppress(CourseError):
            receipt = read_receipt(directory, lab)
            if receipt.findings != findings and is_real_directory(directory.parent):
                write_receipt(directory, lab, replace(receipt, findings=findings))
    private_directory(log_directory(batch))
    write_json(log_directory(batch) / f"{lab.assignment}.json", log)


@contextmanager
def updating_log(batch: Path, lab: Lab) -> Iterator[ImportLog]:
    """Yield a log, and store it if the block succeeds."""
    log = read_log(batch, lab)
    yield log
    write_log(batch, lab, log)
