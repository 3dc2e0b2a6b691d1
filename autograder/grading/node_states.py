"""The nodes' state in pytest: in each failure report, and through `--state-at` and `--break-at`."""

from __future__ import annotations

import argparse
import math
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import cast

import pytest

from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.recording import with_states
from autograder.cluster.runner.runs import CLOCKS, Outcome, Runner, Test
from autograder.cluster.shrinking.search import cost_of
from autograder.cluster.states import States
from autograder.grading.optional_tests import reports_with
from autograder.grading.options import lab_options
from autograder.report.states import text
from autograder.report.states.moments import Moment, NoSuchMoment, parse_moment
from autograder.report.summary import preference, problem_of
from autograder.verdict import TestVerdict, Verdict

REPLAY_SECONDS = 5.0  # real time per process for the replays that no option has asked for
NOT_RECORDED = "Not recorded, to save time."
STATE_AT_HELP = (
    "print the nodes' state at a time (1.6869), after a message ('#36') or at the end (end) of the run "
    "with --seed. For one node in full, write n1@MOMENT. May be repeated"
)
BREAK_AT_HELP = "open pdb in your code, in the step at a moment; see --state-at"
_RESERVED_SECONDS = 4.0  # of `REPLAY_SECONDS`, for the failures that a report shows in full
_SLOWDOWN = 3  # the usual cost of a replay, relative to the run
_PROPERTY = "node_states"


class NodeStates:
    """A pytest plugin that replays runs to record the nodes' state.

    Attributes:
        seconds_left: The real time that replays of failed runs may still take.

    Raises:
        pytest.UsageError: If an option is invalid.
    """

    NAME = "autograder-states"

    def __init__(self, config: pytest.Config) -> None:
        option = lab_options(config)
        self._config = config
        self._shown: dict[object, TestVerdict] = {}  # so far, by problem
        self._printed = [_parse("--state-at", each) for each in option.state_at]
        self._stop = None if option.break_at is None else _parse("--break-at", option.break_at)
        self.seconds_left = math.inf if option.pictures or option.logs else REPLAY_SECONDS
        if self._printed or self._stop:
            _select_one_run(option, "--break-at" if self._stop else "--state-at")

    def record(
        self,
        runner: Runner,
        test: Test,
        outcome: Outcome,
        plan: Plan | None,
        verdict: TestVerdict | None = None,
    ) -> Outcome:
        """Return a reported outcome with its states, if it failed or an option needs them.

        A report shows one failure per problem, so the others may use only part of the time.
        """
        if self._printed or self._stop:
            return with_states(runner, test, outcome, plan)
        if outcome.verdict is not Verdict.FAIL or not outcome.trace.events or outcome.is_stuck:
            return outcome
        if runner.settings.clock != "virtual":
            return outcome
        if self.seconds_left < math.inf and outcome.failure and outcome.failure.stub:
            return outcome  # the message is enough, so the budget is kept for real failures
        # The run's real time would include its other variants, the zygotes' start and any stall.
        cost = cost_of(replace(outcome, events=len(outcome.trace.events)))
        is_shown = verdict is None or self._leads_its_problem(verdict)
        seconds = self.seconds_left - (0 if is_shown else _RESERVED_SECONDS)
        if verdict is not None and verdict.smaller:  # it replaces a report that may have had state
            seconds = max(seconds, REPLAY_SECONDS / 2)
        if cost * _SLOWDOWN > seconds:
            return replace(outcome, states=States(notice=NOT_RECORDED))
        started = time.monotonic()
        outcome = with_states(runner, test, outcome, plan, seconds)
        self.seconds_left -= time.monotonic() - started
        return outcome

    def _leads_its_problem(self, verdict: TestVerdict) -> bool:
        problem = problem_of(verdict)
        self._shown[problem] = min(self._shown.get(problem, verdict), verdict, key=preference)
        return self._shown[problem] is verdict

    def inspect(
        self, item: pytest.Item, runner: Runner, test: Test, outcome: Outcome, plan: Plan | None
    ) -> None:
        """Describe a recorded run for `--state-at`, and replay it under pdb for `--break-at`."""
        states = outcome.states or States()
        lines = [each for moment in self._printed for each in _describe(moment, states, outcome)]
        if self._stop is not None:
            from autograder.grading.debugger import debug  # pdb is slow to import

            try:
                step = self._stop.find(states, outcome.trace.events)
                debug(self._config, runner, test, outcome, plan, step, self._stop.owner)
            except NoSuchMoment as reason:
                lines.append(f"--break-at {self._stop.text}: {reason}")
        if lines:
            item.user_properties.append((_PROPERTY, "\n".join(lines)))

    def pytest_terminal_summary(self, terminalreporter: pytest.TerminalReporter) -> None:
        """Print the output of `inspect` below the test results."""
        for test, described in reports_with(terminalreporter, _PROPERTY):
            terminalreporter.write_sep("=", f"state in {test}")
            terminalreporter.line(str(described))


def node_states(config: pytest.Config) -> NodeStates:
    """Return the `NodeStates` of a pytest run."""
    return cast(NodeStates, config.pluginmanager.get_plugin(NodeStates.NAME))


def _parse(option: str, value: str) -> Moment:
    try:
        return parse_moment(value)
    except ValueError as problem:
        raise pytest.UsageError(f"{option}: {problem}") from None


def _select_one_run(option: argparse.Namespace, name: str) -> None:
    """Make sure that the reported run is the one whose times and message numbers the student has."""
    if option.seed is None or (option.seeds or 1) > 1:
        raise pytest.UsageError(
            f"{name} needs one run: add it to a repeat command, which has --seed"
        )
    if (option.clock or CLOCKS[option.host][0]) != "virtual":
        raise pytest.UsageError(f"{name} needs virtual time: omit --host and --clock")
    if option.break_at is not None and getattr(option, "numprocesses", None):
        raise pytest.UsageError("--break-at needs the terminal: omit -n")
    option.minimize = 0


def _describe(moment: Moment, states: States, outcome: Outcome) -> Iterator[str]:
    """Yield the lines for `--state-at`: the step at a moment, and then the state after it."""
    yield f"--- at {moment.text} ---"
    try:
        cursor = moment.find(states, outcome.trace.events)
    except NoSuchMoment as reason:
        yield str(reason)
        return
    owners = list(states.owners)
    if moment.owner is not None:
        owners = [moment.owner]
    elif moment.message is not None:
        owners = [id for id in owners if states.processes[id] == states.steps[cursor].node]
    step = cursor if moment.owner is None else states.last_step(moment.owner, cursor)
    yield from () if step is None else text.describe_step(states, step)
    for id in owners:
        yield from text.describe_owner(states, id, cursor, in_full=moment.owner is not None)
    if states.notice:
        yield states.notice
