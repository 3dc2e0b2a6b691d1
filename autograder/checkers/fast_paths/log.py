"""The fast path for an append-only log, in which indexes and reads reveal the order of the appends.

State i is the log with i entries. The longest read shows the entries up to its length. An append that
returned no index is matched to an entry by its value, provided that the match is unique.
"""

from __future__ import annotations

from typing import Any

from autograder.checkers.calls import is_open
from autograder.checkers.conflict import Conflict, DoesNotApply, require_initial_state
from autograder.checkers.fast_paths import numbered_states
from autograder.checkers.fast_paths.numbered_states import StateConstraints
from autograder.checkers.fast_paths.transition_times import TransitionTimes
from autograder.checkers.history import Operation
from autograder.checkers.model import State
from autograder.checkers.timeline import Subhistory


def decide(part: Subhistory, initial: State) -> Conflict | None:
    """Return the first conflict, or None if the subhistory is linearizable.

    Raises:
        DoesNotApply: If the append that wrote an entry is ambiguous, or if only some of the
            acknowledged appends returned an index.
    """
    require_initial_state(initial, ())
    try:
        return numbered_states.decide(part, _collect_constraints, _appends_in_range)
    except TypeError:  # an unhashable entry
        raise DoesNotApply from None


def _appends_in_range(part: Subhistory, start: int, stop: int) -> set[int]:
    """Return the appends that may have written the entries from `start` to `stop`."""
    operations = part.timeline.operations
    return {
        i
        for i in part.fixed
        if operations[i].name == "append"
        and ((index := _returned_index(operations[i])) is None or start <= index <= stop)
    }


def _returned_index(append: Operation) -> int | None:
    """Return the index that an append returned, or None."""
    has_index = (
        append.error is None and append.returned is not None and isinstance(append.result, int)
    )
    return append.result if has_index else None


def _collect_constraints(part: Subhistory, start: int, stop: int) -> StateConstraints:
    """Collect the constraints on when, and by which append, entries `start` to `stop` were written."""
    return _ConstraintBuilder(part, start, stop).constraints


class _ConstraintBuilder:
    """A builder of the constraints on the entries from `start` to `stop`."""

    def __init__(self, part: Subhistory, start: int, stop: int) -> None:
        self._operations, last, _ = part.timeline
        self.constraints = StateConstraints(
            TransitionTimes(last), lambda i: self._operations[i].args[0]
        )
        self._start, self._stop = start, stop
        self._free = set(part.free)
        self._reads: list[int] = []
        self._by_index: dict[int, list[int]] = {}  # the appends that returned an index
        self._unindexed: list[int] = []  # the appends that did not
        for i in sorted((*part.fixed, *part.free)):
            self._classify(i, self._operations[i])
        self._check()
        longest = self._record_reads()
        self._record_indexed()
        self._record_unindexed(longest)

    def _classify(self, i: int, operation: Operation) -> None:
        """Record an operation as a read, an append with or without an index, or an impossible response.

        Operations that constrain nothing, such as rejected ones, are skipped.
        """
        result = operation.result
        if is_open(operation):
            if operation.name == "append":
                self._unindexed.append(i)
        elif operation.error is None:
            if operation.name == "read" and isinstance(result, list | tuple):
                self._reads.append(i)
            elif operation.name == "append" and result is None:
                self._unindexed.append(i)
            elif operation.name == "append" and isinstance(result, int) and result >= 0:
                self._by_index.setdefault(result, []).append(i)
            else:
                self.constraints.mark_impossible(i)

    def _check(self) -> None:
        """Raise `DoesNotApply` if only some of the acknowledged appends returned an index."""
        acknowledged = [i for i in self._unindexed if not is_open(self._operations[i])]
        if acknowledged and self._by_index:
            raise DoesNotApply
        self.constraints.needs_all_states = bool(self._unindexed)

    def _record_reads(self) -> list[Any]:
        """Record each read's constraints, and return the longest log that was read."""
        if not self._reads:
            return []
        longest_read = max(self._reads, key=lambda i: len(self._operations[i].result))
        if self._unindexed:
            self.constraints.extra_suspects.add(longest_read)
        longest = list(self._operations[longest_read].result)
        for state in range(self._start, min(len(longest), self._stop + 1)):
            self.constraints.record_value(state + 1, longest_read, longest[state])
        for i in self._reads:
            entries = list(self._operations[i].result)
            self.constraints.record_read(len(entries), i)
            if entries != longest[: len(entries)]:
                pairs = zip(entries, longest, strict=False)
                index = next(n for n, (a, b) in enumerate(pairs) if a != b)
                self.constraints.mark_incompatible(i, longest_read, index)
        return longest

    def _record_indexed(self) -> None:
        for index, appends in self._by_index.items():
            for i in appends:
                self._record_append(index, i)

    def _record_append(self, index: int, i: int) -> None:
        operation = self._operations[i]
        if i in self._free:
            self.constraints.candidates.setdefault(index, []).append((-1, i))
        elif is_open(operation):
            self.constraints.candidates.setdefault(index, []).append((i, i))
        else:
            self.constraints.record_update(index, i)

    def _record_unindexed(self, longest: list[Any]) -> None:
        """Assign each append without an index to the entry with its value, if that was read."""
        unclaimed: dict[Any, int] = {}
        for index, value in enumerate(longest):
            indexed = self._by_index.get(index, ())
            if all(self._operations[i].args[0] != value for i in indexed):
                unclaimed.setdefault(value, index)
        unread: list[int] = []
        placed: set[int] = set()
        for i in self._unindexed:
            match = unclaimed.get(self._operations[i].args[0])
            if match is None:
                unread.append(i)
            elif match in placed:
                raise DoesNotApply
            else:
                placed.add(match)
                self._record_append(match, i)
        self._record_unread(unread, len(longest))

    def _record_unread(self, appends: list[int], length: int) -> None:
        """Place the appends that no read returned at log indexes without a known append, or at the end."""
        top = max(max(self._by_index, default=-1) + 1, length)
        required: list[int] = []
        optional: list[tuple[int, int]] = []  # (earliest slot, append)
        for i in appends:
            if i in self._free or is_open(self._operations[i]):
                optional.append((-1 if i in self._free else i, i))
            else:
                required.append(i)
        optional.sort()
        gaps = (n for n in range(max(length, self._start), top) if n not in self._by_index)
        for gap, candidate in zip(gaps, optional, strict=False):
            self.constraints.candidates[gap] = [candidate]
        self.constraints.extra_suspects.update(i for slot, i in optional if slot >= 0)
        self.constraints.candidates.setdefault(top, []).extend((i, i) for i in required)
        for i in required:
            self.constraints.times.before(top, i)
