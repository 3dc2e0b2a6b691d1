"""`autograder kv conformance`, which checks any storage backend against the `Storage` contract."""

from __future__ import annotations

import asyncio
import tempfile
from collections.abc import Callable
from itertools import count
from pathlib import Path
from random import Random
from typing import NamedTuple

import click
from rich.console import Console
from rich.text import Text

from autograder.base.catalog import GIVEN
from autograder.cli.kv.options import load_errors, root_option, server_files
from autograder.cli.options import option_with_default, solution_dir
from autograder.cli.runtime import InputError
from autograder.cluster.errors import ASSERTIONS_DISABLED
from autograder.services.kv.solution import Solution, find_backend
from autograder.suites.storage.checks.conformance import CHECKS, Check, guarantee_of
from autograder.suites.storage.checks.crash_checks import CRASH_CHECKS, CrashCheck
from autograder.suites.storage.harness.in_process import Backend, OnDirectory, OnSimulatedDisk
from autograder.suites.storage.scenarios.sigkill import ServerConfig, kill_repeatedly
from labs.node import RPCError
from labs.node.hosts.standalone_base import explain

_SIGKILL_GUARANTEE = "Acknowledged puts survive SIGKILL at random moments, and every put is atomic."


class Guarantee(NamedTuple):
    """The statement of a guarantee, and a check that raises an exception if it is violated."""

    promise: str
    check: Callable[[Path], None]


@click.command("conformance")
@root_option
@click.argument("storage", metavar="memory|file|lmdb|FILE.py:Class")
@option_with_default(
    "--kills", click.IntRange(min=0), 100, "How many times to kill a real server process."
)
@option_with_default("--seed", int, 1, "The random seed.")
def conformance(root: Path | None, storage: str, kills: int, seed: int) -> None:
    """Check a storage backend against the storage lab's guarantees.

    The first checks test the backend's operations in a real directory. If it keeps its files on the
    node's disk, the next checks simulate a crash and a power failure at every step. Finally, a real
    server that uses the backend is repeatedly killed with SIGKILL.

    The backend runs with your permissions and without a sandbox, so do not use this command to
    grade other people's code.

    Exit codes: 0 all checks passed, 1 a check failed, 2 invalid arguments or files.
    """
    if not __debug__:
        raise InputError(ASSERTIONS_DISABLED)
    root = solution_dir(root, server_files(storage))
    with load_errors():
        backend = Solution(root).backend(storage)
    console = Console()
    with tempfile.TemporaryDirectory(prefix="conformance-") as temp_dir:
        directories = (Path(temp_dir) / str(n) for n in count())
        guarantees = [_on_directory(backend, check) for check in CHECKS]
        if _writes_to_disk(backend, next(directories)):
            guarantees += [_on_simulated_disk(backend, check, seed) for check in CRASH_CHECKS]
        else:
            console.print("Skipping simulated crashes: the backend does not use the node's disk.")
        if kills:
            roots = (str(root.absolute()), str(GIVEN))
            guarantees.append(_under_sigkill(roots, find_backend(storage), kills, seed))
        failed = sum(
            not _check_and_print(guarantee, next(directories), console) for guarantee in guarantees
        )
    console.print(f"{storage} passed {len(guarantees) - failed} of {len(guarantees)} checks.")
    raise SystemExit(1 if failed else 0)


def _on_directory(backend: Backend, check: Check) -> Guarantee:
    return Guarantee(
        guarantee_of(check), lambda folder: asyncio.run(check(OnDirectory(backend, folder)))
    )


def _on_simulated_disk(backend: Backend, check: CrashCheck, seed: int) -> Guarantee:
    def run(folder: Path) -> None:
        asyncio.run(check(OnSimulatedDisk(backend, folder), Random(seed)))

    return Guarantee(guarantee_of(check), run)


def _under_sigkill(roots: tuple[str, ...], program: str, kills: int, seed: int) -> Guarantee:
    def run(folder: Path) -> None:
        kill_repeatedly(ServerConfig(roots, program, folder), kills, seed)

    return Guarantee(_SIGKILL_GUARANTEE, run)


def _writes_to_disk(backend: Backend, folder: Path) -> bool:
    """Return whether the backend writes to the node's disk, where crashes can be simulated."""
    store = OnSimulatedDisk(backend, folder)

    async def use() -> None:
        await store.open()
        await store.put("k", "value", 0)
        await store.close()

    try:
        asyncio.run(use())
    except Exception:
        return False  # the checks will report the error
    return store.simulated.size > 0


def _check_and_print(guarantee: Guarantee, directory: Path, console: Console) -> bool:
    """Check one guarantee, print the verdict, and return whether it passed."""
    violation = _find_violation(guarantee, directory)
    verdict = Text("FAIL", "bold red") if violation else Text("PASS", "green")
    console.print(Text.assemble(verdict, "  ", guarantee.promise), soft_wrap=True)
    if violation:
        console.print(Text(f"      {violation}"), soft_wrap=True)
    return not violation


def _find_violation(guarantee: Guarantee, directory: Path) -> str:
    """Run a check and return its failure message, or "" if it passes."""
    directory.mkdir()
    try:
        guarantee.check(directory)
    except AssertionError as error:
        return str(error).partition("\nassert ")[0]
    except RPCError as error:
        return f"{type(error).__name__}: {error}"
    except Exception as problem:
        return explain(problem)
    return ""
