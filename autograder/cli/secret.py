"""The `autograder secret` commands, which manage the secret from which grading seeds are derived."""

from __future__ import annotations

from pathlib import Path

import click

from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.cli.runtime import InputError
from autograder.cluster.runner.secret import (
    BYTE_ORDER_MARK,
    FILE_VARIABLE,
    course_secret,
    fingerprint,
    new_secret,
)

FILE = click.Path(path_type=Path, dir_okay=False)


@click.group("secret")
def secret() -> None:
    """Create a course secret or show its fingerprint."""


@secret.command("new")
@click.argument("file", type=FILE)
def new_command(file: Path) -> None:
    """Write a new secret to FILE.

    FILE must not exist yet. Only its owner will be able to read it.
    """
    try:
        new_fingerprint = new_secret(file)
    except FileExistsError:
        raise InputError(f"{file} already exists. Keep it, and choose another file name.") from None
    except OSError as error:
        raise InputError(f"{file} cannot be written: {error.strerror}.") from None
    click.echo(f"Wrote a new secret to {file}. Its fingerprint is {new_fingerprint}.")


@secret.command("show")
@click.argument("file", type=FILE)
def show_command(file: Path) -> None:
    """Print the fingerprint of the secret in FILE.

    Verdicts record this fingerprint. It does not reveal the secret.
    """
    try:
        secret = course_secret({FILE_VARIABLE: str(file)})
    except (OSError, ValueError) as error:
        raise InputError(line(str(error), MAX_SENTENCE)) from None
    click.echo(fingerprint(secret))
    if secret.startswith(BYTE_ORDER_MARK):
        click.echo(f"{file} begins with a byte order mark, which is part of the secret.", err=True)
