"""The `--plan` option, which replays a minimized run as long as that run still fails."""

from __future__ import annotations

import argparse

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.replay import FaultReplay
from autograder.cluster.replay_plan import Plan, parse_plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import CLOCKS
from autograder.cluster.runner.variants import Test
from autograder.grading.optional_tests import reports_with
from autograder.report.wrapping import wrap

_PROPERTY = "plan_notice"


def plan_option(option: argparse.Namespace) -> Plan | None:
    """Return the minimized run given with `--plan`, if any. Raises `UsageError` if it is invalid."""
    if option.plan is None:
        return None
    if option.seed is None:
        raise pytest.UsageError("--plan requires the --seed that was printed with it")
    if (option.clock or CLOCKS[option.host][0]) != "virtual":
        raise pytest.UsageError("--plan needs virtual time: omit --host and --clock")
    try:
        return parse_plan(option.plan)
    except ValueError as problem:
        raise pytest.UsageError(f"--plan: {problem}") from None


def run_plan(item: pytest.Item, runner: Runner, test: Test, seed: int, plan: Plan) -> Outcome:
    """Replay a plan. If it no longer reproduces a failure, attach a notice and run the whole seed.

    After a change to the program or the suite, a plan may skip the very events that break the program,
    so its passing would mean nothing.
    """
    replay = FaultReplay(seed, plan)
    outcome = runner.run_again(test, seed, replay)
    if outcome.verdict is not Verdict.PASS and replay.fits:
        return outcome
    problem = "no longer fails" if replay.fits else "names messages or rounds that did not occur"
    notice = (
        f"--plan no longer fits this run: it {problem}. Your program or the autograder has changed "
        f"since the plan was printed, so the whole of seed {seed} was run instead."
    )
    item.user_properties.append((_PROPERTY, notice))
    return runner.run_once(test, seed)


def ran_whole_seed(item: pytest.Item) -> bool:
    """Return whether `run_plan` has given up a test's plan."""
    return any(name == _PROPERTY for name, _ in item.user_properties)


class PlanNotices:
    """A pytest plugin that prints the notices of `run_plan`."""

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print each notice below the test results."""
        for test, text in reports_with(terminalreporter, _PROPERTY):
            terminalreporter.line(wrap(f"{test}: {text}"), yellow=True)
