"""The state space of the linearizability search: its nodes and their successors.

These optimizations keep it small:

- A call that leaves the state unchanged is linearized as soon as it matches, without backtracking.
- Among equivalent calls, only the one with the earliest deadline is tried.
- Optional calls are tried last, and only if they change the state and the change is observable.
- Optional calls are not tried if no remaining read could observe them.
- Optional calls are not tried if every call that may come next would overwrite their effect.
- The set of linearized calls is a bit mask that starts at the first call not in the set.
- States that an upcoming read rules out are pruned (`lookahead.py`).
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Iterator
from itertools import accumulate
from typing import Any

from msgspec import Struct

from autograder.checkers.calls import Call, is_open
from autograder.checkers.history import Operation
from autograder.checkers.lookahead import Lookahead
from autograder.checkers.model import ANY, Model, State
from autograder.checkers.timeline import FOREVER

_UNOBSERVABLE = object()  # replaces a state that no read can observe


class Node(Struct, frozen=True, gc=False):
    """A search state.

    Attributes:
        base: The index of the first required call that has not been linearized.
        mask: A bit for each linearized required call, counted from `base`.
        spent: A bit for each linearized optional call.
        state: The model's state after these calls.
    """

    base: int
    mask: int
    spent: int
    state: State


class Frontier(Struct, gc=False):
    """The required calls that may come next at a node.

    Attributes:
        updates: The calls that may change the state.
        horizon: The last slot in which the next call may be linearized.
        has_unmatched: Whether a call that changes no state, such as a read, needs another state.
    """

    updates: list[int]
    horizon: int
    has_unmatched: bool


class SearchSpace:
    """The calls of one search, and the transitions between its nodes."""

    def __init__(self, calls: list[Call], model: Model) -> None:
        required = [call for call in calls if not call.optional]
        self._calls = required
        self._first = [call.first for call in required]
        self._last = [call.last for call in required]
        self._pure = [call.pure for call in required]
        self._awaited = {self._place(call.after) for call in calls if call.after >= 0}
        self._after = [-1 if call.after < 0 else self._place(call.after) for call in required]
        self._model = model
        self._apply = model.apply
        self._optional = [call for call in calls if call.optional]
        if self._optional and model.noticed is not None:
            noticed = model.noticed([call.operation for call in calls])
            self._optional = [call for call in self._optional if noticed(call.operation)]
        self._classes = _equivalence_classes(self._optional, model)
        self._ahead = (
            Lookahead(required, self._optional, model) if model.leads is not None else None
        )
        # The calls that, if they match a state, lead to the same new state as from any other.
        self._overwrites = {
            i
            for i, call in enumerate(required if self._optional and self._ahead else ())
            if call.operation.name in model.anew
            and (call.response is not ANY or call.operation.name not in model.refusals)
        }
        # Whether spending fewer optional calls never hurts. It can if program order restricts them.
        self.has_dominance = bool(self._optional) and not model.personal
        self.end = len(required)

    def _place(self, first: int) -> int:
        """Return the index of the required call that was invoked in slot `first`."""
        return bisect_left(self._first, first)

    def place_of(self, base: int) -> int:
        """Return the timeline index of a required call, or `FOREVER` for `end`."""
        return self._first[base] if base < self.end else FOREVER

    def settle(self, node: Node) -> tuple[Node, Frontier]:
        """Linearize every call that may come next, changes no state, and matches the current state.

        Such calls, reads for example, never need backtracking. An unchanged node is returned itself.
        """
        base, mask, spent, state = node.base, node.mask, node.spent, node.state
        first, last, pure, calls, apply, after = (
            self._first,
            self._last,
            self._pure,
            self._calls,
            self._apply,
            self._after,
        )
        seen, horizon, end, has_unmatched = mask, FOREVER, self.end, False
        choices: list[int] = []
        while True:
            bit = ~seen & (seen + 1)  # the bit of the first call not yet examined
            i = base + bit.bit_length() - 1
            if i >= end or first[i] > horizon:
                break
            seen |= bit
            if after[i] >= base and not mask >> (after[i] - base) & 1:
                pass  # the client's previous call must come first
            elif pure[i]:
                outcome = apply(state, calls[i].operation)
                if outcome is not None and outcome[1] == calls[i].response:
                    mask |= bit
                    continue
                has_unmatched = True
            else:
                choices.append(i)
            if last[i] < horizon:
                horizon = last[i]
        taken = (~mask & (mask + 1)).bit_length() - 1
        settled = (
            Node(base + taken, mask >> taken, spent, state) if mask != node.mask or taken else node
        )
        return settled, Frontier(choices, horizon, has_unmatched)

    def memo_key(self, node: Node) -> Node:
        """Return the node's memoization key. Nodes with equal keys have the same outcome."""
        unobservable = self._ahead is not None and self._ahead.is_unobservable(
            node.base, node.mask, node.state
        )
        return Node(node.base, node.mask, node.spent, _UNOBSERVABLE) if unobservable else node

    def successors(self, node: Node, frontier: Frontier) -> list[Node]:
        """Return the successors of a node, with the most promising one last."""
        choices = self._distinct(frontier.updates)
        nodes = self._required_successors(node, choices)
        if self._classes and (
            frontier.has_unmatched
            or len(nodes) < len(choices)
            or not self._overwrites.issuperset(choices)
        ):
            nodes[:0] = self._optional_successors(node, frontier.horizon)
        if self._ahead is None or len(nodes) < 2:
            return nodes
        is_dead_end = self._ahead.is_dead_end
        return [
            successor
            for successor in nodes
            if not is_dead_end(successor.base, successor.mask, successor.state)
        ]

    def _distinct(self, choices: list[int]) -> list[int]:
        """Return the most urgent call of each group of interchangeable ones, by deadline."""
        if len(choices) < 2:
            return choices
        choices.sort(key=self._last.__getitem__)
        first = {self._required_key(i): i for i in reversed(choices)}
        return sorted(first.values(), key=self._last.__getitem__)

    def _required_successors(self, node: Node, choices: list[int]) -> list[Node]:
        base, mask, spent, state = node.base, node.mask, node.spent, node.state
        nodes = []
        for i in reversed(choices):
            call = self._calls[i]
            outcome = self._apply(state, call.operation)
            if outcome is not None and outcome[1] == call.response:
                nodes.append(Node(base, mask | 1 << (i - base), spent, outcome[0]))
        return nodes

    def _required_key(self, i: int) -> Any:
        """Return a key that is equal for interchangeable required calls, so that only one is tried.

        A call that another call must follow (`Call.after`) gets a key of its own.
        """
        return i if i in self._awaited else _equivalence_key(self._calls[i], self._model)

    def _optional_successors(self, node: Node, horizon: int) -> Iterator[Node]:
        base, mask, spent, state = node.base, node.mask, node.spent, node.state
        for start, equal in self._classes:
            taken = (spent >> start & (1 << len(equal)) - 1).bit_count()
            if taken == len(equal) or equal[taken].first > horizon:
                continue
            call = equal[taken]
            if call.after >= 0 and not self._is_placed(call.after, node):
                continue
            outcome = self._apply(state, call.operation)
            if outcome is None or not (outcome[1] == call.response and outcome[0] != state):
                continue
            if self._ahead is None or not self._ahead.is_useless(base, outcome[0]):
                again = call.again
                yield Node(base, mask, spent if again else spent | 1 << start + taken, outcome[0])

    def _is_placed(self, first: int, node: Node) -> bool:
        """Return whether `node` has already linearized the required call invoked in slot `first`."""
        i = self._place(first)
        return i < node.base or bool(node.mask >> (i - node.base) & 1)

    def order(self, nodes: list[Node]) -> list[Operation]:
        """Return the linearization along a path of nodes, each given as it was before `settle`."""
        placed: list[Operation] = []
        seen = set[int]()
        before = Node(0, 0, 0, None)
        for node in nodes:
            placed += self._newly_spent(before.spent, node.spent)
            for step in (node, self.settle(node)[0]):
                new = [i for i in self._taken(before, step) if i not in seen]
                seen.update(new)
                placed += [self._calls[i].operation for i in new]
                before = step
        return placed

    def _taken(self, before: Node, node: Node) -> Iterator[int]:
        """Yield the required calls linearized in `node`, starting at `before.base`."""
        yield from range(before.base, node.base)
        yield from (node.base + n for n in range(node.mask.bit_length()) if node.mask >> n & 1)

    def _newly_spent(self, before: int, spent: int) -> Iterator[Operation]:
        """Yield the optional operation, if any, that was linearized between two `Node.spent` masks."""
        if new := spent & ~before:
            at = new.bit_length() - 1
            start, equal = next(group for group in reversed(self._classes) if group[0] <= at)
            yield equal[at - start].operation


def _equivalence_classes(calls: list[Call], model: Model) -> list[tuple[int, list[Call]]]:
    """Group equivalent calls, keeping their order. Pair each group with its offset in `Node.spent`."""
    equal: dict[Any, list[Call]] = {}
    for call in calls:
        equal.setdefault(_equivalence_key(call, model), []).append(call)
    starts = accumulate(map(len, equal.values()), initial=0)
    return list(zip(starts, equal.values(), strict=False))


def _equivalence_key(call: Call, model: Model) -> Any:
    """Return a key that is equal for interchangeable calls.

    If the model depends on the client, the key includes the client and whether the call completed,
    because a completed call has a fixed position in its client's program order.
    """
    operation = call.operation
    client = (operation.client, is_open(operation)) if model.personal else ()
    has_response = call.response is not ANY
    key = (
        operation.name,
        operation.args,
        has_response and call.response,
        has_response,
        client,
        call.after,
    )
    try:
        hash(key)
    except TypeError:  # no model returns an unhashable response
        return id(call)
    return key
