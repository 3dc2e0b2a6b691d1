"""The progress display and the summary that `autograder grade-class` prints."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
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

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, line
from autograder.base.wording import counted
from autograder.course.grades.ledger import Ledger
from autograder.course.grades.tables import CSV_FILE, ClassSummary
from autograder.course.runner.batch import Progress
from autograder.course.runner.result_store import ResultStore
from autograder.course.settings.grading_config import UNCONFINED, GradingConfig
from autograder.course.submissions.students import Student
from autograder.report.summary import confinement
from autograder.report.wrapping import wrap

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
        TextColumn("grading"),
        *columns,
        console=console,
        transient=True,
        disable=not console.is_terminal,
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
            if (number := next(finished)) % _PROGRESS_STEP == 0 or number == bar.tasks[0].total:
                print(f"{number} of {bar.tasks[0].total:.0f} done", flush=True)
        elif cached:
            bar.update(task, total=(bar.tasks[0].total or 1) - 1)
        else:
            bar.update(task, advance=1)

    return progress


def print_lines(console: Console, messages: Iterable[str], style: str = "") -> None:
    """Print each message without control characters, wrapped to the terminal's width."""
    for message in messages:
        console.print(Text(wrap(line(message, sys.maxsize)), style))


def print_changes(summary: ClassSummary, console: Console) -> None:
    """List the grades that changed since the last run."""
    if summary.changes:
        title = f"{counted(len(summary.changes), 'grade')} changed since the last run:"
        print_lines(console, ["", title], "yellow")
        print_lines(console, (f"  {line(change, MAX_EVIDENCE)}" for change in summary.changes))


def print_summary(
    summary: ClassSummary, config: GradingConfig, store: ResultStore, console: Console
) -> None:
    """Print the class's points, the location of the results, and the changed grades."""
    if config.sandbox == UNCONFINED:
        print_lines(console, [confinement(UNCONFINED)], "bold yellow")
    else:
        print_lines(console, [f"The code ran {confinement(config.sandbox)}."], "dim")
    mean = summary.points / summary.students if summary.students else 0.0
    full = f"{summary.full} with all of {summary.max_points} points"
    lines = [f"{summary.students} graded: {full}, mean {mean:.1f}, before any penalty."]
    if summary.absent:
        lines.append(f"No submission ({len(summary.absent)}): {', '.join(summary.absent)}")
    lines += _describe_grades(summary.ledger, config) if summary.ledger else ()
    lines += _describe_other_records(summary)
    lines.append(f"Wrote {store.folder / CSV_FILE} and the reports in {store.folder / 'students'}.")
    print_lines(console, lines)
    print_changes(summary, console)


def print_warnings(adjusted: int, problems: list[str], console: Console) -> None:
    """Print the number of students whose points nbgrader adjusts, and the grades to review."""
    if adjusted:
        notice = (
            f"{CSV_FILE} has the points of the tests only. nbgrader has manual points or late penalties "
            f"for {counted(adjusted, 'student')}, and `autograder marks` includes them."
        )
        print_lines(console, [notice], "yellow")
    if problems:
        print_lines(console, ["", *problems], "yellow")


def _describe_grades(ledger: Ledger, config: GradingConfig) -> Iterator[str]:
    secret = config.fingerprint()
    if kept := sum(origin.secret != secret for origin in ledger.origins.values()):
        yield f"Kept {counted(kept, 'verdict')} from an earlier secret; --force regrades everyone."
    adjusted = [
        f"{name} {grade.earned:g} -> {grade.points:g}"
        for name, grade in ledger.statements.items()
        if grade.points != grade.earned and not grade.pending
    ]
    if adjusted:
        grades = line(", ".join(adjusted), MAX_SENTENCE)
        yield f"The policy adjusts final_points in {CSV_FILE}: {grades}"


def _describe_other_records(summary: ClassSummary) -> Iterator[str]:
    """Yield notes about stored records of students outside this run, and about replaced tables."""
    if summary.kept:
        yield f"{CSV_FILE} also has {counted(summary.kept, 'student')} from earlier runs."
    for backup in summary.backups:
        yield f"The columns or sheets that you added are now only in {backup}."
    for file in summary.damaged:
        yield f"{file} cannot be read, so it is missing from {CSV_FILE}."
