"""Options and defaults that several commands share."""

from __future__ import annotations

import math
import os
import re
from collections.abc import Callable, Collection
from pathlib import Path
from typing import Any, TypeVar

import click

from autograder.base.catalog import LABS
from autograder.base.shell import display_path, quote_path

Command = TypeVar("Command", bound="Callable[..., Any] | click.Command")

FOLDER = click.Path(path_type=Path, file_okay=False)


class _AssignmentName(click.Choice[str]):
    """The name of a lab, or of a milestone as `LAB-MILESTONE`. The command checks that it exists."""

    def convert(self, value: Any, param: click.Parameter | None, ctx: click.Context | None) -> str:
        """See `click.ParamType.convert`."""
        # A course's own labs are known only once its settings have been read.
        is_name = re.fullmatch(r"[\w-]+", str(value))
        return str(value) if is_name else super().convert(value, param, ctx)

    def get_metavar(self, param: click.Parameter, ctx: click.Context) -> str:
        """See `click.ParamType.get_metavar`."""
        return "LAB"


ASSIGNMENT = _AssignmentName(sorted(LABS))


def solution_dir_option(programs: str) -> Callable[[Command], Command]:
    """Return the `--root` option, for `solution_dir`. `programs` names the programs that it selects."""
    help = (
        f"The solution directory whose {programs} to run. Default: your labs/ once you have written "
        "that code, and until then solutions/ if it exists."
    )
    return click.option("--root", type=FOLDER, help=help)


def solution_dir(root: Path | None, files: Collection[str]) -> Path:
    """Return the directory from which the current command runs files such as `kv/server.py`.

    `root` is the value of `--root`. Whatever it leaves open is reported on standard error. If a
    notebook's cell counts instead of a file, the result is a copy that lasts until the command ends.
    """
    from autograder.grading import solution_choice as choice  # slow to import
    from autograder.grading.notebook.file_sync import counted_files, sync_warnings

    own = root or choice.own_solution_dir()
    root = root or _default_root(files)
    for lab in sorted(choice.labs_of(files)):
        for warning in sync_warnings((own or root) / lab, LABS[lab], cells_count=True):
            click.echo(warning, err=True)
    if cells := choice.files_in_cells(root, files):
        click.echo(f"Using the saved notebook cells of {', '.join(cells)}.", err=True)
        return click.get_current_context().with_resource(counted_files(root))
    return root


def option_with_default(
    name: str, kind: Any, default: object, help: str
) -> Callable[[Command], Command]:
    """Return an option of the click type `kind`, whose help shows its default."""
    return click.option(name, type=kind, default=default, show_default=True, help=help)


def directory_option(name: str, default: str, help: str) -> Callable[[Command], Command]:
    """Return an option that names a directory and has a default."""
    return option_with_default(name, FOLDER, Path(default), help)


def settings_option(default: str) -> Callable[[Command], Command]:
    """Return the `--course` option. `default` describes the file that is used without it."""
    help = f"The settings file. Default: {default}."
    return click.option("--course", type=click.Path(path_type=Path), help=help)


def _default_root(files: Collection[str]) -> Path:
    from autograder.grading import solution_choice as choice

    if (root := choice.choose_solution_dir(files)) is None:
        raise click.UsageError(
            "the reference solutions are only available in a clone of the course. Specify the "
            "directory with your own files, for example --root labs."
        )
    reference = quote_path(display_path(choice.REFERENCE))
    if root == choice.REFERENCE:
        click.echo(f"Running the reference solution in {reference}.", err=True)
        return root
    text = f"Running your code in {quote_path(display_path(root))}."
    if unwritten := sorted(choice.labs_of(files) - choice.written_labs(root, files)):
        text += f" Not written yet: {', '.join(unwritten)}."
        text += f" For the reference, add --root {reference}." if choice.REFERENCE.is_dir() else ""
    click.echo(text, err=True)
    return root


class Number(click.FloatRange):
    """A finite number in a range."""

    def convert(
        self, value: Any, parameter: click.Parameter | None, context: click.Context | None
    ) -> float:
        """See `click.ParamType.convert`."""
        number: float = super().convert(value, parameter, context)
        if not math.isfinite(number):
            self.fail(f"{value} is not a number.", parameter, context)
        return number


class Output(click.Path):
    """The path of an output file, checked for writability before the command does any work.

    An existing file keeps its contents until the command writes it.
    """

    def __init__(self) -> None:
        super().__init__(path_type=Path)

    def convert(
        self, value: Any, parameter: click.Parameter | None, context: click.Context | None
    ) -> Path:
        """See `click.ParamType.convert`."""
        file = Path(os.fsdecode(super().convert(value, parameter, context)))
        option = parameter.opts[0] if parameter else "output"
        if not file.absolute().parent.is_dir():
            raise click.UsageError(
                f"{option} {file}: the directory {file.parent} does not exist.", context
            )
        if file.is_dir():
            raise click.UsageError(f"{option} {file} is a directory, not a file.", context)
        existed = file.exists()
        try:
            with file.open("ab"):
                pass
            if not existed:
                file.unlink()
        except OSError as error:
            raise click.UsageError(f"{option} {file}: {error.strerror}.", context) from None
        return file


class Folder(click.Path):
    """The path of an output directory, created and checked before the command does any work."""

    def __init__(self) -> None:
        super().__init__(path_type=Path, file_okay=False)

    def convert(
        self, value: Any, parameter: click.Parameter | None, context: click.Context | None
    ) -> Path:
        """See `click.ParamType.convert`."""
        folder = Path(os.fsdecode(super().convert(value, parameter, context)))
        option = parameter.opts[0] if parameter else "output"
        try:
            folder.mkdir(parents=True, exist_ok=True)
        except OSError as error:
            raise click.UsageError(f"{option} {folder}: {error.strerror}.", context) from None
        if not os.access(folder, os.W_OK):
            raise click.UsageError(f"{option} {folder} is not writable.", context)
        return folder
