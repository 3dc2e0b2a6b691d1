"""Walks through the recorded calls: along one call, into its callees, and back in time."""

from __future__ import annotations

from collections.abc import Iterator, Sequence

from autograder.checkers.history import Operation
from autograder.cluster.execution import Call, Visit, index_of
from autograder.cluster.states import States
from labs.node.hosts.control import Ending

_SAME_MOMENT = 2_000  # microseconds by which a node's clock can differ from the trace's


def owner_of(call: Call, operations: Sequence[Operation]) -> str:
    """Return the ID of the client whose operation a call belongs to, or else that of its node."""
    number = -1 if call.invocation is None else call.invocation
    return operations[number].client if 0 <= number < len(operations) else call.node


def owners_of(visit: Visit, operations: Sequence[Operation]) -> set[str]:
    """Return the IDs by which a failure can name the node or the client that ran a statement."""
    return {visit.call.node, owner_of(visit.call, operations)} if visit.call else set()


def visits_until(states: States, end: int, begin: int = 0) -> Iterator[Visit]:
    """Yield the statements of the steps that began in a period, latest first."""
    for index in range(states.step_at(end), -1, -1):
        if states.steps[index].end < begin - _SAME_MOMENT:
            return
        yield from reversed(states.steps[index].visits[1:])


def path_to(visit: Visit) -> list[Visit]:
    """Return the statements of a call that led to one of them, latest first, without the `def`.

    Of a loop, this has only the last iteration.
    """
    assert visit.call is not None
    path, visits, below = [visit], visit.call.visits, visit.call.function.last + 1
    for index in range(index_of(visit), -1, -1):
        each = visits[index]
        is_skipped = each.ending in (Ending.FALSE, Ending.EXHAUSTED)
        ends_loop = index and is_skipped and visits[index - 1].first > each.first
        if each.first < below and not ends_loop:
            path += [each] * (each.first != visit.first)
            below = each.first
    return [each for each in path if each.first != visit.call.function.first or each is visit]


def last_in_step(visit: Visit) -> Visit:
    """Return the last statement that a visit's call runs in the same step.

    A loop that begins its next iteration only to wait, as a ticker does, ends with the previous one.
    """
    visits = visit.call.visits if visit.call else [visit]
    start = end = index_of(visit) if visit.call else 0
    while end + 1 < len(visits) and visits[end + 1].step == visit.step:
        end += 1
    jumps = (n for n in range(end - 1, start - 1, -1) if visits[n].first > visits[n + 1].first)
    is_idle = visits[end].ending is Ending.WAITS and not visits[end].sent
    return visits[next(jumps, end) if is_idle else end]


def nested_calls(visit: Visit) -> list[Call]:
    """Return the calls for which a statement has waited, latest first."""
    return [call for part in visit.whole() for call in part.callees if call.is_nested][::-1]


def outermost(visit: Visit) -> Visit:
    """Return the last statement in a step of the handler or task that a statement belongs to."""
    call = visit.call
    while call and call.is_nested and call.caller:
        call = call.caller.call
    own = reversed(call.visits if call else ())
    return last_in_step(next((each for each in own if each.order <= visit.order), visit))


def innermost(visit: Visit) -> Visit:
    """Return the statement at which a waiting call's innermost callee waits."""
    callees = (call for part in visit.whole() for call in part.callees)
    waiting = next((each for each in callees if each.is_nested and not each.is_over), None)
    return innermost(waiting.visits[-1]) if waiting else visit
