"""`autograder kv stress`, the command for `autograder.services.kv.stress`."""

from __future__ import annotations

import asyncio
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

import click
import msgspec
from rich.console import Console

from autograder.cli.kv.options import CLERK_FILE, load_errors, root_option, server_files
from autograder.cli.options import Output, option_with_default, solution_dir
from autograder.cli.runtime import InputError, RunError, input_errors, interruptible
from autograder.services.kv.solution import BACKENDS, Solution
from autograder.services.kv.stress.client import total_stats
from autograder.services.kv.stress.concurrency import measure_concurrency
from autograder.services.kv.stress.config import EXAMPLE, Config, ConfigError, read_config
from autograder.services.kv.stress.report import (
    MAYBE_EXPLANATION,
    print_comparison,
    print_lines,
    print_result,
    progress_display,
)
from autograder.services.kv.stress.result import Result
from autograder.services.kv.stress.run import NO_BACKEND, RunSpec, stress
from autograder.services.kv.stress.server_process import ServerFailed
from labs.node.hosts.standalone_base import explain

_PROBE_SECONDS = 1.0  # the limit for each of the two concurrency measurements


def _print_example(context: click.Context, _: click.Parameter, requested: bool) -> None:
    if requested:
        click.echo(EXAMPLE.read_text(encoding="utf-8"), nl=False)
        context.exit()


@click.command("stress")
@root_option
@click.argument("config_file", metavar="CONFIG.json", type=click.Path(path_type=Path))
@click.option(
    "--storage",
    metavar="memory|file|lmdb|FILE.py:Class|all",
    help="The storage backend, or `all` to compare memory, file and lmdb. Default: none; "
    "kv/server.py keeps the entries in memory.",
)
@option_with_default("--seed", int, 1, "The random seed.")
@click.option("--json", "json_file", type=Output(), help="Write the results to this file as JSON.")
@click.option(
    "--example",
    is_flag=True,
    is_eager=True,
    expose_value=False,
    callback=_print_example,
    help="Print an example CONFIG.json and exit.",
)
def stress_command(
    root: Path | None, config_file: Path, storage: str | None, seed: int, json_file: Path | None
) -> None:
    """Stress-test a store for linearizability and durability.

    The server runs in its own process. The clients are asyncio tasks in this process, so one clock
    times all operations. At the end, the server is killed with SIGKILL while the clients are
    active. It is then restarted, and every key is read back. This tests process crashes, but not
    power failures. The test runs in real time, so a seed repeats the random choices, but not the
    exact run.

    Exit codes: 0 linearizable and no writes lost, 1 a violation or a program failure, 2 invalid
    arguments or files, 3 undecided.
    """
    with input_errors(ConfigError):
        config = read_config(config_file)
    root = solution_dir(root, [*server_files(storage), CLERK_FILE])
    with load_errors():
        solution = Solution(root)
        if storage == "all":
            solution.backend("lmdb")  # report its missing package before the other backends run
    console = Console()
    with interruptible(), _run_errors():
        results = asyncio.run(_run_all(solution, config, root.absolute(), storage, seed, console))
    if any(total_stats(result.clients).maybe for result in results):
        print_lines(console, [MAYBE_EXPLANATION])
    if storage == "all":
        print_comparison(console, results)
    if json_file is not None:
        json_file.write_bytes(msgspec.json.format(msgspec.json.encode(results)) + b"\n")
    codes = {result.exit_code for result in results}
    sys.exit(1 if 1 in codes else max(codes))


@contextmanager
def _run_errors() -> Iterator[None]:
    """Convert exceptions from a run to one-line command errors."""
    try:
        yield
    except ServerFailed as error:
        raise (InputError if error.exit_code == InputError.exit_code else RunError)(
            str(error)
        ) from None
    except Exception as problem:
        raise RunError(explain(problem)) from None


async def _run_all(
    solution: Solution, config: Config, root: Path, storage: str | None, seed: int, console: Console
) -> list[Result]:
    """Run the test with each requested backend, and print each result."""
    results = []
    for name in BACKENDS if storage == "all" else [storage]:
        with progress_display(
            console, name or NO_BACKEND, config.test_duration_seconds
        ) as on_progress:
            result = await stress(RunSpec(config, root, name, seed), solution, on_progress)
        if storage == "all":
            seconds = min(_PROBE_SECONDS, config.test_duration_seconds / 4)
            result.concurrency = await measure_concurrency(root, name, solution, seconds)
        results.append(result)
        print_result(console, result)
    return results
