"""The statements at which the search for a mistake begins, in the debugger and in the excerpt.

They are those behind the exception or the events that the check has rejected. If a check names no
event, the search begins at the suspects' last answer to the test, or else at their last action.
The last place to begin is the node's previous request.
"""

from __future__ import annotations

from autograder.base.failure import Failure, Kind, Traceback
from autograder.cluster.states import States
from autograder.report.diagram_input import Scene
from autograder.report.states.last_activity import LastActivity
from autograder.report.states.origins import sources_of
from autograder.report.states.rejected_statements import Opening, RejectedStatements

_MAX_OPENINGS = 4


def openings(scene: Scene) -> list[Opening]:
    """Return the places at which to begin, the most important first."""
    states, failure = scene.states, scene.failure
    if states is None or not states.steps:
        return []
    activity = LastActivity(scene, states)
    found = _rejected(RejectedStatements(scene, states), failure) if failure else []
    if not found and (answer := activity.last_answer()):
        found = [answer]
    if failure and failure.kind in (Kind.PROGRESS, Kind.COST):
        found = _with_repetition(found, activity.repeating())
    if not any(each.visit.call for each in found):
        found.insert(0, activity.last_action())
    distinct = {each.visit: each for each in reversed(found)}
    ordered = [each for each in found if distinct[each.visit] is each]
    found = sorted(ordered, key=lambda each: each.visit.call is None)[:_MAX_OPENINGS]
    return [*found, *filter(None, [activity.previous_request(found)])]


def with_source(states: States, found: list[Opening]) -> list[Opening]:
    """Add the statement that computed the first one's value, since a handler may only pass it on."""
    sources = sources_of(states, found[0].visit) if found and found[0].visit.call else []
    if len(sources) < 2 or (call := sources[-1].call) is None:
        return found
    return [found[0], Opening(sources[-1], f"{call.node} computed that result"), *found[1:]]


def _rejected(statements: RejectedStatements, failure: Failure) -> list[Opening]:
    traceback = explaining_traceback(failure)
    found = [statements.raising(traceback)] if traceback else []
    if not (traceback and failure.kind is Kind.ERROR):
        found += map(statements.behind, failure.rejected)
    return [each for each in found if each]


def _with_repetition(found: list[Opening], repeating: Opening | None) -> list[Opening]:
    """Add the statement that a stall repeats, or only its remark if its function is there already."""
    if repeating is None or repeating.visit.call is None:
        return found
    for index, each in enumerate(found):
        if each.visit.call and each.visit.call.function == repeating.visit.call.function:
            return [*found[:index], each._replace(remark=repeating.remark), *found[index + 1 :]]
    return [*found, repeating]


def explaining_traceback(failure: Failure) -> Traceback | None:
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
