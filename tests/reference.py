"""The pytest plugin that runs the suites on the reference solutions and requires every point.

With `pytest solutions -p tests.reference`, a test's first seed runs on processes, as it does in a
grade, and then inline, where it must give the same traces and histories. The other seeds run only
inline, which is cheaper, unless only processes can judge the test. `--prefer-inline` treats the first
seed like the others. `--short` is for the fast tier: it leaves out every long test that is not the first of
its module, and every variant but a test's first.

The suites are expensive, so these runs also check three of their properties. A long test has only one
seed, so it must ignore the network profile. And without `--prefer-inline`, a test must inject the faults
that the book's guarantee table claims for it, and must need no file that a handout of its lab lacks.
"""

from __future__ import annotations

from collections.abc import Generator
from dataclasses import replace
from pathlib import Path
from unittest.mock import patch

import pytest

from autograder.base.catalog import own_files
from autograder.base.verdict import Verdict
from autograder.cluster.network import Network
from autograder.cluster.runner.decorators import fallback_of
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from autograder.cluster.runner.variants import Test, variants_of
from autograder.grading.suite_session import suite_session, worker_cpu
from autograder.suites.seeds import LONG
from autograder.suites.support.marks import needs_processes
from autograder.testing import suite_of
from tests import reference_runs
from tests.helpers import first_difference, recording
from tests.mutants.runner import HybridRunner
from tests.reference_runs import SOLUTIONS, ReferenceRun, counting_steps, trace_hash
from tests.suites.claimed_faults import false_claims
from tests.suites.handed_out import require_handed_out, watching_files


class _ReferenceRunner(Runner):
    def __init__(self, settings: Settings, core: int | None, process_runs: int) -> None:
        super().__init__(settings, core)
        self._stage = HybridRunner(settings.root, core)
        self._inline = Runner(replace(settings, host="inline"))
        self._process_runs = process_runs
        self.lab = ""  # of the current test

    def _repeat_inline(self, test: Test, seed: int, on_processes: list[list[bytes]]) -> None:
        """Require the same run as on processes, and save its summary."""
        with watching_files() as files, counting_steps() as count, recording(self._inline) as runs:
            outcome = self._inline.run_once(test, seed)
        difference = first_difference(on_processes, runs)
        assert not difference, f"seed {seed} runs differently on the two hosts: {difference}"
        # The other tests may use the student's lower labs. `test_export.py` runs them without those.
        if test.__name__ in suite_of(self.lab) and not fallback_of(test):
            require_handed_out(files, self.lab)
        own = [file for file in own_files() if SOLUTIONS / file in files]
        self._save(test, outcome, ReferenceRun(count.steps, own, trace_hash(outcome.trace)))

    def _save(self, test: Test, outcome: Outcome, run: ReferenceRun) -> None:
        if outcome.verdict is Verdict.PASS and self.settings.root == SOLUTIONS:
            reference_runs.save(self.lab, test.__name__, outcome.seed, run)

    def run_once(self, test: Test, seed: int, root: Path | None = None) -> Outcome:
        outcome = super().run_once(test, seed, root)
        if outcome.verdict is Verdict.PASS:
            assert false_claims(self.lab, test.__name__, outcome.trace.events) == []
        return outcome

    def run(self, test: Test, run_seeds: list[int]) -> list[Outcome]:
        with counting_steps() as count, recording(self) as runs:
            on_processes = super().run(test, run_seeds[: self._process_runs])
        if on_processes and needs_processes.mark in getattr(test, "pytestmark", ()):
            self._save(test, on_processes[0], ReferenceRun(count.steps, [*own_files()]))
        elif on_processes:
            self._repeat_inline(test, run_seeds[0], runs)
        inline = (
            self._stage.run(test, seed, self.settings.root, inline=True)
            for seed in run_seeds[self._process_runs :]
        )
        return [*on_processes, *(outcome.without_trace() for outcome in inline)]

    def close(self) -> None:
        self._stage.close()
        self._inline.close()
        super().close()


def pytest_addoption(parser: pytest.Parser) -> None:
    parser.addoption(
        "--prefer-inline", action="store_true", help="use processes only for tests that need them"
    )
    parser.addoption("--short", action="store_true", help="run a sample of each suite's modules")


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Function]) -> None:
    if not config.option.short:
        return
    first = {item.path: item for item in reversed(items)}
    omitted = [item for item in items if _is_long(item) and item is not first[item.path]]
    config.hook.pytest_deselected(items=omitted)
    items[:] = [item for item in items if item not in omitted]
    for item in items:
        del variants_of(item.obj)[1:]


def _is_long(item: pytest.Item) -> bool:
    return item.name in LONG.get(item.path.parent.name, ())


def pytest_collection_finish(session: pytest.Session) -> None:
    config = session.config
    judge = suite_session(config)
    process_runs = 0 if config.option.prefer_inline else 1
    judge.runner = _ReferenceRunner(judge.settings, worker_cpu(config), process_runs)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_call(item: pytest.Item) -> Generator[None, None, None]:
    suite_session(item.config).runner.lab = item.path.parent.name
    if not _is_long(item):
        return (yield)
    refusal = AssertionError("a test in LONG must not depend on the network profile")
    with patch.object(Network, "_install_profile", side_effect=refusal):
        return (yield)


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Fail a skipped test, because it earns no points."""
    report = yield
    if report.skipped:
        report.outcome, report.longrepr = "failed", f"skipped, so without points: {report.longrepr}"
    return report
