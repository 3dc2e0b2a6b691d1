"""Minimization of counterexamples to linearizability."""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable
from dataclasses import replace
from functools import cached_property
from typing import Any, NamedTuple

from autograder.base.verdict import Verdict
from autograder.checkers.calls import calls_of, is_open, succeeded
from autograder.checkers.conflict import Conflict
from autograder.checkers.history import Operation
from autograder.checkers.model import Model, Outcome, membership_test
from autograder.checkers.search import Result, Search
from autograder.checkers.timeline import Subhistory

DEFAULT_EFFORT = 100_000  # the total number of operations that minimization may try
_SMALL_SUBHISTORY = 50  # in a larger subhistory, relaxed operations may take effect repeatedly
# the initial number of operations on each side of the point where the search failed
_INITIAL_WINDOW = 8
_RARE = 8  # the most reads and writes of a rare value
_MAX_BYTES = 24 << 20  # for the states of one search, which may outgrow those of the history
_SAMPLE_INTERVAL = 16  # the most states that a search visits between two estimates of its memory


class EffortExhausted(Exception):
    """Raised when minimizing a counterexample has used up its work budget (`effort`)."""


class Evidence(NamedTuple):
    """A counterexample: operations that are not linearizable even if all others are relaxed.

    A relaxed operation may take effect at any time or never.

    Attributes:
        operations: The operations, in invocation order.
        fewest: False if minimization ran out of effort. A counterexample from a fast path is always
            minimal. One from the search keeps any operation whose removal was too costly to check.
    """

    operations: tuple[Operation, ...]
    fewest: bool = True

    @classmethod
    def at(cls, places: list[int], part: Subhistory, fewest: bool = True) -> Evidence:
        """Build a counterexample from indexes into the subhistory's timeline."""
        return cls(tuple(part.timeline.operations[i] for i in sorted(places)), fewest)

    def caveat(self) -> str:
        """Return the suffix for the message if minimization did not finish, and "" otherwise."""
        return "" if self.fewest else " (this counterexample may not be minimal)"


def minimize_conflict(conflict: Conflict) -> list[int]:
    """Reduce the operations that a fast path blamed to a minimal counterexample, as timeline indexes."""
    if conflict.holds is None:
        return conflict.suspects
    return shrink(conflict.suspects, conflict.holds)


