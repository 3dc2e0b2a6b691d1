"""The progress display and the summary that `autograder grade-class` prints."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from itertools import count

from rich.console import Console
from rich.progress import (
    BarColumn,
    MofNCompleteColumn,
    ProgressColumn,
    Task,
    TaskID,
    TextColumn,
    TimeRemainingColumn,
)
from rich.progress import Progress as Bars
from rich.text import Text

from autograder.checkers.labels import counted
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.tables import CSV_FILE, WORKBOOK, ClassSummary
from autograder.course.runner.batch import Progress
from autograder.course.runner.result_store import ResultStore
from autograder.course.settings.grading_config import UNCONFINED, GradingConfig
from autograder.course.spreadsheets.xlsx_writer import can_write
from autograder.course.submissions.students import Student
from autograder.project import install_command
from autograder.report.summary import confinement
from autograder.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line

_MAX_CHANGES = 20  # the number of changed grades to list
_PROGRESS_STEP = 10  # students between progress lines, when there is no terminal for a bar


class _RateColumn(ProgressColumn):
    """A progress column that shows submissions per minute."""

    def render(self, task: Task) -> Text:
        speed = task.finished_speed or task.speed
        return Text("" if speed is None else f"{speed * 60:.1f}/min")


@contextmanager
def show_progress(console: Console, students: list[Student]) -> Iterator[Progress]:
    """Yield a callback that shows a progress bar on a terminal, and one line per student otherwise."""
    columns = (BarColumn(), MofNCompleteColumn(), _RateColumn(), TimeRemainingColumn())
    with Bars(
        TextColumn("grading"), *columns, console=console, disable=not console.is_terminal
    ) as bar:
        task = bar.add_task("", total=len(students))
        yield _progress_callback(bar, task)


def _progress_callback(bar: Bars, task: TaskID) -> Progress:
    """Return the function that updates the progress display after each student.

    Cached results reduce the total, so that they do not inflate the rate.
    """
    finished = count(1)

    def progress(student: Student, cached: bool) -> None:
        if bar.disable:
            status = "already graded" if cached else "graded"
            print(f"{line(student.shown, MAX_SENTENCE)}: {status}", flush=True)
            if (number := next(finished)) % _PROGRESS_STEP == 0:
                print(f"{number} of {bar.tasks[0].total:.0f} done", flush=True)
        elif cached:
            bar.update(task, total=(bar.tasks[0].total or 1) - 1)
        else:
            bar.update(task, advance=1)

    return progress


def print_changes(summary: ClassSummary, console: Console) -> None:
    """List the grades that changed since the last run."""
    if summary.changes:
        console.print(
            f"{counted(len(summary.changes), 'grade')} changed since the last run:", style="yellow"
        )
    for change in summary.changes:
        console.print(Text(f"  {line(change, MAX_EVIDENCE)}"))


def print_summary(
    summary: ClassSummary, config: GradingConfig, store: ResultStore, console: Console
) -> None:
    """Print the class's points, the adjusted and changed grades, and the location of the results."""
    mean = summary.points / summary.students if summary.students else 0.0
    console.print(
        f"{summary.students} graded: {summary.full} with all of {summary.max_points} points, "
        f"mean {mean:.1f}"
    )
    for entry in _describe_grades(summary.ledger, config) if summary.ledger else ():
        console.print(Text(line(entry, MAX_SENTENCE)))
    print_changes(summary, console)
    if summary.absent:
        console.print(Text(f"no submission was found for {', '.join(summary.absent)}"))
    for entry in _describe_other_records(summary):
        console.print(Text(line(entry, MAX_SENTENCE)))
    style = "bold yellow" if config.sandbox == UNCONFINED else "dim"
    console.print(Text(confinement(config.sandbox), style))
    console.print(Text(f"results written to {store.folder / CSV_FILE} and its directory"))
    if not can_write():
        console.print(Text(f"To get {WORKBOOK} too, first run: {install_command('openpyxl')}"))


def print_warnings(adjusted: int, problems: list[str], console: Console) -> None:
    """Print the number of students whose points nbgrader adjusts, and the grades to review."""
    if adjusted:
        console.print(
            f"{CSV_FILE} has the points of the tests only. nbgrader has manual points or late penalties "
            f"for {counted(adjusted, 'student')}, and `autograder marks` includes them.",
            style="yellow",
        )
    for problem in problems:
        console.print(Text(line(problem, MAX_EVIDENCE), "yellow"))


def _describe_grades(ledger: Ledger, config: GradingConfig) -> Iterator[str]:
    secret = config.fingerprint()
    if kept := sum(origin.secret != secret for origin in ledger.origins.values()):
        yield f"Kept {counted(kept, 'verdict')} from an earlier secret; --force regrades everyone."
    if not ledger.has_policy:
        return
    changed = {name: each for name, each in ledger.statements.items() if each.points != each.earned}
    if changed:
        yield f"course.toml adjusts {counted(len(changed), 'grade')}; see final_points in {CSV_FILE}"
    for name, each in list(changed.items())[:_MAX_CHANGES]:
        yield f"  {name}: {each.points:g}, from {each.earned:g} earned"
    if len(changed) > _MAX_CHANGES:
        yield f"  and {len(changed) - _MAX_CHANGES} more"


def _describe_other_records(summary: ClassSummary) -> Iterator[str]:
    """Yield notes about stored records of students who were not part of this run."""
    if summary.kept:
        yield f"{CSV_FILE} also has {counted(summary.kept, 'student')} from earlier runs."
    for file in summary.damaged:
        yield f"{file} cannot be read, so it is missing from {CSV_FILE}."
