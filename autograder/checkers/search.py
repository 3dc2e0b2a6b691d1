"""The Wing-Gong-Lowe search for a linearization, which works with any model.

The search is depth-first: it linearizes any operation that real-time order allows next, and
backtracks at a dead end (Wing and Gong, "Testing and verifying concurrent objects", 1993). It
memoizes each pair of linearized set and state (Lowe, "Testing for linearizability", 2017).
A node is also skipped if an earlier one differs only in having spent fewer optional calls, because
the earlier node has every continuation that this one has.
`search_space.py` generates the successors of each node.
"""

from __future__ import annotations

import gc
import sys
from typing import NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers.calls import calls_of
from autograder.checkers.history import Operation
from autograder.checkers.model import Model, State
from autograder.checkers.search_space import Node, SearchSpace
from autograder.checkers.timeline import Subhistory

Trail = tuple[Node, "Trail"] | None  # the path to a node as a linked list, last node first
_COMPARED_NODES = 16  # the earlier nodes to compare with; a limit keeps the cost per node constant
_RECORD_FIELDS = 4  # a longer collection shares most of its items with other states


class Result(NamedTuple):
    """The outcome of a search.

    Attributes:
        visited: The number of states visited.
        reached: The timeline index of the first operation that no attempt got past.
    """

    verdict: Verdict
    visited: int
    reached: int


class Search:
    """A resumable search for a linearization of one subhistory."""

    def __init__(self, part: Subhistory, model: Model) -> None:
        self.calls = calls_of(part, model)
        self._space = SearchSpace(self.calls, model)
        self._stack: list[tuple[Node, Trail]] = [(Node(0, 0, 0, model.initial), None)]
        self._tried: set[Node] = set()
        self._spent: dict[tuple[int, int, State], tuple[int, ...]] = {}  # `Node.spent`, by the rest
        self._found: Trail = None
        self.visited = self._reached = 0

    @property
    def reached(self) -> int:
        """The timeline index of the first operation that no attempt has got past."""
        return self._space.place_of(self._reached)

    def go(self, budget: int) -> Result:
        """Continue the search for at most `budget` more states."""
        space, stack, tried = self._space, self._stack, self._tried
        visited, reached, end = self.visited, self._reached, self.visited + budget
        verdict = Verdict.FAIL
        while stack:
            if visited == end:
                verdict = Verdict.UNKNOWN
                break
            visited += 1
            start, before = stack.pop()
            node, frontier = space.settle(start)
            if node.base > reached:
                reached = node.base
            trail = (start, before)
            if node.base == space.end:
                verdict, self._found = Verdict.PASS, trail
                break
            if space.has_dominance and node is not start and self._is_dominated(node):
                continue
            successors = space.successors(node, frontier)
            if len(successors) > 1:  # only nodes with a choice need to be memoized
                key = space.memo_key(node)
                if key in tried:
                    continue
                tried.add(key)
            if space.has_dominance:
                # The successors by an optional call are recorded together, so that none of them is
                # first reached by a detour through another.
                successors = [
                    each
                    for each in successors
                    if each.mask != node.mask or not self._is_dominated(each)
                ]
            for successor in successors:
                stack.append((successor, trail))
        self.visited, self._reached = visited, reached
        return Result(verdict, visited, self.reached)

    def _is_dominated(self, node: Node) -> bool:
        """Record a node, unless an earlier one is equal except that it spent a subset of its calls."""
        key, spent = (node.base, node.mask, node.state), node.spent
        earlier = self._spent.get(key, ())
        for other in earlier:
            if other & spent == other:
                return True
        self._spent[key] = (spent, *earlier[: _COMPARED_NODES - 1])
        return False

    def state_bytes(self) -> int:
        """Estimate the memory of an unfinished search's states, from the next ones to visit."""
        count = max(len(self._spent), len(self._tried) + len(self._stack))
        return count * max(_size_of(node.state) for node, _ in self._stack[-3:])

    def order(self) -> list[Operation]:
        """Return the linearization that the search found."""
        nodes, trail = list[Node](), self._found
        while trail is not None:
            nodes.append(trail[0])
            trail = trail[1]
        return self._space.order(nodes[::-1])


def _size_of(state: object, depth: int = 3) -> int:
    fields = gc.get_referents(state) if depth and not isinstance(state, type) else []
    own = fields if len(fields) <= _RECORD_FIELDS else []
    return sys.getsizeof(state) + sum(_size_of(field, depth - 1) for field in own)


def search(part: Subhistory, model: Model, budget: int) -> Result:
    """Search for a linearization, visiting at most `budget` states."""
    return Search(part, model).go(budget)
