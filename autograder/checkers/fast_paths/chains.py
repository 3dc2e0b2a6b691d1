"""The fast path for data types in which every state is written at most once.

With unique states, the state that an operation observed identifies the write before it. An operation
that observes one state and writes another links the two. Linked states form chains, and each chain
starts with a blind write or with the initial state.

Consider four operations on an empty register:

    1  write("a")       blind           writes "a"
    2  read() -> "a"    observes "a"
    3  cas("a", "b")    observes "a"    writes "b"
    4  write("c")       blind           writes "c"

Apart from the initial state's chain, the chains are `"a" -> "b"` and `"c"`. The order within a chain
is known (1, 2, 3), so one pass checks it against real-time order. Chains cannot interleave, so 4 must
come before 1 or after 3. If 4 was invoked after 1 returned, and returned before 3 was invoked, neither
is possible and 1, 3 and 4 form a counterexample. `zones.py` performs this test.

Gibbons and Korach, "Testing shared memories" (1997), prove this for reads and writes. A chain that is
consistent with real-time order behaves like one of their writes together with its reads.

To use this fast path, a model only needs to supply an `EffectOf` function.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator
from typing import NamedTuple

from msgspec import Struct

from autograder.checkers.calls import is_open
from autograder.checkers.conflict import Conflict, DoesNotApply
from autograder.checkers.fast_paths.zones import Zone, are_unorderable, find_unorderable
from autograder.checkers.history import Operation
from autograder.checkers.timeline import FOREVER, Subhistory


class Nothing:
    """The type of `NOTHING`, which marks that an operation observed no state or wrote none."""


NOTHING = Nothing()


class Effect(Struct, frozen=True, gc=False):
    """The state that an operation observed (`found`) and the state that it wrote (`left`).

    An append with an unknown outcome has neither, and gives its suffix in `adds` instead.
    """

    found: Hashable = NOTHING
    left: Hashable = NOTHING
    adds: str = ""


# Returns an operation's effect, or None if its response is impossible. May raise `DoesNotApply`.
EffectOf = Callable[[Operation], Effect | None]


class _Bounds(NamedTuple):
    """The operations that bound a chain in time: the first to return and the last to be invoked.

    If the latter has an unknown outcome, any one operation in `proof` shows that it took effect.
    """

    first_returned: int  # -1 for the chain of the initial state
    last_invoked: int
    proof: tuple[int, ...]


def decide(part: Subhistory, initial: Hashable, effect_of: EffectOf) -> Conflict | None:
    """Return the first conflict, or raise `DoesNotApply` if a state may have been written twice."""
    try:
        chains = _Chains(part, initial)
        return chains.read(part.fixed, effect_of) or chains.conflict()
    except TypeError:  # an unhashable state
        raise DoesNotApply from None


class _StateInfo:
    """The operations that involve one state. An operation of -1 means that there is none.

    Attributes:
        writer: The operation that wrote this state.
        before: The state that the writer observed.
        next: The state that was derived from this one.
        first: The earliest operation to return among those that observed this state.
        last: The latest operation to be invoked among them.
    """

    __slots__ = ("before", "first", "last", "next", "writer")

    def __init__(self) -> None:
        self.writer = self.first = self.last = -1
        self.before: Hashable = NOTHING
        self.next: Hashable = NOTHING


_UNMENTIONED = _StateInfo()  # a state that no operation mentions


class _Chains:
    """The states of a subhistory, linked into chains."""

    def __init__(self, part: Subhistory, initial: Hashable) -> None:
        self._operations, self._last, _ = part.timeline
        self._initial = initial
        self._states: dict[Hashable, _StateInfo] = defaultdict(_StateInfo)
        self._written: list[Hashable] = []  # the states that have a writer
        self._observed: list[Hashable] = []  # the observed states, without duplicates
        self._open: set[int] = set()  # the writers with an unknown outcome
        self._pending = _PendingWrites()

    def read(self, places: list[int], effect_of: EffectOf) -> Conflict | None:
        """Record each operation's effect, and return a conflict if a response is impossible."""
        ends, states = self._last, self._states
        for i in places:
            operation = self._operations[i]
            effect = effect_of(operation)
            if effect is None:
                return Conflict([i])
            found, left = effect.found, effect.left
            if is_open(operation):
                self._pending.add(i, effect)
                continue
            if found is not NOTHING:
                state = states[found]
                if state.last < 0:
                    self._observed.append(found)
                if state.last < 0 or ends[i] < ends[state.first]:
                    state.first = i
                state.last = i
            if left is not NOTHING:
                if left == self._initial or states[left].writer >= 0:
                    raise DoesNotApply
                self._record_write(left, i, found)
        return None

    def _record_write(self, name: Hashable, writer: int, before: Hashable) -> None:
        state = self._states[name]
        state.writer, state.before = writer, before
        self._written.append(name)

    def conflict(self) -> Conflict | None:
        """Return the first conflict, or None if the subhistory is linearizable."""
        return self._unwritten_state() or self._fork() or self._real_time_conflict()

    def _unwritten_state(self) -> Conflict | None:
        """Find the write behind each observed state, and report a state that nothing wrote."""
        for name in self._observed:  # the list grows during the loop
            state, candidates = self._states[name], self._pending.of(name)
            has_writer = name == self._initial or state.writer >= 0
            if has_writer + len(candidates) > 1:
                raise DoesNotApply
            if candidates:
                ((writer, before),) = candidates
                self._pending.take(writer)
                self._record_write(name, writer, before)
                self._open.add(writer)
                if before is not NOTHING and self._states[before].first < 0:
                    self._states[before].first = state.first
                    self._observed.append(before)
            elif not has_writer:
                return Conflict([state.first])
        return None

    def _fork(self) -> Conflict | None:
        """Link the states, and report two states that were derived from the same one."""
        for name in self._written:
            if (before := self._states[name].before) is NOTHING:
                continue
            source = self._states[before]
            if source.next is NOTHING:
                source.next = name
            elif source.next != name:
                witnesses = [self._witness(name), self._witness(source.next)]
                return Conflict(witnesses if self._is_rooted(name) else witnesses[:1])
        return None

    def _witness(self, name: Hashable) -> int:
        """Return an operation that proves a state was written: its writer if completed, or an observer."""
        state = self._states[name]
        return state.first if state.writer in self._open else state.writer

    def _is_rooted(self, name: Hashable) -> bool:
        """Return whether a state's predecessors lead back to the start of a chain, not into a cycle."""
        for _ in self._written:
            name = self._states.get(name, _UNMENTIONED).before
            if name is NOTHING:
                return True
        return False

    def _real_time_conflict(self) -> Conflict | None:
        """Report a chain that violates real-time order, a cycle of states or overlapping chains."""
        zones: list[Zone[_Bounds]] = []
        rooted = 0
        heads = [name for name in self._written if self._states[name].before is NOTHING]
        for head in (self._initial, *heads):
            chain = list(self._chain(head))
            rooted += len(chain)
            zone = self._zone(chain, head == self._initial)
            if isinstance(zone, Conflict):
                return zone
            if zone is not None:
                zones.append(zone)
        if rooted < len(self._written) + 1:
            return Conflict(
                [next(self._witness(s) for s in self._written if not self._is_rooted(s))]
            )
        return self._overlap(zones)

    def _chain(self, name: Hashable) -> Iterator[_StateInfo]:
        """Yield the states of a chain, starting at `name`."""
        while name is not NOTHING:
            state = self._states.get(name, _UNMENTIONED)
            yield state
            name = state.next

    def _zone(self, chain: list[_StateInfo], is_first: bool) -> Zone[_Bounds] | Conflict | None:
        """Return the time span (`Zone`) that a chain must cover, or None if it constrains nothing.

        Return a conflict instead if the chain's own order violates real-time order. `is_first` is
        true for the chain of the initial state.
        """
        ends, first_returned, last_invoked = self._last, -1, -1
        proof: tuple[int, ...] = ()
        for state in chain:
            completed = state.writer not in self._open
            if state.writer > last_invoked:
                last_invoked, proof = state.writer, (state.writer if completed else state.first,)
            for i in (state.writer if completed else -1, state.first):
                if i >= 0:
                    if ends[i] < last_invoked:
                        return Conflict([i, last_invoked])
                    if first_returned < 0 or ends[i] < ends[first_returned]:
                        first_returned = i
                        proof = (*proof, i)
            if state.last > last_invoked:
                last_invoked, proof = state.last, (state.last,)
        if last_invoked < 0:
            return None
        if is_first:
            return Zone(-1, last_invoked, _Bounds(-1, last_invoked, proof))
        return Zone(
            ends[first_returned], last_invoked, _Bounds(first_returned, last_invoked, proof)
        )

    def _overlap(self, zones: list[Zone[_Bounds]]) -> Conflict | None:
        """Report two chains of which neither can precede the other."""
        pair = find_unorderable(zones)
        if pair is None:
            return None
        suspects = {
            i
            for zone in pair
            for i in (zone.payload.first_returned, zone.payload.last_invoked, *zone.payload.proof)
        }

        def holds(kept: list[int]) -> bool:
            one, other = (self._restrict(zone, set(kept)) for zone in pair)
            return one is not None and other is not None and are_unorderable(one, other)

        return Conflict(sorted(suspects - {-1}), holds)

    def _restrict(self, zone: Zone[_Bounds], kept: set[int]) -> Zone[_Bounds] | None:
        """Recompute a chain's time span from only the operations in `kept`, to minimize a conflict."""
        first_returned, last_invoked, proof = zone.payload
        known = kept.intersection((first_returned, last_invoked, *proof))
        if kept.isdisjoint(proof):
            known.discard(last_invoked)
        if not known:
            return None
        end = min(FOREVER if i in self._open else self._last[i] for i in known)
        return zone._replace(end=end if zone.end >= 0 else -1, begin=max(known))


