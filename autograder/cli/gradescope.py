"""The `autograder gradescope` command, which builds the zip that grades a lab on Gradescope."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click
import msgspec

from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.cli.options import ASSIGNMENT, Output, settings_option
from autograder.cli.runtime import input_errors
from autograder.course.errors import CourseError
from autograder.course.grades.policy import Policy, load_policy
from autograder.course.gradescope.bundle import write_zip
from autograder.course.settings.course_toml import SettingsError, find_settings
from autograder.course.settings.default_secret import with_secret

_WHEN = {
    "visible": "as soon as they submit",
    "after_due_date": "after the due date",
    "after_published": "once you publish the grades",
    "hidden": "at no point",
}


def _policy_notes(policy: Policy) -> Iterator[str]:
    yield (
        "The zip has the current deadlines, adjustments and check-off scores. After a change, upload "
        "a new zip and regrade."
    )
    if names := sorted(policy.named_students()):
        yield (
            "These names cannot be checked here. Each must be a student's email address on Gradescope, "
            f"its part before the @, or the student ID: {', '.join(names)}"
        )
    if earlier := policy.earlier_assignments():
        yield (
            f"The grace hours used for {', '.join(earlier)} are read from submitted/. Import those "
            "submissions first. A late student is marked for review unless a directory there is named "
            "after their email address, its part before the @, or their student ID."
        )


@click.command("gradescope")
@click.argument("name", metavar="LAB", type=ASSIGNMENT)
@click.option("--out", "file", type=Output(), required=True, help="The zip file to write.")
@settings_option("course.toml in the current directory")
@click.option("--unconfined", is_flag=True, help="Grade even if Gradescope provides no sandbox.")
def gradescope_command(name: str, file: Path, course: Path | None, unconfined: bool) -> None:
    """Create Gradescope's autograder zip for a lab or milestone.

    The zip includes the setup.sh and run_autograder scripts that Gradescope runs.
    """
    with input_errors(CourseError, SettingsError, writing=file):
        settings, source = find_settings(course, [Path()])
        settings = msgspec.structs.replace(settings, unconfined=unconfined or settings.unconfined)
        lab = settings.assignment(name)
        settings.require_points(lab)
        click.echo(source)
        config = with_secret(settings.grading_config(lab), Path(settings.folder), click.echo)
        if config.secret_file:
            named = str(config.secret_file.absolute())
            settings = msgspec.structs.replace(settings, secret_file=named)
        write_zip(lab, settings, file)
        policy = load_policy(settings, name, Path(settings.folder, "results"))
    click.echo(
        f"Students see test results, which include seeds, {_WHEN[settings.gradescope_visibility]} "
        f'(gradescope_visibility = "{settings.gradescope_visibility}").'
    )
    for note in _policy_notes(policy) if policy else ():
        click.echo(line(note, MAX_EVIDENCE))
    click.echo(f"{file} contains the course secret. Upload it only to Gradescope.")
