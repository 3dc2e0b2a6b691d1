"""The pytest plugin that turns `--seeds N` into a sweep if N exceeds the default."""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from contextlib import closing
from typing import TYPE_CHECKING, TypeVar, cast

import pytest

from autograder.base.attached_debugger import is_debugger_attached
from autograder.base.verdict import Verdict
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.cluster.runner.outcome import Outcome, shortest_failure
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.variants import Test
from autograder.grading.options import lab_options
from autograder.grading.sweep.progress import Progress
from autograder.grading.sweep.summary import SweptTest, summary_lines
from autograder.grading.sweep.tally import Tally
from autograder.report.wrapping import wrap
from autograder.suites.seeds import SEEDS

if TYPE_CHECKING:
    from autograder.cluster.runner.pool import RunnerPool

SEEDS_HELP = (
    f"the number of runs per test (default: {SEEDS}, or 1 with --seed). With more than {SEEDS}, use "
    "all cores, show progress, group the failures, and keep the results on Ctrl-C"
)
CORES_HELP = f"use at most N cores with --seeds above {SEEDS} (default: all)"

ResultT = TypeVar("ResultT")


class Sweeps:
    """A pytest plugin that runs tests with many seeds, and summarizes the runs at the end.

    Raises:
        pytest.UsageError: If an option is invalid.
    """

    NAME = "autograder-sweeps"

    def __init__(self, config: pytest.Config) -> None:
        self._config = config
        self._requested: int = lab_options(config).seeds or 0
        self._cores: int | None = lab_options(config).cores
        if self._requested < 0:
            raise pytest.UsageError(f"--seeds must be at least 1, not {self._requested}")
        if self._cores is not None and self._cores < 1:
            raise pytest.UsageError(f"--cores must be at least 1, not {self._cores}")
        self._tests: dict[pytest.Item, SweptTest] = {}
        self._pool: RunnerPool | None = None
        self._is_interrupted = False

    @property
    def enabled(self) -> bool:
        """Whether tests run as sweeps. Grading, which has no terminal, and pytest-xdist never do."""
        return (
            self._requested > SEEDS
            and self._config.pluginmanager.has_plugin("terminalreporter")
            and not hasattr(self._config, "workerinput")
        )

    def run(
        self,
        item: pytest.Item,
        runner: Runner,
        test: Test,
        seeds: Sequence[int],
        command: Callable[[int], str],
    ) -> list[Outcome]:
        """Run a test with each seed, and return the outcomes with the one to report first.

        After Ctrl-C, it returns the finished runs if one of them failed, and otherwise skips the test.
        """
        tally = Tally(len(seeds), self._config.getoption("maxfail") or 0)
        self._tests[item] = SweptTest(item.name, tally, command)
        with closing(Progress(item, tally)) as progress:
            self.unless_interrupted(item, lambda: self._sweep(runner, test, seeds, tally, progress))
        if self._is_interrupted:
            tally.stopped = "interrupted"
            if not tally.failures():
                pytest.skip(tally.describe())
        outcomes = tally.outcomes()
        shortest = shortest_failure(outcomes)
        traced = self.unless_interrupted(item, lambda: _with_trace(runner, test, shortest))
        return [traced or shortest, *(other for other in outcomes if other is not shortest)]

    def unless_interrupted(self, item: pytest.Item, work: Callable[[], ResultT]) -> ResultT | None:
        """Return `work()`, or None if Ctrl-C is pressed during a sweep, now or earlier.

        The test can then still report its failure, and pytest stops after it.
        """
        if self._is_interrupted:
            return None
        try:
            return work()
        except KeyboardInterrupt:
            if item not in self._tests:
                raise
            self._is_interrupted = True
            item.session.shouldstop = "Ctrl-C"
            return None

    def _sweep(
        self, runner: Runner, test: Test, seeds: Sequence[int], tally: Tally, progress: Progress
    ) -> None:
        # In real time, parallel runs would slow each other down and change the results.
        # A debugger would stop in several processes at once, or in none.
        if CAN_FORK and runner.settings.clock == "virtual" and not is_debugger_attached():
            self._run_in_parallel(runner, test, seeds, tally, progress)
        while not tally.is_done:
            position = len(tally.counted)
            tally.add(position, runner.run_once(test, seeds[position]))
            progress.update()

    def _run_in_parallel(
        self, runner: Runner, test: Test, seeds: Sequence[int], tally: Tally, progress: Progress
    ) -> None:
        from autograder.cluster.runner.pool import RunnerPool  # only POSIX can use it

        if self._pool is None:
            self._pool = RunnerPool(runner.settings, self._cores)
        outputs: dict[int, str] = {}
        with closing(self._pool.run(test, seeds, runner.observer)) as runs:
            for finished in runs:
                if finished is not None:
                    printed = len(tally.counted)
                    outputs[finished.position] = finished.output
                    tally.add(finished.position, finished.outcome)
                    for position in range(printed, len(tally.counted)):
                        _print(outputs.pop(position))
                if tally.is_done:
                    break
                progress.update()

    def describe_runs(self, item: pytest.Item) -> str:
        """Return the field of a failure report that counts the runs, or "" outside a sweep."""
        test = self._tests.get(item)
        return "" if test is None else test.tally.describe()

    def discard(self, item: pytest.Item) -> None:
        """Omit a test from the summary."""
        self._tests.pop(item, None)

    def pytest_report_header(self) -> list[str]:
        """Explain that `-n` turns sweeps off."""
        if self.enabled and self._config.getoption("numprocesses", None):
            hint = "omit -n to see progress and count failed runs; --seeds uses all cores anyway"
            return [wrap(hint)]
        return []

    def pytest_sessionfinish(self) -> None:
        """Stop the pool's processes."""
        if self._pool is not None:
            self._pool.close()

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the number of failed runs, and a repeat command for each kind of failure."""
        tests = [test for test in self._tests.values() if test.tally.outcomes()]
        if tests:
            terminalreporter.section(f"results of --seeds {self._requested}")
            for line in summary_lines(tests, self._requested):
                terminalreporter.line(line)


def sweeps_of(config: pytest.Config) -> Sweeps:
    """Return the `Sweeps` of a pytest run."""
    return cast(Sweeps, config.pluginmanager.get_plugin(Sweeps.NAME))


def _with_trace(runner: Runner, test: Test, outcome: Outcome) -> Outcome:
    """Repeat a failed run from another process, because diagrams and minimizing need its trace."""
    if outcome.verdict is not Verdict.FAIL or outcome.trace.events:
        return outcome
    observer, runner.observer = runner.observer, None  # it has already seen this run
    try:
        rerun = runner.run_once(test, outcome.seed)
    finally:
        runner.observer = observer
    return rerun if (rerun.verdict, rerun.events) == (outcome.verdict, outcome.events) else outcome


def _print(text: str) -> None:
    if text:
        encoding = sys.stdout.encoding or "utf-8"
        print(text.encode(encoding, "backslashreplace").decode(encoding), end="", flush=True)
