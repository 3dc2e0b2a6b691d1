"""The `autograder new-lab` command, which creates the source of an instructor's own lab."""

from __future__ import annotations

import os
from pathlib import Path

import click

from autograder.base.shell import quote_path
from autograder.cli.options import FOLDER
from autograder.cli.runtime import input_errors
from autograder.course.authoring.source import create_source


@click.command("new-lab")
@click.argument("directory", type=FOLDER)
def new_lab_command(directory: Path) -> None:
    """Create a small working lab to edit into your own.

    DIRECTORY must be new or empty, and its name becomes the lab's. It receives the handout, the
    solution and the tests of a lab on leader election.
    """
    with input_errors(writing=directory):
        files = create_source(directory)
    click.echo("\n".join(map(str, files)))
    path = quote_path(os.path.join(os.curdir, directory))
    click.echo(f"Next: pytest {quote_path(directory)}, and then autograder add-lab {path}")
