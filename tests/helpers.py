"""Shared test helpers that write small solution directories and run cluster tests on them."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from itertools import chain, zip_longest
from pathlib import Path
from textwrap import dedent
from unittest.mock import patch

from autograder.base.catalog import GIVEN
from autograder.cluster.hosts.zygote import Zygotes
from autograder.cluster.network_profile import NetworkProfile, seed_for_run
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test

STARTUP = Path(__file__).with_name("startup")


def write_root(folder: Path, files: Mapping[str, str]) -> Path:
    """Write dedented files into a solution directory, and return the directory."""
    for name, text in files.items():
        path = folder / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(dedent(text), encoding="utf-8")
    return folder


@contextmanager
def runner(root: Path, host: str = "process", clock: str = "virtual") -> Iterator[Runner]:
    """Yield a runner for a solution directory, and close it afterward."""
    created = Runner(Settings(root, GIVEN, host, clock))
    try:
        yield created
    finally:
        created.close()


SHARED_RUNNERS: dict[str, Runner] = {}  # the session's runners, by clock; see tests/conftest.py


class BorrowingRunner(Runner):
    """A runner with its own settings and code cache, which forks its nodes from another's zygotes.

    The default lender is the session's runner, whose nodes can read every temporary directory.
    """

    def __init__(
        self, settings: Settings, processor: int | None = None, lender: Runner | None = None
    ) -> None:
        super().__init__(settings, processor)
        self._lender = lender or SHARED_RUNNERS[settings.clock]

    def _start_zygotes(self) -> Zygotes:
        return self._lender._start_zygotes()

    def folder(self) -> str:
        return self._lender.folder()


USUAL_SEED = seed_for_run(
    1, NetworkProfile.USUAL.value
)  # a seed that selects the usual network profile


def run_on(
    root: Path, test: Test, seed: int = 1, host: str = "process", clock: str = "virtual"
) -> Outcome:
    """Run a cluster test once. Temporary solution directories share one pair of zygotes."""
    shared = SHARED_RUNNERS.get(clock)
    if host == "process" and shared and root.is_relative_to(shared.settings.root):
        return shared.run_once(test, seed, root)
    with runner(root, host, clock) as created:
        return created.run_once(test, seed)


@contextmanager
def recording(active: Runner) -> Iterator[list[list[bytes]]]:
    """Yield a list that gets the trace and the history of each cluster that the runner runs."""
    runs: list[list[bytes]] = []
    run_variant = active._run_variant
    folder = re.compile(re.escape(active.folder()).encode() + rb"/\w+")

    def run_and_record(*arguments):
        outcome = run_variant(*arguments)
        lines = [*outcome.trace.lines(), *(repr(each).encode() for each in outcome.history)]
        runs.append([folder.sub(b"FOLDER", line) for line in lines])
        return outcome

    with patch.object(active, "_run_variant", run_and_record):
        yield runs


def first_difference(first: list[list[bytes]], second: list[list[bytes]]) -> str:
    """Describe the first line in which two results of `recording` differ, or return ""."""
    pairs = zip_longest(chain(*first), chain(*second))
    return next((f"{one!r:.300} and {other!r:.300}" for one, other in pairs if one != other), "")
