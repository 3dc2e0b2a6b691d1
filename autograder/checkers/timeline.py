"""The real-time order of a history, with times reduced to integer slots."""

from __future__ import annotations

import sys
from bisect import bisect_right
from collections.abc import Iterable
from operator import attrgetter
from typing import NamedTuple

from autograder.checkers.finding import InvalidHistory
from autograder.checkers.history import Operation

FOREVER = sys.maxsize
_SEARCH_WINDOW = 64  # most operations return within this many later invocations


class Timeline(NamedTuple):
    """The operations in invocation order, each with the range of slots in which it may take effect.

    Slot i lasts from the invocation of operation i to the next invocation. Operation i may take effect
    in slots i to `last[i]`, and it precedes operation j in real time if `last[i] < j`. Within a slot,
    any order is possible.

    Ties need care. If a client invokes its next operation in the microsecond in which operation i
    returned, `last[i]` is the slot before that invocation, as if the events of that microsecond
    happened in their listed order. They need not have, so `touching[i]` holds the true last slot,
    which applies as long as the client's next operation is still linearized after operation i.
    """

    operations: list[Operation]
    last: list[int]
    touching: dict[int, int]


def timeline(history: Iterable[Operation]) -> Timeline:
    """Build the timeline of a history.

    Events in the same microsecond are concurrent, except that a client's own operations keep their
    listed order.

    Raises:
        InvalidHistory: If an operation returns before its invocation, or a client invokes an operation
            before its previous one returns.
    """
    operations = sorted(history, key=attrgetter("invoked"))
    invoked = [operation.invoked for operation in operations] + [FOREVER] * _SEARCH_WINDOW
    last: list[int] = []
    touching: dict[int, int] = {}
    latest: dict[str, int] = {}  # each client's latest operation
    for i, operation in enumerate(operations):
        now, returned = invoked[i], operation.returned
        if returned is None:
            last.append(FOREVER)
        elif returned >= now:
            end = bisect_right(invoked, returned, i, i + _SEARCH_WINDOW)
            if end == i + _SEARCH_WINDOW:
                end = bisect_right(invoked, returned, end)
            last.append(end - 1)
        else:
            raise InvalidHistory(
                f"{operation} of client {operation.client} returned before it was invoked"
            )
        before = latest.get(operation.client)
        if before is not None:
            ended = operations[before].returned
            if ended is not None and ended >= now:
                if ended > now:
                    raise InvalidHistory(
                        f"client {operation.client} invoked {operation} at {now} µs, before "
                        f"{operations[before]} had returned"
                    )
                if last[before] > i:
                    touching[before] = last[before]
                last[before] = i - 1
        latest[operation.client] = i
    return Timeline(operations, last, touching)


class Subhistory(NamedTuple):
    """A part of a history to check, such as one key's operations, as ascending timeline indexes.

    Attributes:
        timeline: The timeline of the whole history.
        fixed: The operations that keep their recorded times.
        free: The relaxed operations. Each may take effect at any time or never, but only with its
            recorded response.
        again: Whether a relaxed operation may also take effect more than once.
    """

    timeline: Timeline
    fixed: list[int]
    free: list[int]
    again: bool = False
