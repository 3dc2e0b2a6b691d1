"""The points of stored verdicts under the current weights, and the inputs that produced them."""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path
from urllib.parse import unquote

import msgspec

from autograder.base.catalog import NO_CAP, Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.base.verdict import TestVerdict
from autograder.course.errors import CourseError
from autograder.course.files import EMPTY_SUBMISSION_HASH, read_optional
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.grades.table_rows import TestScore, build_row
from autograder.course.runner.cached_jobs import hash_inputs
from autograder.course.runner.grade_one import build_partial_grade
from autograder.course.runner.result_store import ResultStore, RunSettings
from autograder.course.settings.course_toml import CourseSettings, apply_weights
from autograder.grading.provenance import suite_version

JSON_FILE = "class.json"
_SUBJECTS = {
    "files": "The submission has",
    "suite": "The autograder has",
    "secret": "The secret has",
    "settings": "The seeds, your own tests or the optional tests to run have",
    "weights": "The tests that count, or their weights, have",
    "manual": "The effect of the manual points has",
}


class Origin(msgspec.Struct, frozen=True):
    """The inputs of a student's points, mostly as digests. None means that one was not recorded."""

    files: str | None = None
    suite: str | None = None
    secret: str | None = None
    settings: RunSettings | None = None
    weights: str | None = None
    manual: float | None = None
    test_points: float | None = None  # in nbgrader, with the manual scores of the tests' cells
    default_cap: float = NO_CAP  # see `Record`

    def changes(self, old: Origin) -> list[str]:
        """Return a sentence for each input that is known to differ from `old`."""
        return [
            f"{subject} changed."
            for name, subject in _SUBJECTS.items()
            if getattr(old, name) not in (None, getattr(self, name))
        ]


class Points(msgspec.Struct, frozen=True):
    """The points of one student's tests. `JSON_FILE` lacks `settings` and `default_cap`.

    Only that file has `final_points`, `explanation` and `pending`, which are the grade as reported.
    """

    student: str
    points: int
    max_points: int
    undecided_points: int = 0
    trouble: str = ""
    hand_in: str = ""
    suite: str = ""
    secret: str = ""
    tests: list[TestScore] = []
    final_points: float | None = None
    explanation: list[str] = []
    pending: list[str] = []
    settings: RunSettings | None = None
    broken_guarantees: list[str] | None = None
    default_cap: float | None = None

    @property
    def weights(self) -> str | None:
        """The digest of the tests that count, with their weights."""
        return _hash_weights(self.tests) if self.tests else None

    @property
    def has_files(self) -> bool:
        """Whether the verdict is known to be for some code."""
        return self.hand_in not in ("", EMPTY_SUBMISSION_HASH)


def _hash_weights(tests: Iterable[TestScore | TestVerdict]) -> str:
    return hash_inputs([(test.name, test.max_points) for test in tests])


class _Table(msgspec.Struct):
    students: list[Points]
    lab: str = ""


def read_rows(directory: Path) -> dict[str, Points]:
    """Read an assignment's `JSON_FILE`, or raise `CourseError` if it is missing or unusable."""
    file = directory / JSON_FILE
    if (table := read_optional(file, _Table, "run grade-class again to rebuild it")) is None:
        raise CourseError(f"There is no {file}: grade the class first.")
    if table.lab not in ("", directory.name):
        raise CourseError(
            f"{file} has the results of {line(table.lab, MAX_SENTENCE)}, not {directory.name}."
        )
    rows = {row.student: row for row in table.students}
    if len(rows) < len(table.students):
        raise CourseError(f"{file} lists a student twice: give their directories different names.")
    return rows


def read_points(
    directory: Path, lab: Lab, settings: CourseSettings, migrate: bool
) -> dict[str, Points | None]:
    """Weigh the verdicts in an assignment's results. None stands for an unusable record.

    With `migrate`, a verdict from an earlier suite gets the current suite's list of tests.
    """
    if not (directory / "students").is_dir():
        return _read_table_only(directory, lab, settings)
    store, migration = ResultStore(directory), GradeMigration(lab)
    update = migration.update_to_current_suite if migrate else migration.as_graded
    found: dict[str, Points | None] = {}
    for owner in sorted(store.others([])):
        if (record := store.read(owner)) is None:
            found[line(unquote(owner.file_name), MAX_SENTENCE)] = None
            continue
        row = build_row(record, apply_weights(settings, update(record.result.grade)))
        points = msgspec.convert(row, Points, from_attributes=True)
        found[row.student] = msgspec.structs.replace(
            points, settings=record.settings, default_cap=record.default_cap
        )
    return found


def _read_table_only(
    directory: Path, lab: Lab, settings: CourseSettings
) -> dict[str, Points | None]:
    """Read `JSON_FILE`'s copy of the verdicts. It is already weighted, so other weights void it."""
    rows = read_rows(directory) if (directory / JSON_FILE).exists() else {}
    [current] = apply_weights(settings, build_partial_grade(lab, {})).labs
    weights, own = _hash_weights(current.tests), settings.of(lab.name)
    counted = {test.name for test in current.tests if not test.hardening}

    def is_usable(row: Points) -> bool:
        if row.weights in (None, weights):
            return True
        if row.suite == suite_version():
            return False
        # Another suite may have divided the points differently. That changes the total of a milestone,
        # and of a lab with a weight for a test that was since moved or removed.
        has_former_tests = any(test.name not in counted for test in row.tests)
        if row.max_points != current.max_points and not (lab.milestone or has_former_tests):
            return False
        return all(
            test.name not in own.left_out
            and own.weights.get(test.name, test.max_points) == test.max_points
            for test in row.tests
        )

    return {name: row if is_usable(row) else None for name, row in rows.items()}
