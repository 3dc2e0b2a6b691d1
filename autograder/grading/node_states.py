"""The nodes' state in pytest: in each failure report, and through `--state-at` and `--break-at`."""

from __future__ import annotations

import argparse
from collections.abc import Iterator
from dataclasses import replace
from typing import cast

import pytest

from autograder.base.attached_debugger import is_debugger_attached
from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.replay_plan import Plan
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.runner.recording import MAX_RECORDED_EVENTS, with_states
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import CLOCKS
from autograder.cluster.runner.variants import Test
from autograder.cluster.states import States
from autograder.grading.explaining import CHOSEN, can_defer, explains_every_problem
from autograder.grading.failure_pages import failure_pages
from autograder.grading.instructor_tests import lab_name
from autograder.grading.optional_tests import reports_with
from autograder.grading.options import lab_options
from autograder.grading.suite_session import is_students_test
from autograder.report.states import text
from autograder.report.states.moments import Moment, NoSuchMoment, parse_moment
from autograder.report.summary import preference, problem_of

REPLAY_EVENTS = MAX_RECORDED_EVENTS  # in the longest run that grading or the workspace replays
NOT_RECORDED = "Not recorded, because the run is too long. To record it, add --pictures DIR."
STUCK = "Not recorded, because a replay would get stuck too."
STATE_AT_HELP = (
    "print the nodes' state at a time (1.6869), after a message ('#36') or at the end (end) of the run "
    "with --seed. For one node in full, write n1@MOMENT. May be repeated"
)
BREAK_AT_HELP = "open pdb in your code, in the step at a moment; see --state-at"
_PROPERTY = "node_states"


class NodeStates:
    """A pytest plugin that replays runs to record the nodes' state.

    Raises:
        pytest.UsageError: If an option is invalid.
    """

    NAME = "autograder-states"

    def __init__(self, config: pytest.Config) -> None:
        option = lab_options(config)
        self._config = config
        self._clearest: dict[object, TestVerdict] = {}  # so far, by lab and perhaps by problem
        self._printed = [_parse("--state-at", each) for each in option.state_at]
        self._stop = None if option.break_at is None else _parse("--break-at", option.break_at)
        self._records_all = bool(option.pictures or option.logs)
        if self._printed or self._stop:
            _select_one_run(option, "--break-at" if self._stop else "--state-at")

    def record(
        self, runner: Runner, test: Test, outcome: Outcome, plan: Plan | None, is_shown: bool = True
    ) -> Outcome:
        """Return an outcome with its states, if it is a shown failure or an option needs them."""
        if self._printed or self._stop:
            return with_states(runner, test, outcome, plan, around=None)
        if not _can_replay(runner, outcome):
            return replace(outcome, states=States(notice=STUCK)) if outcome.is_stuck else outcome
        is_affordable = failure_pages(self._config).is_own or not _is_long(outcome)
        if self._records_all or (is_shown and _has_use(runner, outcome) and is_affordable):
            return with_states(runner, test, outcome, plan)
        return outcome if is_affordable else replace(outcome, states=States(notice=NOT_RECORDED))

    def may_be_shown(self, item: pytest.Item, verdict: TestVerdict, is_replayable: bool) -> bool:
        """Return whether a failure was chosen or, if the choice cannot wait, is the clearest so far.

        It cannot wait for a run that is too expensive to repeat, because this one is then the last.
        """
        if (can_defer(item) and is_replayable) or verdict.failure is None:
            return CHOSEN in item.stash
        key = lab_name(item.path), explains_every_problem(item.config) and problem_of(verdict)
        clearest = self._clearest.get(key, verdict)
        if is_students_test(item) or CHOSEN in item.stash:
            return True
        self._clearest[key] = min(verdict, clearest, key=preference)
        return self._clearest[key] is verdict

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


def _can_replay(runner: Runner, outcome: Outcome) -> bool:
    repeats = runner.settings.clock == "virtual" and not outcome.is_stuck
    return repeats and outcome.verdict is Verdict.FAIL and bool(outcome.trace.events)


def is_worth_replaying(runner: Runner, outcome: Outcome) -> bool:
    """Return whether a run is a failure within the budget."""
    return _has_use(runner, outcome) and not _is_long(outcome)


def _is_long(outcome: Outcome) -> bool:
    return len(outcome.trace.events) > REPLAY_EVENTS


def _has_use(runner: Runner, outcome: Outcome) -> bool:
    """Return whether a replay would help. For a stub, the message is enough."""
    if runner.settings.host == "inline" and is_debugger_attached():
        return False  # the replay would stop at the breakpoints again
    return _can_replay(runner, outcome) and not (outcome.failure and outcome.failure.stub)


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
