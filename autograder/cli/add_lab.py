"""The `autograder add-lab` command, which adds labs to an existing nbgrader course."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from autograder.base.catalog import BUILT_IN, LabError
from autograder.base.shell import display_path
from autograder.cli.runtime import input_errors
from autograder.cli.update import LABELS
from autograder.course.authoring.drafts import build_draft, install
from autograder.course.authoring.targets import Target
from autograder.course.authoring.trial import check_draft
from autograder.course.distribution.update import Action, Update
from autograder.course.errors import CourseError
from autograder.course.nbgrader.config import require_supported_version
from autograder.course.nbgrader.guard import CONFIG_FILE
from autograder.course.settings.course_toml import SettingsError
from autograder.course.stubs import StubsError


@click.command("add-lab")
@click.argument("names", metavar="LAB...", nargs=-1, required=True)
@click.option(
    "--course-dir",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    default=".",
    help="The course. Default: the current directory.",
)
def add_lab_command(names: tuple[str, ...], course_dir: Path) -> None:
    """Add labs to an existing nbgrader course.

    Each LAB becomes an assignment in the course's source directory, and a block at the top of
    nbgrader_config.py makes nbgrader grade it with its test suite. Your settings and your other
    assignments stay as they are.

    LAB is a built-in lab such as lock, or the directory of your own, such as ./election. Your lab is
    added only if its solution passes every test. It also works in a course that has only a course.toml,
    where the students' files go to release/.

    Run the command again after an upgrade, or after you change your own lab. It never changes a file
    that you edited: if the lab's file changed too, the new version is saved next to yours as NAME.new.
    """
    built_in = [BUILT_IN[name] for name in dict.fromkeys(names) if name in BUILT_IN]
    sources = [Path(name) for name in dict.fromkeys(names) if name not in BUILT_IN]
    for missing in (source for source in sources if not source.is_dir()):
        raise click.UsageError(f"'{missing}' is not one of {', '.join(BUILT_IN)}, or a directory.")
    errors = CourseError, LabError, SettingsError, StubsError
    with input_errors(*errors, writing=course_dir.absolute()), TemporaryDirectory() as scratch:
        course = _open_target(course_dir, needs_nbgrader=bool(built_in))
        drafts = [build_draft(source, course, Path(scratch)) for source in sources]
        labs, settings = [*built_in, *(draft.lab for draft in drafts)], course.settings()
        updates = course.plan(labs)
        for draft in drafts:
            click.echo("\n".join(check_draft(draft, settings)))
        for file in course.enable():  # first, so that no lab is ever without it
            click.echo(f"{display_path(file)}: set up for the labs")
        for draft in drafts:
            install(draft, course.root)
        for update in updates:
            update.apply()
            click.echo("\n".join(_describe(update)))
    click.echo(f"Next: {course.next_step(labs[0].name)}")


def _open_target(directory: Path, needs_nbgrader: bool) -> Target:
    """Open the course in a directory, or raise `CourseError`."""
    needs_nbgrader |= (directory / CONFIG_FILE).exists() or (directory / "source").is_dir()
    if not needs_nbgrader and (directory / "course.toml").exists():
        return Target(directory)
    try:
        require_supported_version()
        from autograder.course.nbgrader.add_labs import NbgraderTarget

        return NbgraderTarget(directory)
    except CourseError as error:
        if needs_nbgrader:
            raise
        raise CourseError(f"{error} To work without nbgrader, run `touch course.toml`.") from None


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
