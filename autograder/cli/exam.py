"""The `autograder exam` command, which writes a printable exam and its key."""

from __future__ import annotations

import secrets
from difflib import get_close_matches
from pathlib import Path

import click

from autograder.base.wording import counted
from autograder.cli.options import directory_option
from autograder.course.files import make_private, private_directory
from autograder.exam.bank import TOPICS, Entry, entries
from autograder.exam.paper import render, select

_DEFAULT_COUNT = 8
_SEED_LIMIT = 10**15  # too many seeds for a student to try them all


@click.command("exam")
@click.option(
    "--topics",
    multiple=True,
    metavar="NAMES",
    help="Topics or single problems to choose from, separated by commas. Default: all.",
)
@click.option("--skip", multiple=True, metavar="NAMES", help="Topics or problems to leave out.")
@click.option(
    "--problems",
    "count",
    type=click.IntRange(min=1),
    help=f"The number of problems. Default: up to {_DEFAULT_COUNT}, or all if --topics names only "
    "single problems.",
)
@click.option("--with-fixed", is_flag=True, help="Choose problems that the book answers too.")
@click.option("--generated-only", is_flag=True, help="Omit those even from --list and --topics.")
@click.option("--seed", type=int, help="Repeat an exam. Default: a new random seed.")
@click.option("--title", default="Distributed systems exam", help="The heading of both pages.")
@directory_option("--output", "exam", "The directory for exam.html and key.html.")
@click.option("--overwrite", is_flag=True, help="Replace a different exam in that directory.")
@click.option("--list", "list_only", is_flag=True, help="List the problems, and write nothing.")
def exam_command(
    topics: tuple[str, ...],
    skip: tuple[str, ...],
    count: int | None,
    with_fixed: bool,
    generated_only: bool,
    seed: int | None,
    title: str,
    output: Path,
    overwrite: bool,
    list_only: bool,
) -> None:
    """Write a printable exam and a separate answer key.

    The problems are spread evenly over the topics. Each is a new variant that is generated from the
    seed, so its answer is not in the book. The same seed and options give the same exam.

    Exit codes: 0 success, 2 invalid arguments or the files could not be written.
    """
    requested, skipped = _names(topics, "--topics") or set(TOPICS), _names(skip, "--skip")
    matching = [
        entry
        for entry in entries()
        if {entry.topic, entry.name} & requested
        and not {entry.topic, entry.name} & skipped
        and not (generated_only and entry.fixed)
    ]
    candidates = [
        entry
        for entry in matching
        if not entry.fixed or with_fixed or list_only or entry.name in requested
    ]
    if list_only and candidates:
        _print_list(candidates)
        return
    if len(candidates) < (count or 1):
        advice = "`autograder exam --list` shows all problems."
        if fixed := len(matching) - len(candidates):
            advice += f" --with-fixed adds {counted(fixed, 'problem')} with answers in the book."
        raise click.UsageError(
            f"these options leave {counted(len(candidates), 'problem')}, but the exam needs "
            f"{count or 'at least 1'}. {advice}"
        )
    seed = secrets.randbelow(_SEED_LIMIT) if seed is None else seed
    default_count = _DEFAULT_COUNT if requested & set(TOPICS) else len(candidates)
    chosen = select(candidates, count or default_count, seed)
    exam, key = render(chosen, seed, title)
    _write(output, {"key.html": key, "exam.html": exam}, overwrite)
    click.echo(f"{counted(len(chosen), 'problem')} with --seed {seed}.")
    uncovered = {entry.topic for entry in matching} - {entry.topic for entry in candidates}
    if topics and uncovered:
        click.echo(f"Left out, for lack of a generated problem: {', '.join(sorted(uncovered))}.")
    click.echo(f"Print {output / 'exam.html'} and {output / 'key.html'} from a browser.")


def _names(values: tuple[str, ...], option: str) -> set[str]:
    """Split an option's values into the names of topics and problems."""
    names = " ".join(values).lower().replace(",", " ").replace("_", "-").split()
    if values and not names:
        raise click.BadParameter("it names no topic or problem.", param_hint=option)
    known = [*TOPICS, *(entry.name for entry in entries())]
    for name in names:
        if name not in known:
            close = get_close_matches(name, known, n=1)
            hint = f"Did you mean {close[0]}? " if close else ""
            message = (
                f"no topic or problem is named {name!r}. {hint}The topics are {', '.join(TOPICS)}."
            )
            raise click.BadParameter(message, param_hint=option)
    return set(names)


def _print_list(candidates: list[Entry]) -> None:
    for topic in dict.fromkeys(entry.topic for entry in candidates):
        click.echo(topic)
        for entry in candidates:
            if entry.topic == topic:
                click.echo(f"  {entry.name}{'' if entry.fixed else f' (generated): {entry.title}'}")


def _write(output: Path, pages: dict[str, str], overwrite: bool) -> None:
    """Write the pages privately, unless that would replace different contents without permission."""
    contents = {output / name: text.encode(errors="replace") for name, text in pages.items()}
    try:
        for path, data in contents.items():
            if path.exists() and path.read_bytes() != data and not overwrite:
                raise click.UsageError(
                    f"{path} exists and has other contents, so nothing was written. Choose another "
                    "--output, or pass --overwrite."
                )
        if all(path in contents for path in output.glob("*")):  # it has no other purpose
            private_directory(output)
        for path, data in contents.items():
            path.touch()
            make_private(path)
            path.write_bytes(data)
    except OSError as error:
        raise click.UsageError(f"cannot write the exam: {error}") from error
