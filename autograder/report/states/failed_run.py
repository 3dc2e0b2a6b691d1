"""The `state` and `code` of a failed run's verdict, at the moment of the violation."""

from __future__ import annotations

import os
from collections.abc import Iterator

from autograder.catalog import given_file, own_files
from autograder.cluster.runner.runs import Outcome
from autograder.cluster.states import States
from autograder.failure import Failure
from autograder.report.failure_text import split_evidence
from autograder.report.states import text
from autograder.report.states.code_excerpt import Call, code_excerpt
from autograder.verdict import Verdict
from labs.node.hosts.control import CodePath

_SAME_MOMENT = 5_000  # microseconds


def summarize_state(outcome: Outcome) -> str:
    """Describe the state of the nodes that a failure involves, or return "" if none is recorded."""
    if outcome.states is None or outcome.verdict is not Verdict.FAIL:
        return ""
    from autograder.report.events.blame import relevant_nodes  # slow to import

    failure = outcome.failure
    relevant = relevant_nodes(outcome.seen, outcome.trace.events, [*outcome.history], failure)
    return text.summary(outcome.states, relevant, failure, _last_step(outcome, outcome.states))


def quote_code(outcome: Outcome) -> str:
    """Quote the student's code that led to a failure, or return "" if none is recorded."""
    states, failure = outcome.states, outcome.failure
    if states is None or failure is None or failure.stub or not states.has_all_paths:
        return ""
    rule = failure.rule.title if failure.rule else ""
    message = " ".join([split_evidence(outcome.seen)[0], failure.warning, failure.expected, rule])
    last = _last_step(outcome, states)
    calls = _until(states, [*_suspected_calls(outcome, states, failure)], last)
    return code_excerpt(states, calls, last, message, failure)


def _until(states: States, calls: list[Call], last_step: int) -> list[Call]:
    """Return the calls up to a step. A plain `def` takes a step per file operation, so it may finish."""
    earlier = [each for each in calls if each.step <= last_step]
    running = [
        each
        for each in earlier
        if each.step == earlier[-1].step
        and states.functions[each.path.function].lines[0].startswith("def ")
    ]
    for each in calls[len(earlier) :]:
        step = states.steps[each.step]
        if step.is_start or step.begin > states.steps[last_step].end + _SAME_MOMENT:
            break
        if any(map(each.continues, running)):
            earlier.append(each)
    return earlier


def _last_step(outcome: Outcome, states: States) -> int:
    moment = outcome.failure.moment if outcome.failure else None
    return len(states.steps) - 1 if moment is None else states.step_at(moment)


def _suspected_calls(outcome: Outcome, states: States, failure: Failure) -> Iterator[Call]:
    """Yield the calls in the student's files, on the nodes and clients that may be at fault."""
    named = ({*program} & {*failure.involved} or program for program in failure.suspects)
    ids = {failure.at_fault}.union(*named)
    files = {file for file, _ in states.functions if not os.path.exists(given_file(file))}
    files.update(failure.files or own_files())
    clients = {number: each.client for number, each in enumerate(outcome.history)}
    for index, step in enumerate(states.steps):
        for path in step.paths:
            owner = (
                step.node if path.invocation is None else clients.get(path.invocation, step.node)
            )
            if {owner, step.node} & ids and path.function[0] in files and not _is_routine(path):
                yield Call(index, owner, path)


def _is_routine(path: CodePath) -> bool:
    """Return whether a task was canceled before it began, or `Cluster.ask` only read a property."""
    effects, is_asked = path.visits[-1].effects, (path.invocation or 0) < 0
    if len(path.visits) == 1:
        return effects.startswith("raised ")
    return is_asked and len(path.visits) == 2 and effects.startswith("returned ")
