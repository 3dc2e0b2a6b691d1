"""The `autograder stubs` command, which generates the students' files in `labs/` from `solutions/`."""

from __future__ import annotations

import sys
from pathlib import Path

import click

from autograder.base.catalog import REPOSITORY
from autograder.cli.runtime import input_errors
from autograder.course.stubs import StubsError, build, check, undeclared_files


@click.command("stubs")
@click.option(
    "--check",
    "only_check",
    is_flag=True,
    help="Only report outdated stubs, and fail if there are any.",
)
@click.option(
    "--solutions",
    type=click.Path(path_type=Path),
    default=REPOSITORY / "solutions",
    help="The directory of reference solutions.",
)
@click.option(
    "--labs",
    type=click.Path(path_type=Path),
    default=REPOSITORY / "labs",
    help="The directory for the stubs.",
)
def stubs_command(only_check: bool, solutions: Path, labs: Path) -> None:
    """Generate the stubs in labs/ from solutions/.

    Edited code and used notebooks are first copied to saved-work/, and any other text that is replaced
    to _build/replaced/. Files that you added stay.
    """
    try:
        with input_errors(writing=None if only_check else labs):
            messages = check(solutions, labs) if only_check else _build(solutions, labs)
    except StubsError as error:
        raise click.UsageError(str(error)) from None
    for line in messages:
        click.echo(line)
    if only_check and messages:
        click.echo("Run `autograder stubs` to regenerate them.", err=True)
        sys.exit(1)


def _build(solutions: Path, labs: Path) -> list[str]:
    return [
        *(change.done for change in build(solutions, labs)),
        *(
            f"{file} is left out, because autograder/base/catalog.py does not list it as `provided`."
            for file in undeclared_files(solutions)
        ),
    ]