class Minimizer:
    """Minimization of a counterexample by repeated searches on subsets of its operations.

    In a large subhistory of idempotent operations, relaxed ones may also take effect repeatedly. This
    shrinks the search space, and it is sound because a violation under the weaker rule is also one
    under the stricter rule.
    """

    def __init__(
        self, part: Subhistory, model: Model, failure: Result, effort: int = DEFAULT_EFFORT
    ) -> None:
        self.part, self.model, self.failure, self.effort = part, model, failure, effort
        self.tried = 0
        self.exhausted = False  # whether effort or memory ran out before the result was minimal

    def minimize(self, suspects: list[int] | None = None) -> Evidence:
        """Return the smallest counterexample found within the effort, among `suspects` if given."""
        places = shrink(suspects or self.window() or self.part.fixed, self._fails)
        return Evidence.at(places, self.part, fewest=not self.exhausted)

    @cached_property
    def _kinds(self) -> int:
        """The cost of one state, in which the search tries every distinct relaxed operation."""
        operations = self.part.timeline.operations
        return len({(operations[i].name, operations[i].args) for i in self.part.fixed})

    def _fails(self, kept: list[int]) -> bool:
        if self.tried >= self.effort:
            self.exhausted = True
            raise EffortExhausted
        budget = min(10 * self.failure.visited + 1_000, self.effort // self._kinds)
        try:
            part = self.part._replace(again=self._may_repeat)
            result = search_relaxed(part, self.model, kept, budget)
        except Exception:  # for example, a model rejects an order that the history rules out
            self.exhausted = True
            raise EffortExhausted from None
        self.exhausted |= result.verdict is Verdict.UNKNOWN and result.visited < budget
        # Setting up a search also counts as effort.
        self.tried += result.visited * self._kinds + len(self.part.fixed) // 10
        return result.verdict is Verdict.FAIL

    @cached_property
    def _may_repeat(self) -> bool:
        """Whether repeating relaxed operations helps. Appends would grow the state without end."""
        # With program order, a repeatable operation would hide its client's later equal ones.
        if len(self.part.fixed) <= _SMALL_SUBHISTORY or self.model.personal:
            return False
        state, apply = self.model.initial, self.model.apply
        for call in calls_of(self.part, self.model):
            if once := apply(state, call.operation):
                state = once[0]
                if (twice := apply(state, call.operation)) and twice[0] != state:
                    return False
        return True

    def window(self) -> list[int] | None:
        """Return a run of operations around the search's dead end that is itself not linearizable.

        The likeliest members of a counterexample come first. Returns None if no such run is found.
        """
        fixed, width = self.part.fixed, _INITIAL_WINDOW
        end = bisect_left(fixed, self.failure.reached)
        near = fixed[end : end + width]
        additions = [
            each for each in (self._rare_values(near), self._writes_of_reads(near)) if each
        ]
        try:
            while width < len(fixed):
                window = fixed[max(0, end - width) : end + width]
                window.sort(key=lambda i: abs(i - fixed[end]))
                for distant in ([], *additions):
                    if self._fails(suspects := [*dict.fromkeys([*distant, *window])]):
                        return suspects
                width *= 4
        except EffortExhausted:
            pass
        return None

    def _writes_of_reads(self, places: list[int]) -> list[int]:
        """Return the reads among `places`, and every write of a value that they returned.

        If values repeat, any relaxed write of its value explains a stale read, however distant it is.
        """
        reads = self._values_read(places)
        was_read = membership_test(reads.values())
        writes = [i for i, value in reversed(self._values_written.items()) if was_read(value)]
        return [*reads, *writes] if writes else []

    def _rare_values(self, places: list[int]) -> list[int]:
        """Return every read and write of the rare values that the reads among `places` returned.

        A write that timed out can explain a much later read, unless an earlier read has seen it.
        """
        if not self.model.anew:
            return []
        values = {**self._values_written, **self._values_read(self.part.fixed)}
        uses = (
            [i for i, value in values.items() if value == found]
            for found in self._values_read(places).values()
        )
        return [i for each in uses if len(each) <= _RARE for i in each]

    def _values_read(self, places: list[int]) -> dict[int, Any]:
        operations, model = self.part.timeline.operations, self.model
        return {
            i: model.response(operations[i])
            for i in places
            if operations[i].name in model.reads and succeeded(operations[i])
        }

    @cached_property
    def _values_written(self) -> dict[int, Any]:
        operations, anew = self.part.timeline.operations, self.model.anew
        return {
            i: each.args[anew[each.name]]
            for i in self.part.fixed
            if (each := operations[i]).name in anew and (succeeded(each) or is_open(each))
        }


def search_relaxed(part: Subhistory, model: Model, kept: list[int], budget: int) -> Result:
    """Search for a linearization in which only the operations in `kept` keep their recorded times.

    The others are relaxed: each may take effect at any time or never. If the model depends on the
    client (`Model.personal`), they keep their program order. The search ends early, undecided, if its
    states take too much memory.
    """
    free = sorted(set(part.fixed).difference(kept))
    if model.personal:
        model = _with_program_order(model, part)
    search = Search(part._replace(fixed=sorted(kept), free=free), model)
    while True:
        result = search.go(min(search.visited // 4 + 1, _SAMPLE_INTERVAL, budget - search.visited))
        is_over = result.verdict is not Verdict.UNKNOWN or result.visited == budget
        if is_over or search.state_bytes() > _MAX_BYTES:
            return result


def _with_program_order(model: Model, part: Subhistory) -> Model:
    """Wrap a model so that each client's completed operations must take effect in program order."""
    operations = part.timeline.operations
    place = {id(operations[i]): i for i in part.fixed if not is_open(operations[i])}

    def apply(state: Any, operation: Operation) -> Outcome | None:
        inner, reached = state
        outcome = model.apply(inner, operation)
        at = place.get(id(operation))
        if outcome is None or at is None:
            return outcome and ((outcome[0], reached), outcome[1])
        if dict(reached).get(operation.client, -1) > at:
            return None
        return (outcome[0], frozenset({**dict(reached), operation.client: at}.items())), outcome[1]

    return replace(model, initial=(model.initial, frozenset()), apply=apply)


def shrink(suspects: list[int], fails: Callable[[list[int]], bool]) -> list[int]:
    """Return a minimal failing subset of `suspects`: removing any one member makes it pass.

    `fails` must be true for all suspects together, and for every superset of a failing set. Each member
    is found by bisecting for the shortest prefix that fails together with the members found so far
    (Junker, "QuickXplain", 2004). If `fails` raises `EffortExhausted`, the result may not be minimal.
    """
    needed: list[int] = []
    candidates = list(suspects)
    try:
        while candidates and not fails(needed):
            low, high = 0, len(candidates)
            while high - low > 1:
                middle = (low + high) // 2
                if fails([*candidates[:middle], *needed]):
                    high = middle
                else:
                    low = middle
            needed.append(candidates[high - 1])
            candidates = candidates[: high - 1]
    except EffortExhausted:
        return [*needed, *candidates]
    return needed
