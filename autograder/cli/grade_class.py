"""The `autograder grade-class` command, which grades every student's submission for a lab."""

from __future__ import annotations

import os
import sys
from collections.abc import Callable, Iterator
from contextlib import contextmanager, suppress
from dataclasses import replace
from functools import partial
from pathlib import Path

import click
from rich.console import Console

from autograder.base.catalog import Lab
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.cli.class_output import grouped
from autograder.cli.grade_class_output import (
    print_changes,
    print_lines,
    print_summary,
    print_warnings,
    show_progress,
)
from autograder.cli.options import ASSIGNMENT, FOLDER, directory_option, settings_option
from autograder.cli.runtime import InputError
from autograder.cluster.runner.cpu_affinity import default_jobs
from autograder.cluster.sandbox import BEST, SANDBOX_LEVELS
from autograder.course.errors import CourseError
from autograder.course.files import is_shared, portable_path
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.edited_tables import EditedGrades
from autograder.course.grades.final_grades import adjusted_students, open_term
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.grades.tables import Tables
from autograder.course.privacy import prepare_results
from autograder.course.runner.batch import Grader, grade_all
from autograder.course.runner.dask_workers import MAX_IN_FLIGHT, connect_to_workers
from autograder.course.runner.grade_one import grade_files
from autograder.course.runner.result_store import ResultStore
from autograder.course.settings.course_toml import CourseSettings, SettingsError, find_settings
from autograder.course.settings.default_secret import DEFAULT_SECRET, with_secret
from autograder.course.settings.grading_config import UNCONFINED, GradingConfig
from autograder.course.submissions.students import Student, list_students
from autograder.report.summary import confinement

_EXIT_INTERRUPTED = 130
sandbox_option = click.option(
    "--sandbox",
    type=click.Choice([BEST, *SANDBOX_LEVELS]),
    help="The sandbox level for submissions.",
)


class _InternalError(click.ClickException):
    """A failure of the autograder or of the machine."""

    exit_code = 3


@click.command("grade-class")
@click.argument("submitted", type=FOLDER)
@click.option(
    "--lab", "name", required=True, type=ASSIGNMENT, help="The lab to grade, or LAB-MILESTONE."
)
@click.option(
    "--jobs",
    type=click.IntRange(min=1, max=MAX_IN_FLIGHT),
    help="The number of submissions to grade in parallel. Default: based on the number of CPUs.",
)
@click.option(
    "--on",
    "scheduler",
    metavar="tls://HOST:PORT|FILE",
    help="Grade on the workers of a Dask scheduler, given by its address or scheduler file.",
)
@settings_option("course.toml next to SUBMITTED, or in the current directory")
@directory_option("--results", "results", "The directory for the results.")
@sandbox_option
@click.option("--unconfined", is_flag=True, help="Grade even if no sandbox is available.")
@click.option("--minimize", is_flag=True, help="Minimize one failed test of each submission.")
@click.option(
    "--retry-undecided",
    is_flag=True,
    help="Regrade submissions that have undecided tests.",
)
@click.option("--force", is_flag=True, help="Regrade every submission, with the current secret.")
@click.option(
    "--allow-lost-points",
    is_flag=True,
    help="Exit with 0 instead of 1 if students lose points, so that a script can continue.",
)
def grade_class_command(
    submitted: Path,
    name: str,
    jobs: int | None,
    scheduler: str | None,
    course: Path | None,
    results: Path,
    sandbox: str | None,
    unconfined: bool,
    minimize: bool,
    retry_undecided: bool,
    force: bool = False,
    allow_lost_points: bool = False,
) -> None:
    """Grade every student's submission for one lab.

    Each student's files are in SUBMITTED/STUDENT/, or in SUBMITTED/STUDENT/LAB/ as with nbgrader.
    The results go to RESULTS/LAB/: class.csv, .xlsx and .json, and a record and an HTML report per
    student. If the command is interrupted, run it again to continue. Changed submissions are
    regraded, and every grade that changes is listed with the reason.

    Exit codes: 0 full points for everyone in SUBMITTED, 1 points lost (0 with --allow-lost-points),
    2 invalid arguments, 3 a grade is held, a test is undecided or the settings have a problem.
    """
    console = Console(soft_wrap=True)  # so that a printed command stays on one line

    with reporting_errors():
        settings, source = find_settings(course, [Path(os.path.abspath(submitted)).parent, Path()])
        lab = settings.assignment(name)
        load_policy(settings, name, results)  # rejects invalid check-off scores before grading
        config = settings.grading_config(lab).with_options(sandbox, unconfined, minimize)
        students, skipped = list_students(submitted)
        file = course or Path(settings.folder, "course.toml")
        home = file.parent if file.exists() else results.parent
        recorded = portable_path(file, results.parent) if file.exists() else ""
        print_lines(console, [source])
        if not settings.total_points(lab):
            _update_stored_grades(settings, lab, results, recorded, console)
        settings.require_points(lab)
        config = class_secret(config, home, submitted, lambda text: print_lines(console, [text]))
        with _open_grader(scheduler, config) as (config, grade, default_parallelism):
            store, jobs = ResultStore(prepare_results(results, lab)), jobs or default_parallelism
            print_lines(console, [*security_warnings(config), *skipped], "yellow")
            with store.locked():
                arrivals = Arrivals(settings, lab, results, [submitted])
                students = _record_batch(arrivals, students, console)
                tables = Tables(students, lab, settings, store, recorded)
                save_tables = partial(_write_partial_tables, tables, console)
                with (
                    _saving_on_interrupt(console, save_tables),
                    show_progress(console, students) as progress,
                ):
                    grade_all(
                        students, lab, config, store, jobs, retry_undecided, progress, grade, force
                    )
                summary = tables.write()
        print_summary(summary, config, store, console)
        print_lines(console, _later_changes(settings, name, results), "yellow")
        adjusted = adjusted_students(lab, results)
    ledger = summary.ledger or Ledger()
    holds = [f"{who}: {hold}" for who, grade in ledger.statements.items() for hold in grade.holds()]
    problems = [*ledger.warnings, *grouped("Held", holds)]
    print_warnings(adjusted, problems, console)
    if summary.undecided_students or summary.unread or problems:
        sys.exit(3)
    has_lost_points = summary.full < summary.students - summary.only_enrolled
    sys.exit(int(has_lost_points and not allow_lost_points))


