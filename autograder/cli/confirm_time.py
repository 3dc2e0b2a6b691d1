"""The `autograder confirm-time` command, which keeps the time of a changed submission."""

from __future__ import annotations

from datetime import datetime
from pathlib import Path

import click

from autograder.cli.assignment import assignment_options, reporting_errors
from autograder.course.errors import CourseError
from autograder.course.grades.arrivals import Arrivals
from autograder.course.grades.final_grades import settings_of
from autograder.course.settings.deadlines import format_time
from autograder.course.submissions.receipts import confirm_time, read_arrival, record_entry


@click.command("confirm-time")
@click.argument("student")
@assignment_options
def confirm_time_command(student: str, name: str, results: Path, course: Path | None) -> None:
    """Keep the time of STUDENT's submission although the code has changed.

    An upload's time and submitted_at belong to one version of the code, so a later change holds the
    grade back. Use this command if the time is still right, for example because you repaired a file.
    """
    with reporting_errors():
        settings = settings_of(name, results, course)
        arrivals = Arrivals(settings, settings.assignment(name), results)
        found, entered = arrivals.located.get(student), arrivals.policy.entered(name, student)
        if not found:
            raise CourseError(f"{student} has no submission for {name}.")
        record_entry(found.directory, arrivals.lab, entered, force=True, others=found.others)
        confirm_time(found.directory, arrivals.lab)
        time = entered or read_arrival(found.directory, arrivals.lab, settings.zone)
    when = (
        format_time(time, settings.zone) if isinstance(time, datetime) else "the time of its upload"
    )
    click.echo(f"{found.directory} counts as submitted at {when}. Grade again.")
