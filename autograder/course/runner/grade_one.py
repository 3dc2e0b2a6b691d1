"""Grading of a single submission in a subprocess.

Every call to `grade_submission` or `grade_files` returns exactly one `GradingResult`, even if the
subprocess crashes or exceeds its time limit.
"""

from __future__ import annotations

import enum
import os
import tempfile
import traceback
from collections.abc import Iterable, Mapping
from dataclasses import replace
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.base.verdict import Grade, Provenance, RunStatus, TestVerdict, Verdict
from autograder.base.wording import counted
from autograder.cluster.errors import MachineFault
from autograder.cluster.hosts.machine import (
    REMOVED,
    describe_signal,
    thread_shortage,
    trouble_behind,
)
from autograder.cluster.hosts.quotas import write_problem
from autograder.cluster.runner.machine_trouble import describe_trouble
from autograder.cluster.sandbox import scratch_directory
from autograder.course.files import hash_files, read_with_size_limit
from autograder.course.runner.grader_process import GRADE_FILE, JOURNAL, ExitInfo, run_grader
from autograder.course.runner.infinite_loops import count_dominant_loops, mark_not_run
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission, write
from autograder.course.submissions.students import collect_with_dependencies
from autograder.grading.grade import GradingRequest
from autograder.grading.overlay import files_to_supply
from autograder.grading.provenance import provenance
from autograder.grading.tests import Listing, NotRun
from autograder.grading.validation import find_problems
from labs.node.hosts.confinement import OUTSIDE_SIGNALS

# Reports show this path instead of the temporary solution directory, because it is the directory in
# which students keep their files and reproduce failures.
DISPLAY_DIR = "labs"
_MAX_MESSAGES = 100  # the limit on a result's warnings, and on a grade's problems
_NO_VERDICT_REASON = "grading ended before this test reached a verdict"


# Create the decoders at import time, while there is only one thread: msgspec can crash if
# several threads use a type for the first time concurrently.
decode_grade = msgspec.json.Decoder(Grade).decode
decode_test_verdict = msgspec.json.Decoder(TestVerdict).decode


class GradingStatus(enum.Enum):
    """The way a grading run ended. The values appear in stored results and must not change.

    Attributes:
        GRADED: The subprocess finished and wrote a grade.
        TIMED_OUT: The subprocess was killed at the time limit. Verdicts reached before then count,
            and the remaining tests are undecided.
        INTERNAL_ERROR: The autograder failed, through no fault of the student.
    """

    GRADED = "graded"
    TIMED_OUT = "overtime"
    INTERNAL_ERROR = "fault"


class GradingResult(msgspec.Struct, frozen=True):
    """The outcome of grading one submission. The field names are stored as JSON keys.

    Attributes:
        lab: The name of the lab.
        status: The way the grading run ended.
        grade: A grade with one lab that lists every test in the suite. Points are the suite's own;
            `settings.apply_weights` weights them later.
        findings: Warnings for the student about the submitted files.
        trouble: An error message for the instructor, or "" if nothing went wrong.
        hand_in: The SHA-256 hash of the collected files.
        secret: The fingerprint of the course secret from which the seeds were derived.
    """

    lab: str
    status: GradingStatus
    grade: Grade
    findings: list[str]
    trouble: str
    hand_in: str
    secret: str

    @property
    def undecided(self) -> bool:
        """Whether any test has no verdict, in which case an instructor must review the result."""
        return any(t.verdict is Verdict.UNKNOWN for lab in self.grade.labs for t in lab.tests)

    @property
    def is_disturbed(self) -> bool:
        """Whether the machine's trouble has left a test undecided, so that grading again may decide it."""
        return bool(_machine_trouble(self.grade))

    @property
    def infinite_loop_count(self) -> int:
        """The number of tests that failed on an infinite loop in the student's code.

        This is 0 unless the run timed out with tests undecided and the loops took most of the time.
        """
        tests = [test for lab in self.grade.labs for test in lab.tests]
        return (
            count_dominant_loops(tests)
            if self.status is GradingStatus.TIMED_OUT and self.undecided
            else 0
        )


