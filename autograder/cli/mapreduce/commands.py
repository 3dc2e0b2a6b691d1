"""The subcommands of `autograder mapreduce`."""

from __future__ import annotations

import asyncio
import logging
import os
import socket
import sys
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click
from rich.console import Console
from rich.progress import BarColumn, MofNCompleteColumn, Progress, TextColumn, TimeElapsedColumn

from autograder.base.atomic_files import replace_file
from autograder.base.catalog import LABS
from autograder.cli.mapreduce.solution import Solution, load_solution
from autograder.cli.mapreduce.stress import run_stress
from autograder.cli.options import (
    FOLDER,
    Number,
    option_with_default,
    solution_dir,
    solution_dir_option,
)
from autograder.cli.runtime import InputError, interruptible, open_listener, parse_address
from labs.node.hosts.tcp import TcpHost

_COORDINATOR = "coordinator"  # its node ID

_root_option = solution_dir_option("coordinator and worker")
_app_option = click.option(
    "--app",
    "name",
    required=True,
    metavar="NAME|FILE.py",
    help="The application: the name of a provided one, such as word_count, or a Python file.",
)
_set_option = click.option(
    "--set",
    "settings",
    multiple=True,
    metavar="NAME=VALUE",
    help="A setting of the application. Can be repeated.",
)
_reduces_option = option_with_default(
    "--reduces", click.IntRange(min=1), 10, "The number of reduce tasks."
)
_folder_option = click.option(
    "--folder",
    type=FOLDER,
    required=True,
    help="The directory that the coordinator and the workers share.",
)
_files_argument = click.argument("files", nargs=-1, required=True, type=click.Path(path_type=Path))


@click.group()
def mapreduce() -> None:
    """Run MapReduce jobs on real files.

    `run` runs a whole job on this machine. To use several machines, start one `coordinator` and any
    number of `worker` processes, which must all share one directory.
    """


@mapreduce.command()
@_root_option
@_app_option
@_set_option
@option_with_default(
    "--host",
    click.Choice(["inline", "thread", "process"]),
    "process",
    "Run each node as an asyncio task (inline), a thread or a process.",
)
@option_with_default("--workers", click.IntRange(min=1), 2, "The number of workers.")
@_reduces_option
@click.option(
    "--out",
    type=FOLDER,
    required=True,
    help="The directory for the mr-out-* files. It must not contain mr-* files from another job.",
)
@_files_argument
def run(
    root: Path | None,
    name: str,
    settings: tuple[str, ...],
    host: str,
    workers: int,
    reduces: int,
    out: Path,
    files: tuple[Path, ...],
) -> None:
    """Run a whole job on FILES, which must be UTF-8 text, on this machine.

    Exit codes: 0 success, 1 the job failed, 2 invalid arguments or files.
    """
    solution = _load(root)
    app = solution.make_app(name, _parse_settings(settings))
    start = time.monotonic()
    with interruptible(), solution.errors(), _progress_bars() as progress:
        inputs = _input_paths(out, files)
        solution.runner.run(app, inputs, out, reduces, workers, host, progress)
    click.echo(f"{out}/mr-out-*: {reduces} files in {time.monotonic() - start:.1f} s", err=True)


@mapreduce.command()
@_root_option
@_app_option
@_set_option
@click.option(
    "--out", type=FOLDER, required=True, help="The directory for the output file, mr-out-0."
)
@_files_argument
def sequential(
    root: Path | None, name: str, settings: tuple[str, ...], out: Path, files: tuple[Path, ...]
) -> None:
    """Run a job on FILES sequentially, to get the expected output."""
    solution = _load(root)
    app = solution.make_app(name, _parse_settings(settings))
    inputs = _input_paths(out, files)
    with interruptible(), solution.errors(), solution.runner.claim(inputs, out.absolute(), 1, 1):
        text = solution.sequential(solution.runner.WithoutBom(app), inputs, out.absolute())
        replace_file(out / "mr-out-0", text.encode())


