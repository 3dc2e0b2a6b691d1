"""Translation of operations into calls, the units that the linearizability search orders.

A completed operation becomes one required call. An operation with an unknown outcome becomes an
optional call, because it may never have taken effect.
"""

from __future__ import annotations

from typing import Any

from msgspec import Struct
from msgspec.structs import replace

from autograder.base.error_codes import DEFINITE
from autograder.checkers.history import Operation
from autograder.checkers.model import ANY, REFUSED, Model, Refused
from autograder.checkers.timeline import FOREVER, Subhistory, Timeline


class Call(Struct, frozen=True, gc=False):
    """An operation as the linearizability search sees it, with the times when it may take effect.

    Times are given as slots, the intervals between consecutive invocations (see `Timeline`).

    Attributes:
        first: The earliest slot.
        last: The latest slot.
        operation: The operation to apply.
        response: The response that the model must return at the linearization point.
        pure: Whether the call leaves the state unchanged wherever it is linearized.
        optional: Whether the call may be omitted.
        again: Whether the call may take effect more than once.
        after: The first slot of a call that must precede this one although their slots overlap, or -1.
    """

    first: int
    last: int
    operation: Operation
    response: Any
    pure: bool = False
    optional: bool = False
    again: bool = False
    after: int = -1


def is_definite(error: int) -> bool:
    """Return whether an error code guarantees that the operation did not and will not take effect."""
    return error in DEFINITE


def is_open(operation: Operation) -> bool:
    """Return whether an operation's outcome is unknown: it has no response, or an indefinite error."""
    error = operation.error
    return operation.returned is None or (error is not None and not is_definite(error))


def succeeded(operation: Operation) -> bool:
    """Return whether an operation has a response that is not an error."""
    return operation.returned is not None and operation.error is None


def calls_of(part: Subhistory, model: Model) -> list[Call]:
    """Convert a subhistory to the `Call`s that the search must order, earliest invocation first."""
    operations, last, touching = part.timeline
    free = [
        replace(call, first=-1, last=FOREVER, optional=True, again=part.again)
        for i in part.free
        for call in _operation_calls(operations[i], i, last[i], model)
        if not call.pure
    ]
    calls, reads, response = [], model.reads, model.response
    for i in part.fixed:
        operation = operations[i]
        if operation.error is None and operation.returned is not None:
            pure = operation.name in reads
            calls.append(Call(i, last[i], operation, response(operation), pure))
        else:
            calls += _operation_calls(operation, i, last[i], model)
    return free + (_with_program_order(calls, part.timeline) if touching else calls)


def _with_program_order(calls: list[Call], line: Timeline) -> list[Call]:
    """Adjust calls whose client invoked its next operation in the microsecond in which they returned.

    Such a call gets its true last slot from `Timeline.touching`. The two calls then overlap, so
    `after` keeps them in the client's order.
    """
    operations, _, touching = line
    latest: dict[str, int] = {}  # each client's latest required call
    ordered = []
    for call in calls:
        first, client = call.first, call.operation.client
        if call.last < FOREVER and first in touching:
            call = replace(call, last=touching[first])
        before = latest.get(client, -1)
        if before in touching and operations[before].returned == call.operation.invoked:
            call = replace(call, after=before)
        if not call.optional:
            latest[client] = first
        ordered.append(call)
    return ordered


def _operation_calls(operation: Operation, first: int, last: int, model: Model) -> list[Call]:
    """Return the calls for one operation, or none if it neither affects nor reveals the state."""
    error, reads = operation.error, operation.name in model.reads
    if operation.returned is not None:
        if error is None:
            return [Call(first, last, operation, model.response(operation), pure=reads)]
        if error in model.refusals.get(operation.name, ()):
            return [Call(first, last, operation, Refused(error), pure=True)]
        if is_definite(error):
            return []
    if reads:
        return []
    calls = [Call(first, FOREVER, operation, ANY, optional=True)]
    if error is not None and error in model.doubts:
        calls.append(Call(first, last, operation, REFUSED, pure=True))
    return calls
