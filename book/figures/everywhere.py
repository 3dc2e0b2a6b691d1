"""Comparison of the same scenarios on different hosts and clocks."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from autograder.base.catalog import GIVEN
from autograder.base.verdict import Verdict
from autograder.cluster.errors import Unsupported
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test
from book.figures.runs import PROGRAMS

INFRASTRUCTURES = {  # label -> (host, clock)
    "one process, virtual time": ("inline", "virtual"),
    "processes, virtual time": ("process", "virtual"),
    "threads over TCP": ("thread", "wall"),
    "programs on stdin and stdout": ("command", "wall"),
}
ALL = tuple(INFRASTRUCTURES)
CANNOT = "cannot be tested"

Found = dict[str, dict[str, str]]


def everywhere(
    scenarios: Mapping[str, Test],
    passed: str = "passes",
    failed: str = "fails",
    root: Path = PROGRAMS,
    on: Sequence[str] = ALL,
) -> Found:
    """Run each scenario on each infrastructure, and return one row per scenario for `table`.

    Raises:
        AssertionError: If a verdict is neither PASS nor FAIL, which is an internal error.
    """
    labels = {Verdict.PASS: passed, Verdict.FAIL: failed}
    rows: Found = {name: {} for name in scenarios}
    for infrastructure in on:
        for name, verdict in judged(infrastructure, scenarios, root).items():
            assert verdict is not Verdict.UNKNOWN, f"{name} is undecided on {infrastructure}"
            rows[name][infrastructure] = CANNOT if verdict is None else labels[verdict]
    return rows


def judged(place: str, scenarios: Mapping[str, Test], root: Path) -> dict[str, Verdict | None]:
    """Return each scenario's verdict on one infrastructure, or None where it is unsupported."""
    settings = Settings(root, GIVEN, *INFRASTRUCTURES[place])
    if settings.clock == "virtual":
        return judged_by(settings, scenarios)
    with ThreadPoolExecutor(1) as executor:  # a notebook's thread already runs an event loop
        return executor.submit(judged_by, settings, scenarios).result()


def judged_by(settings: Settings, scenarios: Mapping[str, Test]) -> dict[str, Verdict | None]:
    """Return each scenario's verdict with the given settings."""
    runner = Runner(settings)
    try:
        return {name: verdict_of(runner, scenario) for name, scenario in scenarios.items()}
    finally:
        runner.close()


def verdict_of(runner: Runner, scenario: Test) -> Verdict | None:
    """Return a scenario's verdict, or None if the runner does not support it."""
    try:
        return runner.run_once(scenario, seed=1).verdict
    except Unsupported:
        return None
