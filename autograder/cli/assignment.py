"""Options and error handling for the commands that report on one assignment of a class."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

import click

from autograder.base.sanitize import MAX_EVIDENCE, MAX_SENTENCE, block, line
from autograder.cli.options import ASSIGNMENT, Command, directory_option, settings_option
from autograder.cli.runtime import InputError
from autograder.course.errors import CourseError
from autograder.course.settings.course_toml import SettingsError
from autograder.course.spreadsheets.csv_table import TableError

course_option = settings_option("the one used for grading, or course.toml")


def assignment_options(command: Command) -> Command:
    """Add the options `--lab`, `--results` and `--course` to a command."""
    lab = click.option(
        "--lab",
        "name",
        required=True,
        type=ASSIGNMENT,
        help="The lab, or a milestone in course.toml.",
    )
    results = directory_option("--results", "results", "The directory for the results.")
    return lab(results(course_option(command)))


@contextmanager
def reporting_errors() -> Iterator[None]:
    """Convert errors in the instructor's files into one-line messages with exit code 2."""
    try:
        yield
    except (CourseError, SettingsError, TableError) as error:
        raise InputError(block(str(error), MAX_EVIDENCE)) from None
    except OSError as error:
        raise InputError(line(f"A file cannot be read or written: {error}", MAX_SENTENCE)) from None
