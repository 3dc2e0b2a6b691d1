"""The linearizability checker.

Linearizability is local, so `check` splits a history by key. For each subhistory it tries the
model's fast path (`fast_paths/`), looks for a stale read (`stale_reads.py`), and falls back on the
Wing-Gong-Lowe search (`search.py`). The searches take turns with growing budgets, so that one hard key
cannot hide a violation on another.

A search proves a violation only after it has tried every order of the earlier operations. So if it gets
no further in a whole turn, we also check the few operations at that point on their own.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Iterable
from itertools import combinations

from autograder.base.verdict import Verdict
from autograder.checkers.conflict import DoesNotApply
from autograder.checkers.explanations import explain_counterexample
from autograder.checkers.finding import Finding, InvalidHistory
from autograder.checkers.history import Operation
from autograder.checkers.minimize import (
    DEFAULT_EFFORT,
    Evidence,
    Minimizer,
    minimize_conflict,
)
from autograder.checkers.model import VARIADIC, Model
from autograder.checkers.search import Result, Search
from autograder.checkers.stale_reads import find_stale_read
from autograder.checkers.timeline import Subhistory, Timeline, timeline

DEFAULT_BUDGET = 500_000  # the default budget of search states, shared by all subhistories
_FIRST_ROUND_STATES = 1_000  # the states per subhistory in the first round
_STATE_EFFORT = 10  # the operations that minimizing tries in the time of one search state
_ROUND_GROWTH = 4  # the factor by which each round is larger than the previous one


def check(
    history: Iterable[Operation],
    model: Model,
    budget: int = DEFAULT_BUDGET,
    effort: int = DEFAULT_EFFORT,
) -> Finding:
    """Decide whether a history is linearizable with respect to a model.

    A history is linearizable if every operation appears to take effect at one instant between its
    invocation and its response (Herlihy and Wing, "Linearizability", 1990). An operation with no
    response or with an indefinite error may take effect at any time after its invocation, or never.
    An operation with a definite error never takes effect; if the error is in `model.refusals`, it is
    checked like any other response.

    Args:
        history: The operations. Each client's operations must be listed in the order in which it
            invoked them.
        model: The sequential specification, such as `Register`.
        budget: The maximum number of states that the search may visit to reach a verdict.
        effort: The number of operations that further searches may try in order to minimize a
            counterexample. With 0, a counterexample from the search is not minimized.

    Returns:
        A finding whose verdict is `PASS` if the history is linearizable, `FAIL` (with a
        counterexample) if it is not, and `UNKNOWN` if the budget ran out.

    Raises:
        InvalidHistory: If an operation is not in the model, has unhashable arguments or returns
            before its invocation, or if a client invokes an operation before its previous one returns.
    """
    line = timeline(history)
    waiting: list[tuple[Subhistory, Search]] = []
    for part in split_by_key(line, model):
        outcome = _try_without_search(part, model, effort)
        if isinstance(outcome, Evidence):
            return _violation(outcome, line, model, 0)
        if outcome is not None:
            waiting.append((part, outcome))
    visited, share = 0, min(_FIRST_ROUND_STATES, budget // max(1, len(waiting)))
    while waiting and visited < budget:
        undecided = []
        for part, search in waiting:
            before, reached = search.visited, search.reached
            result = search.go(min(share, budget - visited))
            visited += result.visited - before
            if result.verdict is Verdict.PASS:
                continue
            minimizer = Minimizer(part, model, result, effort)
            if result.verdict is Verdict.FAIL:
                return _violation(minimizer.minimize(), line, model, visited)
            if result.reached == reached and (window := _refute(part, model, result)):
                return _violation(minimizer.minimize(window), line, model, visited)
            undecided.append((part, search))
        waiting, share = undecided, max(1, share * _ROUND_GROWTH)
    if waiting:
        return Finding(
            Verdict.UNKNOWN, f"undecided after searching {visited:,} states", (), visited
        )
    return Finding(Verdict.PASS, states=visited)


def _violation(evidence: Evidence, line: Timeline, model: Model, visited: int) -> Finding:
    """Build the finding for a counterexample."""
    message = explain_counterexample(evidence.operations, model, line.operations)
    return Finding(
        Verdict.FAIL,
        message + evidence.caveat(),
        evidence.operations,
        visited,
        fewest=evidence.fewest,
    )


def _refute(part: Subhistory, model: Model, stuck: Result) -> list[int] | None:
    """Look for a counterexample where a search is stuck, for about as long as that search has run."""
    return Minimizer(part, model, stuck, _STATE_EFFORT * stuck.visited).window()


def _try_without_search(part: Subhistory, model: Model, effort: int) -> Evidence | Search | None:
    """Try the model's fast path on a subhistory, and then the test for stale reads.

    Returns:
        A counterexample, None if the subhistory is linearizable, or a new search if neither
        can decide.
    """
    if model.decide is not None:
        try:
            conflict = model.decide(part, model.initial)
        except DoesNotApply:
            pass
        else:
            if conflict is None:
                return None
            indexes = minimize_conflict(conflict)
            if not part.timeline.touching or ordered_without_ties(indexes, part.timeline):
                return Evidence.at(indexes, part)
    search = Search(part, model)
    if suspects := find_stale_read(search.calls, model):
        failure = Result(Verdict.FAIL, len(part.fixed), suspects[0])
        return Minimizer(part, model, failure, effort).minimize(suspects)
    return search


def ordered_without_ties(places: list[int], line: Timeline) -> bool:
    """Return whether these operations are ordered by their timestamps alone, without tie-breaking.

    False if the timeline puts one client's response before another client's invocation in the same
    microsecond. A fast path's counterexample is then not trusted, and the search decides.
    """
    operations, last, _ = line
    return not any(
        last[i] < j
        and operations[i].returned == operations[j].invoked
        and operations[i].client != operations[j].client
        for i, j in combinations(sorted(places), 2)
    )


def split_by_key(line: Timeline, model: Model) -> list[Subhistory]:
    """Split a history into independent subhistories, one per key.

    Raises:
        InvalidHistory: If an operation is not in the model or has unhashable arguments.
    """
    known, keyed = model.operations, model.keyed
    by_key: dict[object, list[int]] = defaultdict(list)
    for i, operation in enumerate(line.operations):
        args = operation.args
        try:
            hash(args)  # arguments may become part of a state or a key
        except TypeError:
            raise InvalidHistory(f"{operation} has unhashable arguments") from None
        if (count := known.get(operation.name)) != len(args) and count != VARIADIC:
            raise InvalidHistory(f"a {model.name} has no operation {operation}")
        by_key[args[0] if keyed else None].append(i)
    return [Subhistory(line, indexes, []) for indexes in by_key.values()]
