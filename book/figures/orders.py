"""All possible orders of a short history, and the model's response at each step.

The figure replays orders in JavaScript, so this module precomputes the model as a transition table:
the reachable states, and the next state and response for each state and linearization point. The
points, and the slots between which each may be placed, are the checker's own calls.
"""

from __future__ import annotations

from collections.abc import Hashable, Iterable, Iterator, Sequence
from dataclasses import dataclass
from itertools import combinations
from typing import Any, NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers import Finding, Model, Operation, check
from autograder.checkers.calls import Call, calls_of
from autograder.checkers.check import DEFAULT_BUDGET
from autograder.checkers.search import Result, search
from autograder.checkers.timeline import Subhistory, timeline

POINTS = 8  # limit per figure; more would be too large for the page and too hard to solve
State = tuple[tuple[Hashable, Hashable], ...]  # (key, value) for each key used so far
WAITS = object()  # the response of an operation that would block


class Step(NamedTuple):
    """One transition of the model.

    Attributes:
        state: The index of the next state.
        right: Whether the model's response equals the recorded one.
        answer: The model's response, or `WAITS`.
    """

    state: int
    right: bool
    answer: Any


@dataclass(frozen=True)
class Orders:
    """A short history and its transition table.

    `calls` are the linearization points, and `owners` has each point's index in `operations`.
    `steps` maps (state, point) to a transition. State 0 is the initial state.
    """

    operations: list[Operation]
    last: list[int]  # the slot in which each operation returned
    calls: list[Call]
    owners: list[int]
    states: list[State]
    steps: dict[tuple[int, int], Step]
    finding: Finding
    witness: tuple[int, ...] | None  # a valid linearization, if there is one

    def may_follow(self, gone: frozenset[int]) -> list[int]:
        """Return the points that can come next after the points in `gone`."""
        return may_follow(self.calls, gone)

    def all(self) -> Iterator[tuple[int, ...]]:
        """Yield every order that real time allows, with and without each optional point."""
        for never in absences(self.calls):
            yield from self._orders((), never)

    def _orders(self, order: tuple[int, ...], gone: frozenset[int]) -> Iterator[tuple[int, ...]]:
        if len(gone) == len(self.calls):
            yield order
        for i in self.may_follow(gone):
            yield from self._orders((*order, i), gone | {i})

    def wrong_in(self, order: Sequence[int]) -> list[int]:
        """Return the points whose recorded responses differ from the model's in this order."""
        state, wrong = 0, []
        for i in order:
            step = self.steps[state, i]
            state = step.state
            if not step.right:
                wrong.append(i)
        return wrong


def orders_of(operations: Iterable[Operation], model: Model) -> Orders:
    """Build the transition table of a history.

    Raises:
        ValueError: If the history is empty or too long.
        InvalidHistory: If the history is malformed.
    """
    line = timeline(operations)
    calls = calls_of(Subhistory(line, list(range(len(line.operations))), []), model)
    if not 0 < len(calls) <= POINTS:
        raise ValueError(
            f"a figure needs 1 to {POINTS} operations with an effect, not {len(calls)}"
        )
    states, steps = table(calls, model)
    finding = check(line.operations, model)
    linearization = witness(calls, steps)
    if (linearization is not None) != (finding.verdict is Verdict.PASS):
        raise AssertionError(f"the checker and the figure disagree: {finding}, {linearization}")
    indexes = {id(operation): i for i, operation in enumerate(line.operations)}
    owners = [indexes[id(call.operation)] for call in calls]
    return Orders(line.operations, line.last, calls, owners, states, steps, finding, linearization)


def search_only(history: Sequence[Operation], model: Model) -> Result:
    """Run the general search on the history of one object, without the shortcuts that `check` tries."""
    whole = Subhistory(timeline(history), list(range(len(history))), [])
    return search(whole, model, DEFAULT_BUDGET)


def table(calls: list[Call], model: Model) -> tuple[list[State], dict[tuple[int, int], Step]]:
    """Return all reachable states and the transitions between them."""
    numbers: dict[State, int] = {(): 0}
    steps: dict[tuple[int, int], Step] = {}
    reached = [(frozenset[int](), State())]
    seen = set(reached)
    for gone, state in reached:  # grows during the loop
        for i in may_follow(calls, gone):
            following, right, answer = apply(calls[i], state, model)
            steps[numbers[state], i] = Step(
                numbers.setdefault(following, len(numbers)), right, answer
            )
            if (node := (gone | {i}, following)) not in seen:
                seen.add(node)
                reached.append(node)
    return list(numbers), steps


def apply(call: Call, state: State, model: Model) -> tuple[State, bool, Any]:
    """Return the next state, whether the model's response matches the recorded one, and that response."""
    operation, values = call.operation, dict(state)
    key = operation.args[0] if model.keyed else None
    outcome = model.apply(values.get(key, model.initial), operation)
    if outcome is None:
        return state, False, WAITS
    after, answer = outcome
    values[key] = after
    return tuple(sorted(values.items(), key=repr)), bool(answer == call.response), answer


def may_follow(calls: list[Call], gone: frozenset[int]) -> list[int]:
    """Return the remaining points that no other remaining point must precede."""
    remaining = [i for i in range(len(calls)) if i not in gone]
    end = min((calls[i].last for i in remaining), default=0)
    awaited = {calls[i].first for i in remaining if not calls[i].optional}
    return [i for i in remaining if calls[i].first <= end and calls[i].after not in awaited]


def absences(calls: list[Call]) -> Iterator[frozenset[int]]:
    """Yield each subset of the optional points that might never take effect, largest first."""
    optional = [i for i, call in enumerate(calls) if call.optional]
    for size in range(len(optional), -1, -1):
        yield from map(frozenset, combinations(optional, size))


def witness(calls: list[Call], steps: dict[tuple[int, int], Step]) -> tuple[int, ...] | None:
    """Return a valid linearization with as few optional points as possible, or None."""

    def extend(order: tuple[int, ...], gone: frozenset[int], state: int) -> tuple[int, ...] | None:
        if len(gone) == len(calls):
            return order
        for i in may_follow(calls, gone):
            step = steps[state, i]
            if step.right and (found := extend((*order, i), gone | {i}, step.state)) is not None:
                return found
        return None

    attempts = (extend((), never, 0) for never in absences(calls))
    return next((found for found in attempts if found is not None), None)
