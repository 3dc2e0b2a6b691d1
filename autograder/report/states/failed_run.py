"""The `state` and `code` of a failed run's verdict, at the moment of the violation."""

from __future__ import annotations

from autograder.base.verdict import Function, Verdict
from autograder.cluster.runner.outcome import Outcome
from autograder.cluster.states import States
from autograder.report.diagram_input import Scene
from autograder.report.states import text
from autograder.report.states.code_excerpt import code_excerpt
from autograder.report.states.edits import Edits
from autograder.report.states.opening import openings


def summarize_state(outcome: Outcome) -> str:
    """Describe the state of the nodes that a failure involves, or return "" if none is recorded."""
    if outcome.states is None or outcome.verdict is not Verdict.FAIL:
        return ""
    from autograder.report.events.blame import relevant_nodes  # slow to import

    failure = outcome.failure
    relevant = relevant_nodes(outcome.seen, outcome.trace.events, [*outcome.history], failure)
    return text.summary(outcome.states, relevant, failure, _last_step(outcome, outcome.states))


def quote_calls(outcome: Outcome, edits: Edits | None = None) -> tuple[Function, ...]:
    """Quote the student's code that led to a failure, if any is recorded."""
    states, failure, operations = outcome.states, outcome.failure, [*outcome.history]
    if states is None or failure is None or failure.stub:
        return ()
    events = outcome.trace.events
    scene = Scene("", events=events, operations=operations, states=states, failure=failure)
    return code_excerpt(states, openings(scene), operations, edits)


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
