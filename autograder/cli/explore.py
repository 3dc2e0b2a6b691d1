"""The `autograder explore` command."""

from __future__ import annotations

import os
import shutil
import sys
import tempfile
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from time import monotonic

import click

from autograder.base.catalog import own_files
from autograder.base.shell import display_path, quote, quote_path
from autograder.base.verdict import Verdict
from autograder.cli.exits import RIGHT, UNDECIDED, WRONG, emit, exit_with
from autograder.cli.options import Number, Output, option_with_default, solution_dir
from autograder.cli.runtime import InputError, input_errors
from autograder.explorer import loading, session
from autograder.explorer.report import DEFAULT_SECONDS, DEFAULT_WIDTH, OWN_CODE, describe
from autograder.explorer.scenario import Scenario
from autograder.explorer.simulator import SEED
from autograder.grading.locations import locate_labs
from autograder.report.failure_text import LINK
from autograder.report.wrapping import format_fields, terminal_width, wrap
from labs.node.hosts.load import split_program

_EXIT_CODES = {Verdict.PASS: RIGHT, Verdict.FAIL: WRONG, Verdict.UNKNOWN: UNDECIDED}
_PIPE_INTERVAL = 5.0  # real seconds between two progress lines if there is no terminal


@click.command("explore")
@click.argument("root", type=click.Path(path_type=Path, exists=True, file_okay=False), default=".")
@click.option("--lab", help="The lab to explore, unless ROOT is its directory.")
@click.option(
    "--scenario",
    "selection",
    metavar="NAME|FILE.py[:NAME]",
    default="",
    help="Another scenario of the lab, or one from your own file.",
)
@click.option(
    "--faults",
    type=click.IntRange(0, session.MAX_FAULTS),
    help="Try every schedule with up to this many faults.  [default: 1 or 2, by scenario]",
)
@option_with_default("--seconds", Number(min=0, min_open=True), DEFAULT_SECONDS, "The time budget.")
@click.option(
    "--random/--no-random",
    default=True,
    help="Spend the remaining time on random schedules with more faults.  [default: on]",
)
@click.option("--replay", metavar="SCHEDULE", help="Run only this schedule, and print its log.")
@click.option("--seed", type=int, help="The seed of the replayed run.")
@click.option(
    "--diagram",
    type=Output(),
    help="Write the debugger's page to this HTML file.  [default: a new temporary file]",
)
def explore_command(
    root: Path,
    lab: str | None,
    selection: str,
    faults: int | None,
    seconds: float,
    random: bool,
    replay: str | None,
    seed: int | None,
    diagram: Path | None,
) -> None:
    """Find the fewest faults that break your program in a small scenario.

    ROOT is a solution directory such as labs, or one lab's directory such as labs/kv. The command
    runs the scenario without faults, then under every schedule with one fault, and so on, and prints
    the first run that fails. If none fails, that is no proof: a bug may need another scenario.

    The program runs in this process, without a sandbox, so use this only on your own code. It earns
    no points.

    Exit codes: 0 every schedule passed, 1 a schedule failed, 2 invalid arguments or an unfinished
    search.
    """
    if seed is not None and replay is None:
        raise click.UsageError("--seed applies only to --replay.")

    @input_errors(loading.CannotExplore)
    def run() -> int:
        directory, located = locate_labs(root)
        scenario, arguments, others = _select(directory, lab or located, selection)
        if root == Path():
            emit(f"Running the code in {quote_path(display_path(directory))}.", err=True)
        files = solution_dir(directory, own_files())
        width = terminal_width(DEFAULT_WIDTH)
        emit(wrap(f"{describe(scenario)}\n{OWN_CODE}\n", width))
        if replay is not None:
            result = session.run_replay(scenario, files, replay, SEED if seed is None else seed)
            emit(result.log())
        else:
            command = session.shell_command(f"{quote_path(directory)} {arguments}")
            with _progress() as progress:
                result = session.run_search(
                    scenario, files, faults, seconds, random, command, progress
                )
        emit(result.text(width))
        if (page := result.diagram()) is not None:
            emit(format_fields((LINK, _save(page, diagram).resolve().as_uri())))
        elif others:
            emit(wrap(f"\nOther scenarios, for --scenario: {', '.join(others)}", width))
        return _EXIT_CODES[result.verdict]

    exit_with(run)


def _select(root: Path, lab: str | None, selection: str) -> tuple[Scenario, str, list[str]]:
    """Return the scenario, the options that select it, and the names of the other scenarios."""
    file, name = split_program(selection)
    if file.endswith(".py"):
        scenarios = loading.file_scenarios(Path(file))
        scenario = loading.select(scenarios, name, file)
        arguments = f"--scenario {quote_path(f'{file}:{scenario.name}')}"
        return scenario, arguments, [f"{file}:{n}" for n in scenarios if n != scenario.name]
    if lab is None:
        labs = ", ".join(loading.explorable_labs())
        raise InputError(f"choose a lab with --lab ({labs}), or your own file with --scenario.")
    scenarios = loading.lab_scenarios(lab)
    if not (root / lab).is_dir():
        raise InputError(f"{root} has no directory {lab}. Name the one that contains your labs.")
    scenario = loading.select(scenarios, selection, f"lab {lab}")
    arguments = f"--lab {lab}" + (f" --scenario {quote(selection)}" if selection else "")
    return scenario, arguments, [other for other in scenarios if other != scenario.name]


@contextmanager
def _progress() -> Iterator[Callable[[str], None]]:
    """Yield a function that shows progress on standard error: in place if that is a terminal."""
    in_place, width = sys.stderr.isatty(), shutil.get_terminal_size().columns - 1
    due = monotonic() + _PIPE_INTERVAL

    def show(text: str) -> None:
        nonlocal due
        if in_place:
            click.echo(f"\r{text[:width]:<{width}}\r", err=True, nl=False)
        elif text and monotonic() >= due:
            due = monotonic() + _PIPE_INTERVAL
            emit(text, err=True)

    try:
        yield show
    finally:
        show("")


def _save(page: str, path: Path | None) -> Path:
    if path is None:
        descriptor, name = tempfile.mkstemp(".html", "explore-")
        os.close(descriptor)
        path = Path(name)
    path.write_text(page, encoding="utf-8")
    return path
