"""The fast path for a counter whose adds all have the same amount.

Each read reveals how many adds precede it. A read that saw k adds requires at least k by its response,
and allows at most k before its invocation. A greedy schedule applies each add as late as possible: at
its response, or when a read requires it, earliest deadline first. No valid schedule has applied fewer
adds at any time, so if this one exceeds a limit, every schedule does.
"""

from __future__ import annotations

from bisect import bisect_right
from heapq import heappop, heappush
from typing import NamedTuple

from autograder.checkers.calls import is_open
from autograder.checkers.conflict import Conflict, DoesNotApply, require_initial_state
from autograder.checkers.history import Operation
from autograder.checkers.model import State
from autograder.checkers.timeline import FOREVER, Subhistory


class _Demand(NamedTuple):
    """A read's requirement that `number` adds have been applied by the end of `slot`."""

    slot: int
    number: int
    read: int


def decide(part: Subhistory, initial: State) -> Conflict | None:
    """Return the first conflict, or raise `DoesNotApply` if the adds have different amounts."""
    require_initial_state(initial, 0)
    operations, last, _ = part.timeline
    additions: list[int] = []
    reads: list[int] = []
    for i in part.fixed:
        operation = operations[i]
        if operation.name == "add":
            if operation.error is None or is_open(operation):
                additions.append(i)
                if operation.returned is not None and operation.result is not None:
                    return Conflict([i])
        elif operation.returned is not None and operation.error is None:
            reads.append(i)
    step = _common_amount([operations[i] for i in additions])
    demands: list[_Demand] = []
    for i in reads:
        number = _adds_seen(operations[i].result, step)
        if not 0 <= number <= len(additions):
            return Conflict([i])
        demands.append(_Demand(last[i], number, i))
    ends = [FOREVER if is_open(operations[i]) else last[i] for i in additions]
    return _Schedule(additions, ends, demands).conflict()


def _common_amount(additions: list[Operation]) -> int:
    """Return the common amount of the adds, or raise `DoesNotApply` unless it is a nonzero integer."""
    steps = {addition.args[0] for addition in additions} or {1}
    step = steps.pop()
    if steps or not isinstance(step, int) or step == 0:
        raise DoesNotApply
    return step


def _adds_seen(result: object, step: int) -> int:
    """Return the number of adds that a read saw, or a negative number if its result is impossible."""
    return result // step if isinstance(result, int) and result % step == 0 else -1


class _Schedule:
    """The greedy schedule, which applies each add as late as possible."""

    def __init__(self, additions: list[int], ends: list[int], wants: list[_Demand]) -> None:
        self._additions, self._ends = additions, ends
        self._demands = sorted(wants)
        self._limits = _last_read_by_count(wants, len(additions))
        self._applied = 0

    def conflict(self) -> Conflict | None:
        """Run the schedule, and return the first conflict or None."""
        pending: list[tuple[int, int]] = []  # a heap of invoked but unapplied adds: (deadline, add)
        order = zip(self._additions, self._ends, strict=True)
        following = next(order, None)
        for demand in [*self._demands, _Demand(FOREVER - 1, 0, -1)]:
            while following is not None and following[0] <= demand.slot:
                # First apply the adds that return before the next one is invoked.
                if conflict := self._apply_due(pending, following[0] - 1):
                    return conflict
                heappush(pending, (following[1], following[0]))
                following = next(order, None)
            if conflict := self._apply_due(pending, demand.slot) or self._satisfy(pending, demand):
                return conflict
        return None

    def _apply_due(self, pending: list[tuple[int, int]], slot: int) -> Conflict | None:
        """Apply the adds whose deadline is at most `slot`."""
        while pending and pending[0][0] <= slot:
            end, _ = heappop(pending)
            if self._limits[self._applied] > end:
                return self._read_too_low()
            self._applied += 1
        return None

    def _satisfy(self, pending: list[tuple[int, int]], demand: _Demand) -> Conflict | None:
        """Apply as many adds as a read requires."""
        while self._applied < demand.number:
            if not pending:
                return self._read_too_high(demand)
            heappop(pending)
            if self._limits[self._applied] > demand.slot:
                return Conflict([self._limits[self._applied], demand.read])
            self._applied += 1
        return None

    def _read_too_high(self, demand: _Demand) -> Conflict:
        """Explain a read that saw too many adds: a later read saw fewer, or too few had been invoked."""
        fewer = self._limits[demand.number - 1]
        if fewer > demand.slot:
            return Conflict([demand.read, fewer])
        later = [i for i in self._additions if i > demand.slot]
        return Conflict([demand.read, *later[: len(self._additions) - demand.number + 1]])

    def _read_too_low(self) -> Conflict:
        """Explain a read that saw fewer adds than had returned.

        Count from the start or from an earlier read, whichever needs fewer operations.
        """
        stale_read = self._limits[self._applied]
        number = next(demand.number for demand in self._demands if demand.read == stale_read)
        returned = [
            i for i, end in zip(self._additions, self._ends, strict=True) if end < stale_read
        ]
        best = _Demand(-1, 0, stale_read)
        needed = number + 1 if number < len(returned) else FOREVER
        for demand in reversed(self._demands):
            fewer = max(0, number + 1 - demand.number)
            between = len(returned) - bisect_right(returned, demand.slot)
            if demand.slot < stale_read and fewer <= between and fewer + 1 < needed:
                best, needed = demand, fewer
            if not needed:
                break
        return Conflict(sorted({best.read, stale_read, *returned[len(returned) - needed :]}))


def _last_read_by_count(wants: list[_Demand], additions: int) -> list[int]:
    """For each k, return the last-invoked read that saw at most k adds, or -1 if there is none.

    The (k + 1)-th add cannot take effect before that read was invoked.
    """
    last_read = [-1] * (additions + 1)
    for _, number, read in wants:
        last_read[number] = max(last_read[number], read)
    for number in range(additions):
        last_read[number + 1] = max(last_read[number], last_read[number + 1])
    return last_read
