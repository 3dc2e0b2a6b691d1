"""On-disk storage of a class's results, with one atomically written record per student."""

from __future__ import annotations

import platform
import shutil
import tempfile
from collections.abc import Container, Iterable, Iterator
from contextlib import AbstractContextManager, contextmanager
from pathlib import Path
from typing import NamedTuple, Protocol

import msgspec

from autograder.base.atomic_files import TEMP_PREFIX
from autograder.base.catalog import NO_CAP, Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.errors import CourseError
from autograder.course.files import (
    hash_files,
    is_shared,
    locked_directory,
    read_cached,
    reading,
    share,
    write_json,
)
from autograder.course.runner.cached_jobs import hash_inputs
from autograder.course.runner.grade_one import GradingResult
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.grading import instructor_tests
from autograder.grading.provenance import suite_version
from autograder.grading.tests import list_tests
from autograder.suites.seeds import SEEDS

FORMAT = 1  # the version of the record format; a record without `format` has this version


class RunSettings(msgspec.Struct, frozen=True):
    """The settings that can change a verdict.

    Attributes:
        seeds: The number of runs per test, or None if it equals the default.
        own_tests: The digests of the instructor's visible and hidden tests, and of an own lab.
        optional: For each optional test that has a weight and runs, whether it counts. Hardening tests
            are not listed, because they run in any case.
    """

    seeds: int | None
    own_tests: list[str]
    optional: dict[str, bool] = {}

    def without(self, tests: Container[str]) -> RunSettings:
        """Return the settings as they would be if some optional tests had no weights."""
        optional = {name: counts for name, counts in self.optional.items() if name not in tests}
        return msgspec.structs.replace(self, optional=optional)


class Record(msgspec.Struct, frozen=True):
    """A student's stored result, with the cache key of its inputs.

    See docs/releasing.md before changing this format, because existing records must stay readable.

    Attributes:
        default_cap: The default safety cap of the release that graded. It applies if the course sets
            none, so that an upgrade alone changes no grade.
    """

    student: str
    key: str
    sandbox: str
    result: GradingResult
    format: int = FORMAT
    settings: RunSettings | None = None  # earlier releases stored only the key
    default_cap: float = NO_CAP


class _FormatHeader(msgspec.Struct):
    """The only field that every version of a record has."""

    format: int = FORMAT


# Create the decoders at import time, while there is only one thread: msgspec can crash if
# several threads use a type for the first time concurrently.
decode_record = msgspec.json.Decoder(Record).decode
decode_format = msgspec.json.Decoder(_FormatHeader).decode


class RecordOwner(Protocol):
    """A student for whom results can be stored."""

    @property
    def file_name(self) -> str:
        """The stem of the student's result files."""


class StoredStudent(NamedTuple):
    """A student who has a stored record but no submission in the current run."""

    file_name: str


class ResultStore:
    """The directory that holds one lab's results."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self._students = folder / "students"
        self._students.mkdir(parents=True, exist_ok=True)

    def file(self, student: RecordOwner) -> Path:
        """Return the path of a student's record."""
        return self._students / f"{student.file_name}.json"

    def page(self, student: RecordOwner) -> Path:
        """Return the path of a student's HTML report."""
        return self._students / f"{student.file_name}.html"

    def pictures(self, student: RecordOwner) -> Path:
        """Return the directory for the diagrams of a student's failures."""
        return self._students / f"{student.file_name}.pictures"

    @contextmanager
    def replacing_diagrams(self, student: RecordOwner) -> Iterator[Path]:
        """Yield a new directory whose contents replace the student's diagrams if the block succeeds.

        An empty directory is not kept.
        """
        staging = Path(tempfile.mkdtemp(prefix=TEMP_PREFIX, dir=self._students))
        try:
            if is_shared(self._students):
                share(staging)
            yield staging
            shutil.rmtree(self.pictures(student), ignore_errors=True)
            staging.rename(self.pictures(student)) if any(staging.iterdir()) else staging.rmdir()
        except BaseException:
            shutil.rmtree(staging)
            raise

    def read(self, student: RecordOwner) -> Record | None:
        """Return a student's record, or None if it is missing or damaged.

        Raises:
            CourseError: If permission is denied or a later version wrote the record, because
                regrading would overwrite it.
        """

        def decode(data: bytes) -> Record:
            format = decode_format(data).format
            if format > FORMAT:
                raise CourseError(
                    f"{self.file(student)} has format {format}, and this version reads up to {FORMAT}: "
                    "use the later version of the autograder that wrote it."
                )
            return decode_record(data)

        return read_cached(self.file(student), decode)

    def others(self, students: Iterable[RecordOwner]) -> list[StoredStudent]:
        """Return the students who have a record but are not in `students`."""
        known = {student.file_name for student in students}
        with reading(self._students, "grade again"):  # `glob` would hide a permission error
            files = [file for file in self._students.iterdir() if file.suffix == ".json"]
        return [StoredStudent(file.stem) for file in files if file.stem not in known]

    def write(self, student: RecordOwner, record: Record) -> None:
        """Store a record atomically: a crash leaves either this record or the previous one."""
        write_json(self.file(student), record)

    def locked(self) -> AbstractContextManager[None]:
        """Lock the directory against other grading runs, or raise `CourseError` if it is locked."""
        return locked_directory(self.folder, "grade-class")


def run_settings(lab: Lab, config: GradingConfig) -> RunSettings:
    """Return the settings with which a submission would be graded now."""
    own = lab.visible_tests, lab.hidden_tests, *filter(None, [lab.directory])
    tests = list_tests(lab, optional=True) if lab.weights else []
    weighted = [test for test in tests if test.name in dict(lab.weights)]
    optional = {test.name: test.counts for test in weighted if not test.is_hardening}
    digests = [each and instructor_tests.digest(Path(each)) for each in own]
    return RunSettings(None if config.seeds == SEEDS else config.seeds, digests, optional)


def cache_key(submission: Submission, lab: Lab, config: GradingConfig, secret: str = "") -> str:
    """Hash all inputs that determine a result. `secret` replaces the current secret's fingerprint."""
    inputs: list[object] = [
        lab.name,
        hash_files(submission.files),
        [line(warning, MAX_SENTENCE) for warning in submission.warnings],
        suite_version(),
        platform.python_version(),
        config.sandbox,
        run_settings(lab, config),
        config.minimize,
        secret or config.fingerprint(),
        lab.selected,
    ]
    return hash_inputs(inputs)