def grade_submission(
    submission: Path, lab: Lab, config: GradingConfig, pictures: Path | None = None
) -> GradingResult:
    """Collect a student's files for a lab and grade them.

    Neither a bad submission nor an internal error raises an exception. Check the result's `status`
    instead.

    Args:
        submission: The directory that contains the student's submission.
        lab: The lab to grade.
        config: The grading options, such as the time limit and the sandbox level.
        pictures: An empty directory for diagrams of the failures, or None for no diagrams. Read
            them with `autograder.report.figure_files`.
    """
    try:
        collected = collect_with_dependencies(submission, lab)
    except Exception as error:  # our bug must not cost points or stop other submissions
        return internal_error_result(error, Submission({}, []), lab, config)
    return grade_files(collected, lab, config, pictures)


def grade_files(
    submission: Submission, lab: Lab, config: GradingConfig, pictures: Path | None = None
) -> GradingResult:
    """Grade files that have already been collected. Otherwise the same as `grade_submission`."""
    try:
        with scratch_directory(os.path.realpath(tempfile.gettempdir())) as work_dir:
            work_dir.chmod(0o711)  # at one sandbox level, nodes run as another user
            root = work_dir / "root"
            root.mkdir(0o755)
            files = submission.files | files_to_supply(lab)
            write(replace(submission, files=files), root)
            try:
                exit_info = run_grader(work_dir, build_request(root, lab, config, pictures), config)
            finally:
                _require_files(root, files)
            _rewrite_diagram_paths(pictures, root)
            return _read_result(work_dir, exit_info, submission, lab, config)
    except Exception as error:
        return internal_error_result(error, submission, lab, config)


def _require_files(root: Path, files: Iterable[str]) -> None:
    """Raise an exception if the tests may have failed because our copy of a file was lost."""
    try:
        for file in files:
            (root / file).read_bytes()
    except FileNotFoundError:
        raise MachineFault(REMOVED) from None


def internal_error_result(
    error: Exception, submission: Submission, lab: Lab, config: GradingConfig
) -> GradingResult:
    """Build the result for an exception raised outside the subprocess: every test is undecided."""
    message = "".join(traceback.format_exception(error, limit=-3))
    grade = build_partial_grade(lab, {}, trouble_behind(error))
    return _build_result(GradingStatus.INTERNAL_ERROR, grade, message, submission, lab, config)


def build_request(
    root: Path, lab: Lab, config: GradingConfig, diagram_dir: Path | None
) -> GradingRequest:
    """Build the request with which the subprocess grades the solution directory `root`."""
    return GradingRequest(
        root,
        [lab],
        seeds=config.seeds,
        jobs=config.jobs,
        figures=None if diagram_dir is None else diagram_dir.absolute(),
        sandbox=config.sandbox,
        display_name=DISPLAY_DIR,
        minimize=int(config.minimize),
    )


def _rewrite_diagram_paths(diagram_dir: Path | None, root: Path) -> None:
    """Replace the temporary path in each diagram with the path that the student knows.

    This also keeps the diagrams identical when the same submission is graded again.
    """
    from autograder.report.viewer.pages import replace_text  # slow to import

    for path in [] if diagram_dir is None else diagram_dir.iterdir():
        text = replace_text(path.read_text("utf-8", "replace"), str(root), DISPLAY_DIR)
        path.write_text(text, "utf-8")


def _with_display_dir(data: bytes, root: Path) -> bytes:
    # The request's display name is not enough, because nodes print their own paths, as in `__file__`.
    return data.replace(bytes(root), DISPLAY_DIR.encode())