def _update_stored_grades(
    settings: CourseSettings, lab: Lab, results: Path, settings_file: str, console: Console
) -> None:
    """Apply the settings to the stored verdicts, so that an extension still takes effect."""
    if any((results / lab.assignment).glob("students/*.json")):
        store = ResultStore(results / lab.assignment)
        with store.locked():
            print_changes(Tables([], lab, settings, store, settings_file).write(), console)


def _record_batch(arrivals: Arrivals, students: list[Student], console: Console) -> list[Student]:
    """Record the facts about a batch, and return the directories to grade for its students."""
    batch = arrivals.batches[0]
    notices = []
    try:
        arrivals.add(batch)
    except OSError as error:
        notices.append(f"Later changes in {batch} will go unnoticed: {error}.")
    notices += arrivals.record()
    chosen = list(arrivals.to_grade(students))
    notices += [
        f"{each.shown}: the submission in {each.folder} counts."
        for each in chosen
        if each.folder.parent != batch
    ]
    print_lines(console, notices, "yellow")
    return chosen


def _later_changes(settings: CourseSettings, name: str, results: Path) -> Iterator[str]:
    """Yield the changed grades of the later assignments, which share this one's grace hours."""
    for later in settings.policies():
        if name in Policy(settings, later).earlier_assignments() and (results / later).is_dir():
            with suppress(CourseError):  # grading that assignment reports it
                term = open_term(settings, later, results)
                if changes := term.grades().changes(term.reported):
                    yield f"Grades of {later} change too. Run {term.remedies.command()} to accept them:"
                    yield from (f"  {change}" for change in changes.values())


@contextmanager
def reporting_errors() -> Iterator[None]:
    """Convert expected errors into one-line messages with the right exit code."""
    try:
        yield
    except EditedGrades as error:
        raise InputError(str(error)) from None
    except (CourseError, SettingsError) as error:
        raise InputError(line(str(error), MAX_SENTENCE)) from None
    except OSError as error:
        raise _InternalError(
            f"the results cannot be saved: {line(str(error), MAX_SENTENCE)}"
        ) from None


def class_secret(
    config: GradingConfig, course: Path, submitted: Path, log: Callable[[str], None]
) -> GradingConfig:
    """Return options with a secret, or raise `CourseError` if it would be among the submissions."""
    file = config.secret_path() or course / DEFAULT_SECRET
    if file.resolve().is_relative_to(submitted.resolve()):
        remedy = "Move it elsewhere" if file.exists() else "Run the command in another directory"
        raise CourseError(f"The secret {file} is inside the submissions directory. {remedy}.")
    return with_secret(config, course, log)


@contextmanager
def _open_grader(
    scheduler: str | None, config: GradingConfig
) -> Iterator[tuple[GradingConfig, Grader, int]]:
    """Yield the resolved options, the local or remote grader, and its default parallelism."""
    if scheduler is None:
        yield config.resolved(), grade_files, default_jobs()
        return
    with connect_to_workers(scheduler, config) as workers:
        yield workers.resolved(config), workers.grade, MAX_IN_FLIGHT


def security_warnings(config: GradingConfig) -> Iterator[str]:
    """Yield a warning for each setting that weakens the sandbox or the secret."""
    if config.sandbox == UNCONFINED:
        yield confinement(UNCONFINED)
    file = config.secret_path()
    if file and file.stat().st_mode & (0o007 if is_shared(file.parent) else 0o077):
        yield f"Other users can read the secret. Run: chmod 600 {file}"


def _write_partial_tables(tables: Tables, console: Console) -> None:
    """Write the tables for the students who have been graded so far."""
    graded = [student for student in tables.students if tables.store.read(student) is not None]
    print_changes(replace(tables, students=graded).write(), console)


@contextmanager
def _saving_on_interrupt(console: Console, save_tables: Callable[[], None]) -> Iterator[None]:
    """Save the tables and exit on Ctrl-C. A second Ctrl-C exits immediately.

    The grading subprocesses exit with this process. The tables are also saved if a `CourseError`,
    such as a lost scheduler, ends the run.
    """
    try:
        yield
    except CourseError:
        with suppress(CourseError, OSError):
            save_tables()
            console.print("The results so far are saved. Run the same command again to continue.")
        raise
    except KeyboardInterrupt:
        with suppress(KeyboardInterrupt, CourseError, OSError):
            save_tables()
        console.print("Interrupted. Run the same command again to continue.")
        sys.stdout.flush()
        os._exit(_EXIT_INTERRUPTED)
