"""`nbgrader autograde`, adapted to run the lab's suite and never start a kernel for a lab.

The suites of all submissions run first, in parallel. nbgrader's own loop then finds the stored
results and writes the gradebook.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from concurrent.futures import Future
from contextlib import suppress
from dataclasses import replace
from fnmatch import fnmatchcase
from glob import glob
from logging import Logger
from pathlib import Path
from typing import Any

from nbconvert.preprocessors import ClearMetadataPreprocessor, ExecutePreprocessor
from nbgrader.api import Gradebook, MissingEntry
from nbgrader.converters import Autograde
from nbgrader.preprocessors import AssignLatePenalties, OverwriteKernelspec
from nbgrader.utils import find_all_files

from autograder.base.wording import counted
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.course.errors import CourseError
from autograder.course.files import share
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import load_policy
from autograder.course.nbgrader.assignments import (
    CHECK_PREFIX,
    Labs,
    course_settings,
    has_own_late_policy,
    require_one_policy,
    source_notebooks,
)
from autograder.course.nbgrader.converter import LabConverter, is_kind, without
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.nbgrader.generate_assignment import RegisterAssignment, load_source_notebooks
from autograder.course.nbgrader.jobs import (
    RESULTS_DIR,
    GradingContext,
    Job,
    Stamp,
    create_job,
    grade_or_reuse,
    read_saved_points,
    save_points,
)
from autograder.course.nbgrader.paths import (
    LiteralNameConverter,
    step_directory,
    student_of,
    temporary_step,
)
from autograder.course.nbgrader.points import (
    missing_cells,
    register_instructor_cell,
    update_points,
)
from autograder.course.nbgrader.policy import (
    apply_policy,
    record_grades,
    remove_policy,
)
from autograder.course.nbgrader.preprocessors import (
    JOB,
    FlagUndecided,
    RestoreManualGrades,
    RunSuite,
    SaveManualGrades,
    disable_kernel,
)
from autograder.course.nbgrader.source_files import files_for_students
from autograder.course.nbgrader.staging import create_staging_directory, stage_student_work
from autograder.course.runner.cached_jobs import hash_inputs, run_all
from autograder.course.runner.result_store import ResultStore
from autograder.course.settings.default_secret import DEFAULT_SECRET, with_secret
from autograder.course.settings.grading_config import GradingConfig
from autograder.course.stubs.guidance import Guidance

_STAGING_PREFIX = ".autograding-"  # of a temporary directory in the course directory
_LATE_MESSAGES = "seconds late", "Late submission penalty"  # nbgrader's, which ignore course.toml
_NO_SANDBOX_MESSAGE = (
    "{name} is not a lab, so its notebooks would run in a kernel, without a sandbox. If that is "
    "acceptable on this machine, set `unconfined = true` in course.toml. Labs remain sandboxed."
)


class SuiteAutograde(LabConverter, LiteralNameConverter, Autograde):  # type: ignore[misc]  # nbgrader has no types
    """A converter that grades submissions with their lab's suite.

    Every submission directory is graded, whatever it contains. nbgrader only sees a staged copy
    (see `staging.py`), which has just the instructor's notebooks until that student's turn comes.
    """

    standard, input_step = Autograde, "submitted"
    sanitize_preprocessors: list[Any]
    autograde_preprocessors: list[Any]
    force: bool
    _staging_name = _chosen = ""
    _already_graded: frozenset[str] = frozenset()  # students whose suite this command has run

    @property
    def _input_directory(self) -> str:
        step: str = self._staging_name if self._sanitizing else self.coursedir.autograded_directory
        return step

    def start_lab(self) -> None:
        """Grade the submissions that `coursedir` selects.

        Raises:
            NbGraderException: If the setup is invalid, or if a submission could not be processed.
                In that case, all other submissions are graded first.
        """
        self.settings.require_points(self.lab)
        self.adapt_preprocessors()
        self.reject_kernels()
        self.require_source()
        kept = [file.partition("/")[2] for file in self.lab.files]
        source = step_directory(self.coursedir, "source", ".", self.lab.name)
        # nbgrader copies the source's other files to the graded work, and from there to the feedback.
        files = {Path(file).relative_to(source).as_posix() for file in find_all_files(str(source))}
        withheld = files - files_for_students(source, self.lab)
        self.exclude_overwriting = {self.lab.name: [*kept, *withheld]}
        has_policy = self.check_policy()
        record_grades(self, self.coursedir, self.lab.assignment)
        config, self._student_pattern = self.resolve_config(), self.coursedir.student_id
        with temporary_step(self.coursedir, _STAGING_PREFIX) as self._staging_name:
            self.register_assignment()
            sync_due_date(self.coursedir, self.lab.assignment)
            self.grading = self.create_context(config)
            self.require_cells()
            self.read_deadlines()
            outdated = self.sync_points()
            RunSuite.needs_review = {}
            students = self.stage_submissions(outdated)
            if not students:  # nbgrader's message would name the staging directory
                pattern = self.path(self.coursedir.submitted_directory, self._student_pattern)
                raise CourseError(f"There is no submission in {pattern}.")
            self._already_graded = _grade_in_parallel(self.jobs(students), self.log)
            try:
                remove_policy(self.coursedir, self.lab.assignment)
                self.coursedir.student_id = "*" if outdated else self._student_pattern
                with self.hiding_messages(*_LATE_MESSAGES if has_policy else ()):
                    super().start_lab()
            finally:
                self.coursedir.student_id = self._student_pattern
                self.log_totals(apply_policy(self, self.coursedir, self.lab.assignment))
                self.log_review_list()
            save_points(self.grading.store, self.grading.points)

    def course_guidance(self) -> Guidance | None:
        """Keep all help in the graded notebook, so that the feedback can follow any later setting."""
        return None

    def check_policy(self) -> bool:
        """Return whether course.toml replaces nbgrader's late penalties. Raise if both have one."""
        require_one_policy(self, self.settings, self.lab.assignment)
        policy = load_policy(
            self.settings, self.lab.assignment, Path(self.coursedir.root, "results")
        )
        return bool(policy and policy.rules.depends_on_student)

    def log_totals(self, ledger: Ledger) -> None:
        held = sum(bool(grade.pending) for grade in ledger.statements.values())
        final = counted(len(ledger.statements) - held, "final grade")
        self.log.info(
            "%s: %s, %d held. `export` adds the rest of the class list.",
            self.lab.assignment,
            final,
            held,
        )

    def log_review_list(self) -> None:
        """List the submissions that need review, at the end of the log where they will be noticed."""
        if reasons := RunSuite.needs_review:
            self.log.warning("Review these %d submissions before you release grades:", len(reasons))
            for student, reason in reasons.items():
                self.log.warning("%s: %s", student, reason)

    def start_homework(self) -> None:
        """Grade an assignment without a suite in a kernel. In a clone, course.toml must allow that."""
        course = self.coursedir
        if Labs(parent=self).require_unconfined:
            self.settings = course_settings(course)
            if not source_notebooks(course, course.assignment_id):
                self.find_lab()  # the name is misspelled, so this lists the labs
            if not self.settings.unconfined:
                raise self.failure(_NO_SANDBOX_MESSAGE.format(name=course.assignment_id))
        super().start_homework()

    def create_context(self, config: GradingConfig) -> GradingContext:
        """Load the notebooks, settings and result store that all submissions share."""
        folder = step_directory(self.coursedir, "source", ".", self.lab.name)
        with Gradebook(self.coursedir.db_url, self.coursedir.course_id) as gradebook:
            sources = load_source_notebooks(folder, self.lab, gradebook, self)
        graded = Path(self.coursedir.root, self.coursedir.autograded_directory)
        store = ResultStore(graded / RESULTS_DIR / self.lab.assignment)
        return GradingContext(self.lab, sources, self.settings, config, store)

    def resolve_config(self) -> GradingConfig:
        """Return the grading configuration, with a secret and this machine's sandbox level."""
        course = Path(self.coursedir.root)
        config = with_secret(self.settings.grading_config(self.lab), course, self.log.info)
        if self.coursedir.groupshared and config.secret_file == course / DEFAULT_SECRET:
            share(config.secret_file)
        return replace(config.resolved(), jobs=default_jobs())

    def adapt_preprocessors(self) -> None:
        """Keep the course's preprocessors, but run the suite in place of the notebook."""
        first, last = (RunSuite, SaveManualGrades), (FlagUndecided, RestoreManualGrades)
        dropped = [SaveManualGrades, *last, ClearMetadataPreprocessor]  # which removes the stamp
        if not Labs(parent=self).use_nbgrader_late_policy:
            dropped.append(AssignLatePenalties)
        steps = without(self.autograde_preprocessors, *dropped)
        runs = [is_kind(each, (ExecutePreprocessor, RunSuite)) for each in steps]
        if not any(runs):
            raise CourseError(
                "Autograde.autograde_preprocessors has no Execute for the lab's suite to replace, so "
                "another of them may run students' code. Use a subclass of Execute for that step."
            )
        place = runs.index(True)
        self.autograde_preprocessors = [*steps[:place], *first, *steps[place + 1 :], *last]
        # The gradebook names a kernel that does not exist; see `disable_kernel`.
        self.sanitize_preprocessors = without(self.sanitize_preprocessors, OverwriteKernelspec)

    def reject_kernels(self) -> None:
        """Raise if the configuration includes a preprocessor that executes notebooks."""
        for preprocessor in self.sanitize_preprocessors + self.autograde_preprocessors:
            if is_kind(preprocessor, ExecutePreprocessor):
                name = getattr(preprocessor, "__name__", preprocessor)
                raise self.failure(f"{name} would run students' code in a kernel: remove it.")

    def register_assignment(self) -> None:
        """Add the lab's notebook to the gradebook if `generate_assignment` has not done so."""
        with (
            Gradebook(self.coursedir.db_url, self.coursedir.course_id) as gradebook,
            suppress(MissingEntry),
        ):
            if gradebook.find_assignment(self.lab.assignment).notebooks:
                disable_kernel(gradebook, self.lab.assignment)
                return
        self.log.info("Adding %s to the gradebook", self.lab.assignment)
        register = RegisterAssignment(coursedir=self.coursedir, parent=self)
        with temporary_step(self.coursedir, _STAGING_PREFIX) as register.folder:
            register.start()

    def require_cells(self) -> None:
        """Raise if a module of the suite has no graded cell, because its points would be left out."""
        grading, lab = self.grading, self.lab.name
        with Gradebook(self.coursedir.db_url, self.coursedir.course_id) as gradebook:
            register_instructor_cell(gradebook, self.lab, grading.sources)
            missing = missing_cells(gradebook, self.lab, grading.sources.values(), grading.points)
            notebooks = gradebook.find_assignment(self.lab.assignment).notebooks
            cells = {cell.name for notebook in notebooks for cell in notebook.grade_cells}
        removed = any(id.startswith(CHECK_PREFIX) for id in cells - grading.points.keys())
        if self.lab.directory and (missing or removed):
            raise self.failure(
                f"The test files of {lab} differ from the cells that nbgrader knows. Run "
                f"`nbgrader generate_assignment {self.lab.assignment} --force`."
            )
        if missing:
            part = missing[0].removeprefix("check-test_")
            raise self.failure(
                f"The tests in test_{part}.py are worth {grading.points[missing[0]]} points, but "
                f"nbgrader has no cell {missing[0]} for them. Restore it in the lab's source notebook. "
                "A module that you added in a clone needs a new one. "
                f'Add a code cell `check("{lab}", "{part}")` '
                f"after the other checks in the chapter on {lab} in book/, and run `autograder stubs`. "
                f"Then run `nbgrader generate_assignment {lab} --force`. If "
                "nbgrader has already graded this lab, grade it with `autograder grade-class` instead."
            )

    def sync_points(self) -> list[str]:
        """Update the gradebook's points from course.toml, and return the students to rescore."""
        points = self.grading.points
        with Gradebook(self.coursedir.db_url, self.coursedir.course_id) as gradebook:
            changed = update_points(gradebook, self.lab, points)
            if not changed and read_saved_points(self.grading.store) in (None, points):
                return []
            graded = [
                submission.student.id
                for submission in gradebook.assignment_submissions(self.lab.assignment)
            ]
        self.log.warning("The points of the tests have changed, so all submissions are rescored")
        return graded

    def stage_submissions(self, outdated: list[str]) -> list[str]:
        """Create a staging directory for each submission to grade, and return the students' names.

        This covers the selected students and the `outdated` ones, whose scores use old points.
        """
        students = []
        pattern = self.path(self.coursedir.submitted_directory, self._student_pattern)
        folders = set(filter(Path.is_dir, map(Path, glob(pattern))))
        for student in outdated:
            folder = step_directory(self.coursedir, "submitted", student, self.lab.assignment)
            if folder.is_dir():
                folders.add(folder)
            else:
                self.log.error("%s keeps the old score, because the submission is missing", student)
        for folder in sorted(folders):
            name = student_of(self.coursedir, "submitted", folder, self.lab.assignment)
            if name is None:
                self.log.error("%r is not a valid student name and was not graded", str(folder))
            else:
                create_staging_directory(
                    folder,
                    Path(self.path(self._staging_name, name)),
                    self.grading.sources,
                    self.settings.zone,
                )
                students.append(name)
        return students

    def path(self, step: str, student: str) -> str:
        """Return a submission's path in one of nbgrader's step directories."""
        path: str = self.coursedir.format_path(step, student, self.lab.assignment)
        return path

    def init_destination(self, assignment_id: str, student_id: str) -> bool:
        """Return whether to grade a submission, which is needed if any input to its score changed.

        nbgrader alone would compare timestamps, which manually copied submissions do not have.
        """
        forced = self.force
        self.job = self.job_for(student_id)
        self.force = self.job.force or not self.job.is_done
        if student_id in self._already_graded:  # this command has already run the suite
            self.job = replace(self.job, force=False)
        try:
            should_grade: bool = super().init_destination(assignment_id, student_id)
        finally:
            self.force = forced
        return should_grade

    def job_for(self, student: str) -> Job:
        """Create a student's job. With `--force`, the suite runs even if a result is stored."""
        submitted, graded = (
            step_directory(self.coursedir, step, student, self.lab.assignment)
            for step in ("submitted", "autograded")
        )
        force = self.force and fnmatchcase(student, self._student_pattern)
        job = create_job(student, submitted, graded, self.grading, force)
        if student not in self._deadlines:  # the gradebook was reset
            job = replace(job, previous_stamp=Stamp())
        if deadline := self._deadlines.get(student, self._deadline):
            terms = hash_inputs([job.stamp.terms, deadline])
            job = replace(job, stamp=Stamp(job.stamp.hand_in, terms))
        return job

    def read_deadlines(self) -> None:
        """Note the inputs of nbgrader's own late penalty, which it assigns only while it grades."""
        is_used = has_own_late_policy(self)
        unused = "" if Labs(parent=self).use_nbgrader_late_policy else "disabled"
        with Gradebook(self.coursedir.db_url, self.coursedir.course_id) as gradebook:
            assignment = gradebook.find_assignment(self.lab.assignment)
            self._deadline = str(assignment.duedate) if is_used else unused
            self._deadlines = {
                each.student_id: str(each.duedate)
                if is_used and assignment.duedate
                else self._deadline
                for each in assignment.submissions
            }

    def jobs(self, students: list[str]) -> Iterator[Job]:
        """Yield the jobs for submissions that are new, changed, or forced."""
        excluded = self.coursedir.student_id_exclude.split(",")
        for job in (self.job_for(each) for each in students if each not in excluded):
            if job.force or not job.is_done:
                yield job

    def init_assignment(self, assignment_id: str, student_id: str) -> None:
        """Add the student's work to the staging directory, and let nbgrader copy it from there."""
        staged, job = Path(self.path(self._staging_name, student_id)), self.job
        stage_student_work(
            staged, self.grading.sources, job.answers, self.lab, job.submission.files
        )
        collected = self.coursedir.submitted_directory
        self.coursedir.submitted_directory = self._staging_name  # it always has every notebook
        try:
            super().init_assignment(assignment_id, student_id)
        finally:
            self.coursedir.submitted_directory = collected

    def init_single_notebook_resources(self, notebook_filename: str) -> dict[str, Any]:
        """Return the preprocessors' resources, with the current job added for `RunSuite`."""
        resources: dict[str, Any] = super().init_single_notebook_resources(notebook_filename)
        resources["nbgrader"][JOB] = self.job
        return resources


def _grade_in_parallel(jobs: Iterable[Job], log: Logger) -> frozenset[str]:
    """Run the jobs' suites in parallel, and return the students whose results are now stored.

    A single job is left to nbgrader's loop, which runs its tests in parallel. A job that fails here
    is also retried there, and does not stop the others.
    """
    pending = list(jobs)
    if len(pending) < 2:
        return frozenset()
    done: set[str] = set()

    def on_done(job: Job, future: Future[None]) -> None:
        if (error := future.exception()) is None:
            done.add(job.student.name)
            log.info("%d of %d graded", len(done), len(pending))
        else:
            log.warning("%s will be retried: %s", job.student.shown, error)

    run_all(_run_job, pending, pending[0].grading.config.jobs, on_done)
    return frozenset(done)


def _run_job(job: Job) -> None:
    """Grade one submission with one worker, and store the result."""
    lab, config, store = job.grading.lab, job.grading.config, job.grading.store
    grade_or_reuse(job.student, job.submission, lab, replace(config, jobs=1), store, job.force)
