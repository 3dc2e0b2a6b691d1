"""The decider for data types in which every state was written only once.

Then an operation says after which write it happened, by the state that it found, and before which, by the
state that it left. An operation that found one state and left another ties the two together. Such states
form chains; each chain begins with a write that did not look, or with the initial state.

Four operations on a register that was empty:

    1  write("a")       found: did not look   left "a"
    2  read() -> "a"    found "a"
    3  cas("a", "b")    found "a"             left "b"
    4  write("c")       found: did not look   left "c"

Besides that of the empty state, the chains are `"a" -> "b"`, begun by 1, and `"c"`, begun by 4. In a chain
the order is known: 1, then 2, then 3, so one pass over its times tells whether each state could end in
time. Of two chains, one lies before the other as a whole: here 4 is before 1 or after 3. If 4 began after 1
had ended and ended before 3 began, neither can be, and 1, 3 and 4 contradict each other. `zones.py` decides
that question.

Gibbons and Korach, "Testing shared memories" (1997), show this for reads and writes; a chain that meets its
bounds is like one of their writes with all of its reads.

Whoever writes a model needs none of this: `EffectOf` is all that a model says here.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Hashable, Iterator
from typing import NamedTuple

from autograder.checkers.calls import Part, is_open
from autograder.checkers.deciders.conflict import Conflict, DoesNotApply
from autograder.checkers.deciders.zones import Zone, clash, clashing
from autograder.checkers.history import Operation
from autograder.checkers.timeline import FOREVER


class Nothing:
    """In the place of a state: the operation did not look, or left none."""


NOTHING = Nothing()


class Effect(NamedTuple):
    """The state that an operation found, and the one that it left; or what it `adds` to an unknown one."""

    found: Hashable = NOTHING
    left: Hashable = NOTHING
    adds: str = ""


# The effect of an operation; None if its response cannot be. May raise `DoesNotApply`.
EffectOf = Callable[[Operation], Effect | None]


class Bounds(NamedTuple):
    """The operations that bound the time of a chain: the first to be over, and the last to begin.

    Any one of `proof` shows that the latter, if it got no answer, happened at all.
    """

    over: int  # -1 for the chain of the initial state
    begun: int
    proof: tuple[int, ...]


def decide(part: Part, initial: Hashable, effect_of: EffectOf) -> Conflict | None:
    """The first conflict of a part; see `Decider`. It does not apply if a state may be left twice."""
    try:
        chains = Chains(part, initial)
        return chains.read(part.fixed, effect_of) or chains.conflict()
    except TypeError:  # a state that cannot be looked up
        raise DoesNotApply from None


class State:
    """What is known of one state. Operations are numbers in the order of their invocations; -1 is none.

    `maker` left it, and found `before`; from it, `next` was made. `first` was the first to be over of those
    that found it, and `last` the last of them to begin.
    """

    __slots__ = ("before", "first", "last", "maker", "next")

    def __init__(self) -> None:
        self.maker = self.first = self.last = -1
        self.before: Hashable = NOTHING
        self.next: Hashable = NOTHING


UNKNOWN = State()  # of which no operation says anything


class Chains:
    """The states of a part, and what is known of each."""

    def __init__(self, part: Part, initial: Hashable) -> None:
        self._operations, self._last, _ = part.timeline
        self._initial = initial
        self._states: dict[Hashable, State] = defaultdict(State)
        self._made: list[Hashable] = []  # the states that have a maker
        self._found: list[Hashable] = []  # and those that were found, each once
        self._open: set[int] = set()  # the makers that got no answer
        self._chances = Chances()

    def read(self, places: list[int], effect_of: EffectOf) -> Conflict | None:
        """Note what each operation says; the conflict, if one says what cannot be."""
        ends, states = self._last, self._states
        for i in places:
            operation = self._operations[i]
            effect = effect_of(operation)
            if effect is None:
                return Conflict([i])
            found, left, _ = effect
            if is_open(operation):
                self._chances.add(i, effect)
                continue
            if found is not NOTHING:
                state = states[found]
                if state.last < 0:
                    self._found.append(found)
                if state.last < 0 or ends[i] < ends[state.first]:
                    state.first = i
                state.last = i
            if left is not NOTHING:
                if left == self._initial or states[left].maker >= 0:
                    raise DoesNotApply
                self._make(left, i, found)
        return None

    def _make(self, name: Hashable, maker: int, before: Hashable) -> None:
        """An operation made a state from the one before it."""
        state = self._states[name]
        state.maker, state.before = maker, before
        self._made.append(name)

    def conflict(self) -> Conflict | None:
        """The first conflict; None if there is none."""
        return self._unmade() or self._fork() or self._late()

    def _unmade(self) -> Conflict | None:
        """A state that was found, although nobody can have left it; after this, every maker is known."""
        for name in self._found:  # which grows meanwhile
            state, chances = self._states[name], self._chances.of(name)
            surely = name == self._initial or state.maker >= 0
            if surely + len(chances) > 1:
                raise DoesNotApply
            if chances:
                ((maker, before),) = chances
                self._chances.take(maker)
                self._make(name, maker, before)
                self._open.add(maker)
                if before is not NOTHING and self._states[before].first < 0:
                    self._states[before].first = state.first
                    self._found.append(before)
            elif not surely:
                return Conflict([state.first])
        return None

    def _fork(self) -> Conflict | None:
        """Two states that were made from the same one."""
        for name in self._made:
            if (before := self._states[name].before) is NOTHING:
                continue
            source = self._states[before]
            if source.next is NOTHING:
                source.next = name
            elif source.next != name:
                some = [self._witness(name), self._witness(source.next)]
                return Conflict(some if self._is_rooted(name) else some[:1])
        return None

    def _witness(self, name: Hashable) -> int:
        """The operation that shows that a state was left: its maker, if that is sure, or who found it."""
        state = self._states[name]
        return state.first if state.maker in self._open else state.maker

    def _is_rooted(self, name: Hashable) -> bool:
        """Whether going back from a state, write by write, ends instead of coming to it again."""
        for _ in self._made:
            name = self._states.get(name, UNKNOWN).before
            if name is NOTHING:
                return True
        return False

    def _late(self) -> Conflict | None:
        """States that were not left in time, or chains that overlap, or states made from each other."""
        zones: list[Zone[Bounds]] = []
        rooted = 0
        heads = [name for name in self._made if self._states[name].before is NOTHING]
        for head in (self._initial, *heads):
            chain = list(self._chain(head))
            rooted += len(chain)
            zone = self._zone(chain, head == self._initial)
            if isinstance(zone, Conflict):
                return zone
            if zone is not None:
                zones.append(zone)
        if rooted < len(self._made) + 1:
            return Conflict([next(self._witness(s) for s in self._made if not self._is_rooted(s))])
        return self._overlap(zones)

    def _chain(self, name: Hashable) -> Iterator[State]:
        """The states from one on."""
        while name is not NOTHING:
            state = self._states.get(name, UNKNOWN)
            yield state
            name = state.next

    def _zone(self, chain: list[State], is_first: bool) -> Zone[Bounds] | Conflict | None:
        """When a chain was, or why it cannot have been; None if it does not matter.

        `is_first`: it begins with the initial state.
        """
        ends, over, begun = self._last, -1, -1
        proof: tuple[int, ...] = ()
        for state in chain:
            is_sure = state.maker not in self._open
            if state.maker > begun:
                begun, proof = state.maker, (state.maker if is_sure else state.first,)
            for i in (state.maker if is_sure else -1, state.first):
                if i >= 0:
                    if ends[i] < begun:
                        return Conflict([i, begun])
                    if over < 0 or ends[i] < ends[over]:
                        over = i
                        proof = (*proof, i)
            if state.last > begun:
                begun, proof = state.last, (state.last,)
        if begun < 0:
            return None
        if is_first:
            return Zone(-1, begun, Bounds(-1, begun, proof))
        return Zone(ends[over], begun, Bounds(over, begun, proof))

    def _overlap(self, zones: list[Zone[Bounds]]) -> Conflict | None:
        """Two chains neither of which can be before the other."""
        found = clashing(zones)
        if found is None:
            return None
        suspects = {i for zone in found for i in (zone.who.over, zone.who.begun, *zone.who.proof)}

        def holds(kept: list[int]) -> bool:
            one, other = (self._less(zone, set(kept)) for zone in found)
            return one is not None and other is not None and clash(one, other)

        return Conflict(sorted(suspects - {-1}), holds)

    def _less(self, zone: Zone[Bounds], kept: set[int]) -> Zone[Bounds] | None:
        """What is left of a zone if only some operations are known."""
        over, begun, proof = zone.who
        known = kept.intersection((over, begun, *proof))
        if kept.isdisjoint(proof):
            known.discard(begun)
        if not known:
            return None
        end = min(FOREVER if i in self._open else self._last[i] for i in known)
        return zone._replace(end=end if zone.end >= 0 else -1, begin=max(known))


class Chances:
    """Operations that may have happened or not, by the states that they would leave."""

    def __init__(self) -> None:
        self._whole: dict[Hashable, tuple[int, Hashable]] = {}
        self._endings: dict[str, int] = {}
        self._lengths: set[int] = set()
        self._taken: set[int] = set()

    def add(self, i: int, effect: Effect) -> None:
        """One more; two that would leave the same cannot be told apart."""
        if effect.adds:
            if self._endings.setdefault(effect.adds, i) != i:
                raise DoesNotApply
            self._lengths.add(len(effect.adds))
            return
        whole = (i, effect.found)
        if effect.left is not NOTHING and self._whole.setdefault(effect.left, whole) != whole:
            raise DoesNotApply

    def of(self, state: Hashable) -> list[tuple[int, Hashable]]:
        """Those that may have left a state, and the states that they would have found."""
        found = [self._whole[state]] if state in self._whole else []
        if isinstance(state, str):
            for length in self._lengths:
                maker = self._endings.get(state[-length:])
                if maker is not None:
                    found.append((maker, state[:-length]))
        return found

    def take(self, i: int) -> None:
        """It left a state; it cannot have left another."""
        if i in self._taken:
            raise DoesNotApply
        self._taken.add(i)
