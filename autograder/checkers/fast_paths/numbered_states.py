"""The shared fast path for data types in which each update leads from state i to state i + 1.

In the versioned store, for example, the state number is the version. Consider four operations on one
key, which is missing in state 0:

    A  put("x", version=0) -> ok             ends state 0
    B  put("y", version=1) -> no response    may end state 1
    C  get() -> ("y", 2)                     observes state 2 and its value
    D  get() -> ("x", 1)                     observes state 1 and its value

Then `writer` has A for state 0, `candidates` has B for state 1, and `observed` has C and D for states 2
and 1. State 2 was observed, so B did take effect, with the value that C read. What remains is real-time
order: state 1 existed at some point during D, and ended before C returned. If D was invoked after
that, C and D conflict. `TransitionTimes` detects this from the earliest and latest time at which each
state can end.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from typing import Any, NamedTuple

from msgspec import Struct, field

from autograder.checkers.conflict import Conflict
from autograder.checkers.fast_paths.transition_times import TransitionTimes
from autograder.checkers.timeline import FOREVER, Subhistory


class Contradiction(NamedTuple):
    """Operations that cannot all be linearized, and the range of state numbers that they involve."""

    suspects: Iterable[int]
    start: int = 0
    stop: int = 0


class Observation(NamedTuple):
    """The value that operation `by` saw in a numbered state, such as a get's value for version 2."""

    by: int
    value: Any


class StateConstraints(Struct):
    """The known facts about each numbered state: its value, and which update ended it and when.

    Attributes:
        times: The bounds on the transition times.
        value: Returns the value that an operation wrote.
        writer: By state, the completed operation that ended it.
        candidates: By state, the operations that may have ended it, as (earliest slot, operation).
        observed: By state, the first observation of its value.
        needs_all_states: Whether minimization must consider all states, because the state that some
            update ended was inferred from the others, as for an append that returned no index.
        extra_suspects: The operations that such an inference relied on. They are suspects in every
            conflict, even if they bound no transition time.
        impossible: The first operation that is impossible regardless of the others.
        incompatible: The first two operations that conflict regardless of their times.
    """

    times: TransitionTimes
    value: Callable[[int], Any]
    writer: dict[int, int] = field(default_factory=dict)
    candidates: dict[int, list[tuple[int, int]]] = field(default_factory=dict)
    observed: dict[int, Observation] = field(default_factory=dict)
    needs_all_states: bool = False
    extra_suspects: set[int] = field(default_factory=set)
    impossible: Contradiction | None = None
    incompatible: Contradiction | None = None

    def record_update(self, state: int, i: int) -> None:
        """Record that operation `i` led from `state` to the next state."""
        times = self.times
        times.after(state, i)
        times.before(state, i)
        writer = self.writer.setdefault(state, i)
        if writer != i:
            self.mark_incompatible(writer, i, state)
            self.candidates.setdefault(state, []).append((i, i))

    def record_read(self, state: int, i: int) -> None:
        """Record that operation `i` observed `state`."""
        self.times.after(state, i)
        if state:
            self.times.before(state - 1, i)

    def record_value(self, state: int, i: int, value: Any) -> None:
        """Record that, according to operation `i`, the update that produced `state` wrote `value`."""
        observed = self.observed.setdefault(state, Observation(i, value))
        if observed.by != i and observed.value != value:
            self.mark_incompatible(observed.by, i, state - 1)

    def mark_impossible(self, i: int) -> None:
        """Record that the response of operation `i` is impossible in every state."""
        self.impossible = self.impossible or Contradiction([i])

    def mark_incompatible(self, i: int, j: int, state: int) -> None:
        """Record that two operations disagree about the update that ended `state`."""
        self.incompatible = self.incompatible or Contradiction([i, j], state, state)

    def contradiction(self, start: int = 0, stop: int = FOREVER) -> Contradiction | None:
        """Return the first contradiction among the states from `start` to `stop`, or None."""
        if self.impossible:
            return self.impossible
        top = max(max(self.writer, default=-1) + 1, max(self.observed, default=0), start)
        top = min(top, stop + 1)
        earliest: dict[int, int] = {}
        for state in range(start, top):
            if state not in self.writer:
                first = self.earliest_slot(state)
                if first is None:
                    return self.missing_update(state)
                earliest[state] = first
            elif state + 1 in self.observed and not self.value_matches(state):
                if self.earliest_slot(state) is None:
                    return Contradiction([self.observed[state + 1].by], state, state)
                self.mark_incompatible(self.writer[state], self.observed[state + 1].by, state)
        if self.incompatible:
            return self.incompatible
        while top <= stop and (first := self.earliest_slot(top)) is not None:
            earliest[top] = first
            top += 1
        earliest[top] = FOREVER
        return self.real_time_conflict(start, min(top, stop) + 1, earliest)

    def value_matches(self, state: int) -> bool:
        """Return whether the operation that ended `state` wrote the value observed in the next state."""
        return bool(self.value(self.writer[state]) == self.observed[state + 1].value)

    def earliest_slot(self, state: int) -> int | None:
        """Return the earliest time slot in which one of the `candidates` can have ended `state`.

        If the next state's value was observed, the candidate must have written it. None if none did.
        """
        observed = self.observed.get(state + 1)
        return min(
            (
                slot
                for slot, i in self.candidates.get(state, ())
                if observed is None or self.value(i) == observed.value
            ),
            default=None,
        )

    def missing_update(self, state: int) -> Contradiction:
        """Report an operation that proves that `state` ended, although no operation can have ended it."""
        beyond = {at + 1: i for at, i in self.writer.items() if at > state}
        beyond |= {at: observed.by for at, observed in self.observed.items() if at > state}
        return Contradiction([beyond[min(beyond)]], state, state)

    def real_time_conflict(
        self, start: int, stop: int, earliest: dict[int, int]
    ) -> Contradiction | None:
        """Report transitions that cannot be scheduled in real-time order."""
        times = self.times
        stuck = times.stuck(start, stop, earliest)
        if stuck is None:
            return None
        start = max(start, times.window(stuck, earliest))
        suspects = times.bounding(start, stuck + 1)
        for state in range(start, stuck + 1):
            suspects.update(i for slot, i in self.candidates.get(state, ()) if slot >= 0)
            if state + 1 in self.observed:
                suspects.add(self.observed[state + 1].by)
        return Contradiction(suspects, start, stuck + 1)  # the failure may involve the next update


# Collects a subhistory's constraints on a range of states.
CollectConstraints = Callable[[Subhistory, int, int], StateConstraints]


def decide(
    part: Subhistory, read: CollectConstraints, changes: Callable[[Subhistory, int, int], set[int]]
) -> Conflict | None:
    """Return the first conflict, or None if the subhistory is linearizable.

    `changes` returns the updates that may have ended a range of states.
    """
    constraints = read(part, 0, FOREVER)
    contradiction = constraints.contradiction()
    if contradiction is None:
        return None
    suspects, start, stop = contradiction
    suspects = constraints.extra_suspects.union(suspects)
    if constraints.needs_all_states:
        start, stop = 0, FOREVER
    relevant = changes(part, start, stop)

    def holds(kept: list[int]) -> bool:
        subset = Subhistory(part.timeline, sorted(kept), sorted(relevant.difference(kept)))
        return read(subset, start, stop).contradiction(start, stop) is not None

    return Conflict(sorted(suspects), holds)
