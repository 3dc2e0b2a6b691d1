"""The `state` and `code` of a failed run's verdict, at the moment of the violation."""

from __future__ import annotations

import os
from collections.abc import Iterator

from autograder.base.catalog import given_file, own_files
from autograder.base.failure import Failure, Kind, Traceback
from autograder.base.verdict import Function, Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.states import States
from autograder.report.code_text import format_excerpt
from autograder.report.failure_text import observed_text
from autograder.report.states import text
from autograder.report.states.calls import Call
from autograder.report.states.code_excerpt import code_excerpt, handling_excerpt, stack_excerpt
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
    """Return the text of `quote_calls`."""
    return format_excerpt(quote_calls(outcome))


def quote_calls(outcome: Outcome) -> tuple[Function, ...]:
    """Quote the student's code that led to a failure, if any is recorded."""
    states, failure = outcome.states, outcome.failure
    if states is None or failure is None or failure.stub or not states.has_all_paths:
        return ()
    calls = [*_own_calls(outcome, states, failure)]
    if traceback := _explaining_traceback(failure):
        own = [
            each for each in calls if traceback.node in (each.owner, states.steps[each.step].node)
        ]
        return stack_excerpt(states, own, traceback)
    step = failure.missed_reset and _receiving_step(states, *failure.missed_reset)
    if step and (handling := handling_excerpt(states, _begun_in(states, calls, step))):
        return handling
    rule = failure.rule.title if failure.rule else ""
    observed = observed_text(outcome.seen, failure)
    message = " ".join([observed, failure.warning, failure.expected, rule])
    named = ({*program} & {*failure.involved} or program for program in failure.suspects)
    ids = {failure.at_fault}.union(*named)
    suspected = [each for each in calls if {each.owner, states.steps[each.step].node} & ids]
    last = _last_step(outcome, states)
    return code_excerpt(states, _until(states, suspected, last), last, message, failure)


def _explaining_traceback(failure: Failure) -> Traceback | None:
    """Return the exception that is the failure or its likely cause.

    A check may have found an earlier mistake behind the exception that ended the run. An `RPCError`
    that ended a task explains only why something did not happen.
    """
    if failure.traceback and failure.kind is Kind.ERROR:
        return failure.traceback
    for task in failure.failed_tasks[:1]:
        is_cause = not task.is_routine or (failure.kind is Kind.PROGRESS and not task.is_minor)
        if is_cause and task.raised.frames:
            return task
    return None


def _receiving_step(states: States, node: str, now: int) -> int | None:
    """Return the step in which a node handled the message that arrived at a time."""
    steps = enumerate(states.steps)
    return next((n for n, e in steps if e.node == node and e.received and e.begin >= now), None)


def _begun_in(states: States, calls: list[Call], step: int) -> list[Call]:
    """Return the last record of each call that began in a step, so not that of a task that woke up."""
    node, newest = states.steps[step].node, 0
    for each in states.steps[:step]:
        if each.node == node:  # a node numbers its calls from its last start
            newest = max([0 if each.is_start else newest, *(path.call for path in each.paths)])
    begun = (each for each in calls if each.step == step and each.path.call > newest)
    return [*{each.path.call: each for each in begun}.values()]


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
    if moment is None:
        return len(states.steps) - 1
    step = states.step_at(moment)
    # A client's next operation begins in the microsecond in which the previous one returns.
    if step > 0 and any(each.returned == moment for each in outcome.history):
        previous, current = states.steps[step - 1 : step + 1]
        if previous.end == current.begin == moment < current.end and not current.received:
            return step - 1
    return step


def _own_calls(outcome: Outcome, states: States, failure: Failure) -> Iterator[Call]:
    """Yield the calls in the student's files."""
    files = {file for file, _ in states.functions if not os.path.exists(given_file(file))}
    files.update(own_files() if _explaining_traceback(failure) else failure.files or own_files())
    clients = {number: each.client for number, each in enumerate(outcome.history)}
    for index, step in enumerate(states.steps):
        for path in step.paths:
            owner = (
                step.node if path.invocation is None else clients.get(path.invocation, step.node)
            )
            if path.function[0] in files and not _is_routine(path):
                yield Call(index, owner, path)


def _is_routine(path: CodePath) -> bool:
    """Return whether a task was canceled before it began, or `Cluster.ask` only read a property."""
    last, is_asked = path.visits[-1], (path.invocation or 0) < 0
    if len(path.visits) == 1:
        return last.has_raised
    return is_asked and len(path.visits) == 2 and last.has_returned
