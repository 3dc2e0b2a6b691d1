"""Lookahead for the linearizability search: prunes states that an upcoming read rules out.

For example, two clients append "a" and "b" concurrently, and a later read returns "ba". A search
that has linearized "a" first can backtrack at once, because "a" is not a prefix of "ba". Only an
overwrite, such as a put, could still produce that result.

As in `search_space.Node`, the linearized calls are all calls before `base` and those with a bit in
`mask`.
"""

from __future__ import annotations

from bisect import bisect_left

from autograder.checkers.calls import Call
from autograder.checkers.model import ANY, Model, State, TaggedHook
from autograder.checkers.timeline import FOREVER

_LOOKAHEAD_READS = 2  # the number of upcoming reads to examine
_FEW_READS = 16  # with no more reads than this left, all of them can be examined


class Lookahead:
    """An index of the reads and overwrites in a search, used to detect dead ends early.

    It relies on `Model.leads` and `Model.anew`.
    """

    def __init__(self, certain: list[Call], optional: list[Call], model: Model) -> None:
        assert isinstance(model.leads, TaggedHook)
        self._leads, self._anew = model.leads.function, model.anew
        self._calls, self._optional = certain, optional
        self._end = len(certain)
        names = [call.operation.name for call in certain]
        self._reads = [
            i
            for i, name in enumerate(names)
            if name in model.reads and certain[i].response is not ANY
        ]
        self._next: list[int] = []  # the first read at or after each call
        for i in (*self._reads, self._end):
            self._next += [i] * (i + 1 - len(self._next))
        self._overwrites = [i for i, name in enumerate(names) if name in model.anew]
        self._optional_cache: dict[int, bool] = {}
        # Whether only reads depend on the state. A compare-and-set does, even without a response.
        calls = (*certain, *optional)
        updates = {call.operation.name for call in calls} - model.reads
        answered = {call.operation.name for call in calls if call.response is not ANY}
        self._only_reads_observe = not (
            updates & model.refusals.keys() or (updates & answered) - model.anew.keys()
        )

    def is_dead_end(self, base: int, mask: int, state: State) -> bool:
        """Return whether one of the next reads is impossible in every continuation of this state."""
        i = self._next[base]
        for _ in range(_LOOKAHEAD_READS):
            i = self._next_unplaced(i, base, mask)
            if i == self._end:
                return False
            if not self._leads(state, self._calls[i].response) and not (
                self._optional_write_explains(i) or self._required_write_explains(i, base, mask)
            ):
                return True
            i = self._next[i + 1]
        return False

    def is_unobservable(self, base: int, mask: int, state: State) -> bool:
        """Return whether the state must be overwritten before any read can observe it."""
        i = self._next_unplaced(self._next[base], base, mask)
        if (
            not self._only_reads_observe
            or i == self._end
            or self._leads(state, self._calls[i].response)
        ):
            return False
        end = self._overwrite_deadline(base, mask)
        while i < self._end and self._calls[i].first <= end < FOREVER:
            if self._leads(state, self._calls[i].response):
                return False
            i = self._next_unplaced(self._next[i + 1], base, mask)
        return end < FOREVER

    def is_useless(self, base: int, state: State) -> bool:
        """Return whether no remaining read can observe a state, so that no optional call need reach it."""
        start = bisect_left(self._reads, base)
        if not self._only_reads_observe or len(self._reads) - start > _FEW_READS:
            return False
        return not any(self._leads(state, self._calls[i].response) for i in self._reads[start:])

    def _next_unplaced(self, read: int, base: int, mask: int) -> int:
        """Return the first read at or after `read` that has not been linearized."""
        while read < self._end and mask >> (read - base) & 1:
            read = self._next[read + 1]
        return read

    def _overwrite_deadline(self, base: int, mask: int) -> int:
        """Return the slot by which some remaining overwrite must have taken effect."""
        end = FOREVER
        for position in range(bisect_left(self._overwrites, base), len(self._overwrites)):
            i = self._overwrites[position]
            if self._calls[i].first > end:
                break
            if not mask >> (i - base) & 1:
                end = min(end, self._calls[i].last)
        return end

    def _required_write_explains(self, read: int, base: int, mask: int) -> bool:
        """Return whether a remaining required overwrite can lead to the read's result."""
        end = self._calls[read].last
        for position in range(bisect_left(self._overwrites, base), len(self._overwrites)):
            i = self._overwrites[position]
            if self._calls[i].first > end:
                break
            if not mask >> (i - base) & 1 and self._explains(self._calls[i], read):
                return True
        return False

    def _optional_write_explains(self, read: int) -> bool:
        """Return whether an optional overwrite can lead to the read's result."""
        if read not in self._optional_cache:
            self._optional_cache[read] = any(
                call.operation.name in self._anew
                and call.first <= self._calls[read].last
                and self._explains(call, read)
                for call in self._optional
            )
        return self._optional_cache[read]

    def _explains(self, call: Call, read: int) -> bool:
        """Return whether the state that `call` writes can lead to the read's result."""
        operation = call.operation
        state = operation.args[self._anew[operation.name]]
        return bool(self._leads(state, self._calls[read].response))
