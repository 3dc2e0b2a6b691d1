"""Constraints on the transition times of states that occur in a known order.

Let T(i) be the time at which state i becomes state i + 1. An operation that observes a state or causes
a transition gives a lower or upper bound on a T. An operation in slots a to b that observed any state
*other* than i cannot lie strictly between T(i - 1) and T(i), so a <= T(i - 1) or T(i) <= b. These
constraints link only adjacent transitions, so one pass that tracks all feasible values of T(i) is
exact. The values form at most one more interval than there are such operations for state i.
"""

from __future__ import annotations

from itertools import pairwise

from msgspec import Struct, field

from autograder.checkers.timeline import FOREVER

Spans = list[tuple[int, int]]  # intervals of slots, sorted by both endpoints


class TransitionTimes(Struct):
    """Lower and upper bounds on the time T(i) at which each state i changes to state i + 1.

    Each bound is stored as the operation that imposes it, and only the tightest one is kept.
    """

    last: list[int]
    low: dict[int, int] = field(default_factory=dict)  # T(i) >= this operation's first slot
    high: dict[int, int] = field(default_factory=dict)  # T(i) <= this operation's last slot
    others: dict[int, list[int]] = field(default_factory=dict)  # observed a state other than i

    def after(self, state: int, operation: int) -> None:
        """Require that `state` ends after the operation's invocation."""
        if self.low.get(state, -1) < operation:
            self.low[state] = operation

    def before(self, state: int, operation: int) -> None:
        """Require that `state` ends before the operation's response."""
        known = self.high.get(state)
        if known is None or self.last[operation] < self.last[known]:
            self.high[state] = operation

    def stuck(self, start: int, stop: int, earliest: dict[int, int]) -> int | None:
        """Return the first state in `range(start, stop)` with no feasible transition time, or None.

        `earliest` holds additional lower bounds. Constraints on states before `start` are ignored.
        """
        spans: Spans = [(-1, FOREVER if start else -1)]
        last, low, high, others = self.last, self.low, self.high, self.others
        for i in range(start, stop):
            begin = max(low.get(i, -1), earliest.get(i, -1))
            limit = high.get(i)
            end = FOREVER if limit is None else last[limit]
            soonest = spans[0][0]
            demands = i in others and [
                (a, last[a]) for a in others[i] if a > soonest and last[a] < end
            ]
            if demands:
                spans = _next_intervals(spans, begin, end, demands)
            else:
                begin = max(begin, soonest)
                spans = [(begin, end)] if begin <= end else []
            if not spans:
                return i
        return None

    def window(self, state: int, earliest: dict[int, int]) -> int:
        """Return a `start` close to `state` for which `stuck` still finds the contradiction at `state`.

        The counterexample then needs only the operations on the states in between.
        """
        width = 1
        while width <= state and self.stuck(state + 1 - width, state + 1, earliest) is None:
            width *= 2
        return max(0, state + 1 - width)

    def bounding(self, start: int, stop: int) -> set[int]:
        """Return the operations that constrain the transitions in `range(start, stop)`."""
        operations: set[int] = set()
        for i in range(start, stop):
            operations.update(self.others.get(i, ()))
            operations.update(bound[i] for bound in (self.low, self.high) if i in bound)
        return operations


def _next_intervals(spans: Spans, begin: int, end: int, others: Spans) -> Spans:
    """Return the feasible intervals for T(i).

    `spans` are the intervals for T(i - 1), `begin` and `end` are the bounds on T(i), and `others` are
    the operations that observed a state other than i. A later T(i - 1) satisfies more of `others`.
    Between two of their invocations it satisfies the same ones, so there the earliest T(i - 1) is
    best.
    """
    others.sort()
    latest = [end]  # latest[n] is the upper bound on T(i) if the last n others start after T(i - 1)
    for _, deadline in reversed(others):
        latest.append(min(latest[-1], deadline))
    feasible: Spans = []
    remaining = iter(spans)
    span = next(remaining, None)
    edges = [-1, *(start for start, _ in others), FOREVER + 1]
    for k, (edge, following) in enumerate(pairwise(edges)):
        while span is not None and span[1] < edge:
            span = next(remaining, None)
        if span is None:
            break
        earliest = max(edge, span[0])
        limit = latest[len(others) - k]
        if earliest < following and (first := max(earliest, begin)) <= limit:
            feasible.append((first, limit))
    return feasible
