"""The overhead of the sandbox when starting a node and when running a suite."""

from __future__ import annotations

import tempfile
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from statistics import median

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.cluster import Cluster
from autograder.cluster.errors import HarnessFault
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.testing import suite_of
from tests.bench.harness import ROOT, MeteredHost, cores, first_core, pin
from tests.bench.results import Row, at_most

# the levels with overhead; the first is the usual one
LEVELS = ("namespaces", "mounts", "landlock")
MAX_START_MS = 12
MAX_SLOWDOWN = 1.05  # relative to no sandbox


def measure(quick: bool) -> list[Row]:
    """Time node starts and the lock suite at each sandbox level and without a sandbox, alternately."""
    with ExitStack() as stack:
        starters = stack.enter_context(runners(ROOT))
        starts = {
            name: median(samples)
            for name, samples in measure_each(starters, time_start, 15 if quick else 80)
        }
        suites = stack.enter_context(runners(REPOSITORY / "solutions"))
        suite_times = dict(measure_each(suites, time_suite, 2 if quick else 8))
    rows = []
    for name in starters:
        if name == "none":
            continue
        times = starts[name] / starts["none"]
        note = f"{times:.2f} times the {1000 * starts['none']:.1f} ms without a sandbox"
        row = Row(
            f"start of a node, {name}", 1000 * starts[name], "ms", at_most(MAX_START_MS), note
        )
        cost = min(suite_times[name]) / min(suite_times["none"])  # the rounds with the least noise
        rows += [row, Row(f"lock suite, {name} / no sandbox", cost, "times", at_most(MAX_SLOWDOWN))]
    return rows


@contextmanager
def runners(root: Path) -> Iterator[dict[str, Runner]]:
    """Yield a runner for each available sandbox level and for `none`, all on the same core."""
    before, by_level = cores(), dict[str, Runner]()
    try:
        for name in (*LEVELS, "none"):
            runner = by_level[name] = Runner(
                Settings(root, GIVEN, sandbox_levels=(name,)), first_core()
            )
            try:
                runner.sandbox()
            except HarnessFault:
                by_level.pop(name).close()
        yield by_level
    finally:
        for runner in by_level.values():
            runner.close()
        pin(before)


def measure_each(
    runners: dict[str, Runner], measured: Callable[[Runner], float], rounds: int
) -> Iterator[tuple[str, list[float]]]:
    """Measure every runner in every round, and yield each level with its samples."""
    samples: dict[str, list[float]] = {name: [] for name in runners}
    for _ in range(rounds):
        for name, runner in runners.items():
            samples[name].append(measured(runner))
    yield from samples.items()


def time_start(runner: Runner) -> float:
    """Return the seconds from a request to start a node until its first report."""

    async def test(cluster: Cluster, meter: MeteredHost) -> None:
        await cluster.start("chatter/nodes.py:Ponger")
        await cluster.crash(await cluster.start("chatter/nodes.py:Ponger"))

    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        cluster = runner.cluster(1, Path(folder))
        meter = MeteredHost(cluster.host)
        cluster.host = meter
        try:
            cluster.run(test(cluster, meter))
        finally:
            cluster.close()
    return meter.starts[-1]


def time_suite(runner: Runner) -> float:
    """Return the real time that the lock suite takes on one seed."""
    return sum(runner.run_once(test, 1).real_seconds for test in suite_of("lock").values())
