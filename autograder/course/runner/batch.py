"""Parallel grading of a class. A failure in one submission does not affect the others."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Protocol

import msgspec

from autograder.base.catalog import DEFAULT_CAP, Lab
from autograder.base.verdict import Verdict
from autograder.cluster.runner.secret import NO_SECRET
from autograder.course.runner.cached_jobs import run_all, run_or_reuse
from autograder.course.runner.grade_one import GradingResult, grade_files, internal_error_result
from autograder.course.runner.result_store import Record, ResultStore, cache_key, run_settings
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission
from autograder.course.submissions.students import Student, collect_submission
from autograder.course.submissions.unreadable import describe_unreadable
from autograder.grading.tests import list_tests
from autograder.report.figure_files import prune_figures

# receives a finished student, and whether the result was cached
Progress = Callable[[Student, bool], None]


class Grader(Protocol):
    """A function that grades collected files, either locally or on another machine."""

    def __call__(
        self, submission: Submission, lab: Lab, config: GradingConfig, pictures: Path | None = None
    ) -> GradingResult:
        """See `grade_files`."""


def grade_all(
    students: Sequence[Student],
    lab: Lab,
    config: GradingConfig,
    store: ResultStore,
    jobs: int,
    retry_undecided: bool,
    progress: Progress,
    grade: Grader | None = None,
    force: bool = False,
) -> None:
    """Grade up to `jobs` submissions at a time, and store a record for every student.

    One thread waits for each submission. By default the work happens in a subprocess that exits
    with this process; `grade` can run it elsewhere. `grade_cached` explains `retry_undecided` and `force`.
    """
    run_all(
        lambda student: _grade_student(
            student, lab, config, store, retry_undecided, grade or grade_files, force
        ),
        students,
        jobs,
        lambda student, future: progress(student, future.result()),
    )


def _grade_student(
    student: Student,
    lab: Lab,
    config: GradingConfig,
    store: ResultStore,
    retry_undecided: bool,
    grade: Grader,
    force: bool = False,
) -> bool:
    """Grade a student unless the stored result is up to date. Return whether it was reused."""
    try:
        submission = collect_submission(student.folder, lab)
    except Exception as error:  # our bug must not cost points or stop other submissions
        failure = internal_error_result(error, Submission({}, []), lab, config)
        store.write(student, Record(student.shown, "", config.sandbox, failure))
        return False
    note = "" if submission.files else describe_unreadable(student.folder, lab)
    annotated = replace(submission, warnings=[*submission.warnings, note]) if note else submission

    def run(diagram_dir: Path) -> GradingResult:
        result = grade(submission, lab, config, diagram_dir)
        prune_figures(diagram_dir, result.grade.labs[0])
        return _with_note(result, note)

    return grade_cached(
        student, annotated, lab, config, store, run, retry_undecided=retry_undecided, force=force
    )[1]


def grade_cached(
    student: Student,
    submission: Submission,
    lab: Lab,
    config: GradingConfig,
    store: ResultStore,
    run: Callable[[Path], GradingResult],
    *,
    retry_undecided: bool = False,
    force: bool = False,
) -> tuple[Record, bool]:
    """Return a submission's record, and whether it was reused. `run` takes the diagrams' directory.

    A record of the same inputs is reused, unless `force` is set, the machine's trouble has left a test
    undecided, or `retry_undecided` is set and any test is undecided. A new secret alone reruns nothing,
    because other seeds could change a grade by luck. The exception is a verdict from the public seeds,
    which a student can predict.
    """

    def is_current(stored: Record) -> bool:
        secret = "" if stored.result.secret == NO_SECRET else stored.result.secret
        is_open = stored.result.undecided if retry_undecided else stored.result.is_disturbed
        must_regrade = force or is_open or _lacks_hardening_verdicts(stored.result, lab)
        return not must_regrade and stored.key == cache_key(submission, lab, config, secret)

    def grade() -> Record:
        key, settings = cache_key(submission, lab, config), run_settings(lab, config)
        with store.replacing_diagrams(student) as diagram_dir:  # so a record implies its diagrams
            result = run(diagram_dir)
        return Record(
            student.shown, key, config.sandbox, result, settings=settings, default_cap=DEFAULT_CAP
        )

    return run_or_reuse(store, student, is_current, grade)


def _lacks_hardening_verdicts(result: GradingResult, lab: Lab) -> bool:
    """Return whether a hardening test has gained or lost its points, and has no verdict to reuse.

    For example, the time limit can stop the tests without points, which run last.
    """
    [stored] = result.grade.labs
    counted = {test.name for test in stored.tests if test.hardening}
    tests = list_tests(lab) if lab.weights else []
    changed = counted ^ {test.name for test in tests if test.is_hardening}
    return not changed <= {t.name for t in stored.reported if t.verdict is not Verdict.UNKNOWN}


def _with_note(result: GradingResult, note: str) -> GradingResult:
    """Return the result with a note for the instructor, unless it already has an error message."""
    return result if result.trouble else msgspec.structs.replace(result, trouble=note)
