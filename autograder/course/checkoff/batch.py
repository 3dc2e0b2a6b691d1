"""Generation of the sheets of one submission or of a whole class."""

from __future__ import annotations

import os
import tempfile
from collections.abc import Callable, Sequence

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.cluster import seeds
from autograder.cluster.runner.secret import course_secret
from autograder.cluster.sandbox import scratch_directory
from autograder.course.checkoff import worker
from autograder.course.checkoff.sheet import Sheet, fill_from_bank
from autograder.course.checkoff.store import Record, SheetStore
from autograder.course.checkoff.topics import question_inputs
from autograder.course.checkoff.worker import ROOT, SHEET_FILE, Request
from autograder.course.files import hash_files, read_with_size_limit
from autograder.course.runner.cached_jobs import hash_inputs, run_all, run_or_reuse
from autograder.course.runner.grader_process import REQUEST_FILE, run_module
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.submission_files import Submission, write
from autograder.course.submissions.students import Student, collect_submission

# Create these while there is only one thread; see `grade_one.py`.
_decode_sheet = msgspec.json.Decoder(Sheet).decode


def make_sheet(submission: Submission, request: Request, config: GradingConfig) -> Sheet:
    """Return a submission's sheet. If no question can be generated, all are from the bank."""
    bank = fill_from_bank([], request.order())
    if not submission.files:
        return Sheet(bank, "The submission has none of the lab's files.")
    with scratch_directory(os.path.realpath(tempfile.gettempdir())) as work_dir:
        work_dir.chmod(0o711)  # at one sandbox level, nodes run as another user
        (work_dir / ROOT).mkdir(0o755)
        write(submission, work_dir / ROOT)
        (work_dir / REQUEST_FILE).write_bytes(msgspec.json.encode(request))
        exit_info = run_module(worker.__name__, work_dir, config)
        if exit_info.code is None:
            return Sheet(bank, f"The search took over {config.time_limit:g} s.", failed=True)
        try:
            return _decode_sheet(read_with_size_limit(work_dir / SHEET_FILE))
        except (OSError, ValueError):
            cause = exit_info.stderr.rpartition("\n")[2] or f"exit code {exit_info.code}"
            return Sheet(bank, f"Internal error: {cause}", failed=True)


def make_sheets(
    students: Sequence[Student],
    lab: Lab,
    template: Request,
    config: GradingConfig,
    store: SheetStore,
    jobs: int,
    progress: Callable[[Record, bool], None],
) -> None:
    """Store a sheet for each student, generating up to `jobs` at a time.

    Args:
        students: The students.
        lab: The lab or milestone.
        template: The request, whose seed is replaced by each student's.
        config: The grading options, which include the secret.
        store: The output directory. An up-to-date sheet in it is kept, unless its search failed.
        jobs: The number of worker processes.
        progress: A function that receives each record, and whether it was already stored.
    """
    secret = course_secret(config.environment())
    template.order()  # import and decode the topics before there are threads

    def prepare(student: Student) -> tuple[Record, bool]:
        seed = seeds.derive(secret, "checkoff", lab.assignment, student.shown)
        request = msgspec.structs.replace(template, seed=seed)
        try:
            submission = collect_submission(student.folder, lab)
            key = _cache_key(submission, request)
            return run_or_reuse(
                store,
                student,
                lambda stored: stored.key == key and not stored.sheet.failed,
                lambda: Record(student.shown, key, make_sheet(submission, request, config)),
            )
        except Exception as error:  # one submission must not stop the class
            sheet = Sheet(
                fill_from_bank([], request.order()), f"Internal error: {error!a}", failed=True
            )
        store.write(student, record := Record(student.shown, "", sheet))
        return record, False

    run_all(prepare, students, jobs, lambda _, future: progress(*future.result()))


def _cache_key(submission: Submission, request: Request) -> str:
    """Hash the inputs of a sheet, but not the autograder, because sheets may have been printed."""
    topics = question_inputs(LABS[request.lab])
    return hash_inputs([hash_files(submission.files), request.seed, request.skipped, topics])
