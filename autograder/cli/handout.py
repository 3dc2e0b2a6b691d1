"""The `autograder handout` and `autograder start` commands, which create students' directories."""

from __future__ import annotations

import os
from collections.abc import Callable, Mapping, Sequence
from functools import partial
from pathlib import Path

import click

from autograder.base.catalog import BUILT_IN, Lab
from autograder.base.shell import quote_path
from autograder.base.steps import MODES, Mode
from autograder.cli.options import FOLDER
from autograder.cli.runtime import input_errors
from autograder.course.distribution.export import write_handout, write_workspace
from autograder.course.distribution.manifest import Manifest
from autograder.course.errors import CourseError
from autograder.course.settings.course_toml import CourseSettings, SettingsError, find_settings

folder_argument = click.argument("folder", type=FOLDER)
lab_option = click.option(
    "--lab",
    "names",
    multiple=True,
    type=click.Choice(sorted(BUILT_IN)),
    help="Include only this lab. Can be repeated.",
)


course_option = click.option(
    "--course",
    type=click.Path(path_type=Path),
    help="The settings whose points, visible tests and hints students receive. "
    "Default: course.toml in the current directory.",
)
mode_option = click.option(
    "--mode",
    type=click.Choice(MODES),
    help="`guided` shows each step's approach, a recipe for its goal. `design` folds it as the first "
    "hint, so that you design the solution yourself. Later updates keep the choice.",
)
_OTHER_MODE: Mapping[Mode, str] = {
    "guided": "Each step comes with a recipe. To design the solutions yourself: "
    "`autograder update --mode design`",
    "design": "Each step's recipe is folded as its first hint. To see it with the step: "
    "`autograder update --mode guided`",
}
NO_APPROACHES = "Your course leaves out the steps' approaches, so the mode changes nothing."


def settings_for_students(course: Path | None) -> CourseSettings | None:
    """Return the settings that `course_option` selects, or None if there is no such file."""
    with input_errors(SettingsError):
        is_set = course is not None or os.path.lexists("course.toml")
        return find_settings(course, [Path()]).settings if is_set else None


@click.command("handout")
@folder_argument
@lab_option
@course_option
def handout_command(folder: Path, names: tuple[str, ...], course: Path | None = None) -> None:
    """Export the labs and the autograder for students.

    FOLDER must be new or empty. It receives the stubs, the provided files, the handouts, and the
    autograder with the suites of the chosen labs, but no solutions, mutants or version history.
    """
    _write_directory(folder, names, partial(write_handout, settings=settings_for_students(course)))


@click.command("start")
@folder_argument
@lab_option
@mode_option
@course_option
def start_command(
    folder: Path, names: tuple[str, ...], course: Path | None = None, mode: Mode | None = None
) -> None:
    """Create a directory in which to work on the labs.

    FOLDER must be new or empty. It receives the stubs, notebooks, handouts and hints, and a README
    that explains how to begin.
    """
    settings = settings_for_students(course)
    _write_directory(folder, names, partial(write_workspace, settings=settings, mode=mode))
    guidance = Manifest().for_course(settings, mode).guidance
    if guidance.approaches or mode:
        click.echo(_OTHER_MODE[guidance.mode] if guidance.approaches else NO_APPROACHES)
    click.echo(f"To begin: cd {quote_path(folder)}, and run `autograder next --watch`.")


def _write_directory(
    directory: Path, names: tuple[str, ...], write: Callable[[Path, Sequence[Lab]], int]
) -> None:
    """Write the files of the named labs (all labs by default), and print a summary."""
    labs = [lab for lab in BUILT_IN.values() if not names or lab.name in names]
    with input_errors(CourseError, writing=directory):
        file_count = write(directory, labs)
    click.echo(f"{directory}: {file_count} files for {', '.join(lab.name for lab in labs)}.")
