"""The `autograder add-lab` command, which adds labs to an existing nbgrader course."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from pathlib import Path

import click

from autograder.catalog import LABS
from autograder.cli.runtime import input_errors
from autograder.cli.update import LABELS
from autograder.course.distribution.update import Action, Update
from autograder.course.errors import CourseError
from autograder.course.nbgrader.config import require_supported_version
from autograder.course.settings.course_toml import SettingsError
from autograder.shell import display_path


@click.command("add-lab")
@click.argument("names", metavar="LAB...", nargs=-1, required=True, type=click.Choice(list(LABS)))
@click.option(
    "--course-dir",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    default=".",
    help="The nbgrader course. Default: the current directory.",
)
def add_lab_command(names: tuple[str, ...], course_dir: Path) -> None:
    """Add labs to an existing nbgrader course.

    Each LAB becomes an assignment in the course's source directory, and a block at the top of
    nbgrader_config.py makes nbgrader grade it with its test suite. Your settings and your other
    assignments stay as they are.

    Run the command again after an upgrade. It never changes a file that you edited: if the lab's
    file changed too, the new version is saved next to yours as NAME.new.
    """
    with input_errors(CourseError, SettingsError, writing=course_dir.absolute()):
        require_supported_version()
        from autograder.course.nbgrader.add_labs import enable_in_config, open_course, plan_labs

        course = open_course(course_dir)
        updates = plan_labs(course, [LABS[name] for name in dict.fromkeys(names)])
        for file in enable_in_config(course):  # first, so that no lab is ever without it
            click.echo(f"{display_path(file)}: set up for the labs")
        for update in updates:
            update.apply()
            click.echo("\n".join(_describe(update)))
    click.echo(f"Next: nbgrader generate_assignment {names[0]}")


def _describe(update: Update) -> Iterator[str]:
    counts = Counter(change.action for change in update.changes)
    totals = [
        f"{LABELS[action]} {count} file{'s' * (count > 1)}" for action, count in counts.items()
    ]
    yield f"{display_path(update.directory)}: {', '.join(totals) or 'up to date'}"
    for change in update.changes:
        if change.action is Action.KEEP:
            newer = f" The lab's current version is in {change.copy}." if change.copy else ""
            yield f"  {change.path} has your edits.{newer}"