class _PendingWrites:
    """The writes with an unknown outcome, indexed by the states that they would produce."""

    def __init__(self) -> None:
        self._by_state: dict[Hashable, tuple[int, Hashable]] = {}
        self._by_suffix: dict[str, int] = {}
        self._lengths: set[int] = set()
        self._taken: set[int] = set()

    def add(self, i: int, effect: Effect) -> None:
        """Add a write, or raise `DoesNotApply` if it is indistinguishable from another."""
        if effect.adds:
            if self._by_suffix.setdefault(effect.adds, i) != i:
                raise DoesNotApply
            self._lengths.add(len(effect.adds))
            return
        write = (i, effect.found)
        if effect.left is not NOTHING and self._by_state.setdefault(effect.left, write) != write:
            raise DoesNotApply

    def of(self, state: Hashable) -> list[tuple[int, Hashable]]:
        """Return the writes that could have produced a state, each with the state that it observed."""
        candidates = [self._by_state[state]] if state in self._by_state else []
        if isinstance(state, str):
            for length in self._lengths:
                writer = self._by_suffix.get(state[-length:])
                if writer is not None:
                    candidates.append((writer, state[:-length]))
        return candidates

    def take(self, i: int) -> None:
        """Mark a write as applied, or raise `DoesNotApply` if it already explains another state."""
        if i in self._taken:
            raise DoesNotApply
        self._taken.add(i)