@mapreduce.command()
@_root_option
@click.option(
    "--listen",
    "place",
    required=True,
    metavar="HOST:PORT",
    help="The address to listen on. Port 0 picks a free port.",
)
@_reduces_option
@_folder_option
@_files_argument
def coordinator(
    root: Path | None, place: str, reduces: int, folder: Path, files: tuple[Path, ...]
) -> None:
    """Run the coordinator of a job on FILES until the job completes.

    Files inside the shared directory are passed to workers as relative paths, so each machine may
    mount the directory at a different path.
    """
    solution = _load(root)
    inputs = _input_paths(folder, files)
    claim = solution.runner.claim(inputs, folder.absolute(), reduces, 1)
    with interruptible(), solution.errors(), claim:
        listener = open_listener(place)
        host, port = listener.getsockname()[:2]
        click.echo(f"the coordinator listens on {host}:{port}", err=True)
        options = {"files": inputs, "n_reduce": reduces}
        asyncio.run(TcpHost(_COORDINATOR).run(solution.coordinator, options, listener))


@mapreduce.command()
@_root_option
@click.option(
    "--coordinator", "place", required=True, metavar="HOST:PORT", help="The coordinator's address."
)
@_app_option
@_set_option
@_folder_option
def worker(
    root: Path | None, place: str, name: str, settings: tuple[str, ...], folder: Path
) -> None:
    """Run a worker until the coordinator's job completes."""
    solution = _load(root)
    app = solution.runner.WithoutBom(solution.make_app(name, _parse_settings(settings)))
    if not folder.is_dir():
        raise InputError(f"{folder} is not a directory; pass the one that the coordinator uses")
    id = f"worker-{socket.gethostname()}-{os.getpid()}"
    options = {"coordinator": _COORDINATOR, "app": app, "folder": str(folder.absolute())}
    host = TcpHost(id, {_COORDINATOR: parse_address(place)})
    logging.basicConfig(format="%(message)s", level=logging.INFO)  # shows connection problems
    with interruptible(), solution.errors():
        asyncio.run(host.run(solution.worker, options))


@mapreduce.command()
@_root_option
@click.option(
    "--seconds",
    type=Number(min=0),
    help="Start no new jobs after this many seconds. Default: 30, unless --runs is given.",
)
@click.option("--runs", type=click.IntRange(min=1), help="The number of jobs on each host.")
@option_with_default("--seed", int, 1, "The random seed of the first job.")
def stress(root: Path | None, seconds: float | None, runs: int | None, seed: int) -> None:
    """Run jobs while killing workers at random, and check the output.

    Jobs run on each host (inline, thread and process), and their output is compared with that of a
    sequential run. The seed determines the jobs and the kills, but real timing varies between runs.

    Exit codes: 0 all outputs were correct, 1 an output was wrong, 2 invalid arguments or files.
    """
    solution = _load(root)
    if seconds is None and runs is None:
        seconds = 30.0
    with interruptible(), solution.errors():
        sys.exit(run_stress(solution, seconds, runs, seed))


def _load(root: Path | None) -> Solution:
    return load_solution(solution_dir(root, LABS["mapreduce"].files))


def _parse_settings(settings: tuple[str, ...]) -> dict[str, str]:
    for setting in settings:
        if "=" not in setting:
            raise InputError(f"--set {setting}: expected NAME=VALUE, such as --set word=whale")
    return dict(setting.split("=", 1) for setting in settings)


def _input_paths(directory: Path, files: tuple[Path, ...]) -> list[str]:
    """Make paths inside `directory` relative to it, and all other paths absolute."""
    base = directory.absolute()
    paths = [file.absolute() for file in files]
    return [str(p.relative_to(base)) if p.is_relative_to(base) else str(p) for p in paths]


@contextmanager
def _progress_bars() -> Iterator[Callable[[int, int, str], None] | None]:
    """Yield a callback that draws a bar for each phase, or None if standard error is not a terminal."""
    console = Console(stderr=True)
    if not console.is_terminal:
        yield None
        return
    columns = (TextColumn("{task.description:6}"), BarColumn(), MofNCompleteColumn())
    with Progress(*columns, TimeElapsedColumn(), console=console, transient=True) as bars:
        tasks = {phase: bars.add_task(phase, total=None) for phase in ("map", "reduce")}

        def progress(done: int, total: int, phase: str) -> None:
            if phase == "reduce":
                _complete_bar(bars, tasks["map"])
            bars.update(tasks[phase], completed=done, total=total)

        yield progress


def _complete_bar(bars: Progress, task: Any) -> None:
    total = bars.tasks[task].total
    bars.update(task, completed=total or 1, total=total or 1)