def _read_result(
    work_dir: Path, exit_info: ExitInfo, submission: Submission, lab: Lab, config: GradingConfig
) -> GradingResult:
    """Build a result from the files that the subprocess wrote.

    If the subprocess timed out or left no valid grade, recover the verdicts from its journal.
    """
    root = work_dir / "root"
    if exit_info.code is None:
        decided = _read_journal(work_dir / JOURNAL)
        grade = build_partial_grade(lab, decided)
        if all(test.name in decided for test in grade.labs[0].tests):  # only optional ones remained
            inputs = provenance(root, [lab], {config.sandbox})
            inputs = msgspec.structs.replace(inputs, secret=config.fingerprint())
            grade = Grade(DISPLAY_DIR, grade.labs, find_problems(root, lab), inputs)
            note = "The time limit stopped the optional tests, so some of them may not be listed."
            submission = replace(submission, warnings=[note, *submission.warnings])
            return _build_result(GradingStatus.GRADED, grade, "", submission, lab, config)
        message = f"Grading took longer than {config.time_limit:g} s and was stopped."
        if loops := count_dominant_loops(grade.labs[0].tests):
            message += f" Infinite loops in {counted(loops, 'test')} used most of the time."
            grade = msgspec.structs.replace(grade, labs=[mark_not_run(grade.labs[0], loops)])
        return _build_result(GradingStatus.TIMED_OUT, grade, message, submission, lab, config)
    try:
        grade = decode_grade(_with_display_dir(read_with_size_limit(work_dir / GRADE_FILE), root))
    except (OSError, ValueError) as error:
        message = (
            f"The grader exited with code {exit_info.code} and no verdict ({error}).\n"
            f"{exit_info.stderr}"
        )
        if -exit_info.code in OUTSIDE_SIGNALS:
            cause = f"the process that ran the tests got {describe_signal(-exit_info.code)}"
        else:
            cause = trouble_behind(error) or write_problem(str(work_dir)) or thread_shortage()
        grade = build_partial_grade(lab, _read_journal(work_dir / JOURNAL), cause)
        return _build_result(GradingStatus.INTERNAL_ERROR, grade, message, submission, lab, config)
    return _build_result(
        GradingStatus.GRADED, _normalize_grade(lab, grade), "", submission, lab, config
    )


def _build_result(
    status: GradingStatus,
    grade: Grade,
    error_message: str,
    submission: Submission,
    lab: Lab,
    config: GradingConfig,
) -> GradingResult:
    """Build a result, truncating the warnings and the error message to bound its size."""
    if trouble := _machine_trouble(grade):  # tables and holds quote the first line
        error_message = f"{trouble[0].upper()}{trouble[1:]}.\n{error_message}".rstrip()
    return GradingResult(
        lab.name,
        status,
        grade,
        [line(warning, MAX_SENTENCE) for warning in submission.warnings[:_MAX_MESSAGES]],
        block(error_message, MAX_EVIDENCE),
        hash_files(submission.files),
        config.fingerprint(),
    )


def _machine_trouble(grade: Grade) -> str:
    """Return the message of the first test that counts and was disturbed, or ""."""
    tests = (test for lab in grade.labs for test in lab.tests)
    return next((test.evidence for test in tests if test.run_status is RunStatus.DISTURBED), "")


def _normalize_grade(lab: Lab, grade: Grade) -> Grade:
    """Return the grade with each test listed once, in suite order, and long strings truncated."""
    decided = {
        test.name: test
        for graded_lab in grade.labs
        if graded_lab.lab == lab.name
        for test in graded_lab.reported
    }
    full_grade = build_partial_grade(lab, decided)
    problems = [line(problem, MAX_SENTENCE) for problem in grade.problems[:_MAX_MESSAGES]]
    return Grade(DISPLAY_DIR, full_grade.labs, problems, grade.provenance)


def build_partial_grade(lab: Lab, decided: Mapping[str, TestVerdict], trouble: str = "") -> Grade:
    """Build a grade from the verdicts reached so far. All other tests are undecided.

    `trouble` is the machine's trouble that has kept them from running, if there was any.
    """
    why = NotRun(RunStatus.DISTURBED, describe_trouble(trouble)) if trouble else _NO_VERDICT_REASON
    truncated = {name: _truncate_evidence(test) for name, test in decided.items()}
    graded_lab = Listing.of(lab).verdict(truncated, lambda name: why)
    return Grade(DISPLAY_DIR, [graded_lab], [], Provenance("", "", "", {}))


def _truncate_evidence(test: TestVerdict) -> TestVerdict:
    """Shorten a verdict's texts so that the results of a whole class stay small."""
    evidence, state, code = (block(e, MAX_EVIDENCE) for e in (test.evidence, test.state, test.code))
    return msgspec.structs.replace(test, evidence=evidence, state=state, code=code)


def _read_journal(file: Path) -> dict[str, TestVerdict]:
    """Return the journal's verdicts by test name, or an empty dict if it is unreadable or invalid."""
    try:
        # Drop everything after the last newline: the subprocess may have been killed mid-write.
        lines = read_with_size_limit(file).split(b"\n")[:-1]
        verdicts = [decode_test_verdict(record) for record in lines]
    except (OSError, ValueError):
        return {}
    return {test.name: test for test in verdicts}
