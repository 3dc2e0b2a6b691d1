"""Differential testing of the fast paths against the general search, on small random histories.

`python -m tests.checkers.agreement [NUMBER] [SEED] [KIND]` compares NUMBER histories of each kind, or
of KIND only.
"""

from __future__ import annotations

import sys
from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass, field
from random import Random

from autograder.base.verdict import Verdict
from autograder.checkers import Model, Operation
from autograder.checkers.check import ordered_without_ties, split_by_key
from autograder.checkers.conflict import Conflict, DoesNotApply
from autograder.checkers.minimize import minimize_conflict, search_relaxed
from autograder.checkers.search import search
from autograder.checkers.timeline import Subhistory, timeline
from tests.checkers.generate import REQUESTS, Shape, history

DECIDED = tuple(name for name, (model, _) in REQUESTS.items() if model.decide is not None)
SEARCH_BUDGET = 100_000  # a search budget that suffices for all of these histories
MAX_OPERATIONS = 12  # the maximum number of operations in a history
MAX_VERIFIED_OPERATIONS = (
    8  # counterexamples are also verified for histories of up to this many operations
)


@dataclass
class Agreement:
    """The outcome of a comparison: counts of agreed verdicts, skipped histories and disagreements."""

    verdicts: Counter[Verdict] = field(default_factory=Counter)
    left_to_search: int = 0
    disagreements: list[str] = field(default_factory=list)

    @property
    def compared(self) -> int:
        """The number of subhistories for which both checkers returned a verdict."""
        return sum(self.verdicts.values()) + len(self.disagreements)


def compare(name: str, number: int, seed: int, most: int = 10) -> Agreement:
    """Compare the fast path with the search on `number` histories, stopping at `most` disagreements."""
    agreement = Agreement()
    for at in range(number):
        if len(agreement.disagreements) >= most:
            break
        random = Random(f"{seed} {name} {at}")
        model, ops = history(random, name, Shape(random.randint(1, MAX_OPERATIONS)))
        for part in split_by_key(timeline(ops), model):
            compare_part(part, model, agreement)
    return agreement


def compare_part(part: Subhistory, model: Model, agreement: Agreement) -> None:
    """Compare both checkers on one subhistory, and record the outcome in `agreement`."""
    assert model.decide is not None
    try:
        conflict = model.decide(part, model.initial)
    except DoesNotApply:
        agreement.left_to_search += 1
        return
    if conflict is not None and not ordered_without_ties(
        minimize_conflict(conflict), part.timeline
    ):
        agreement.left_to_search += 1
        return
    verdict = Verdict.PASS if conflict is None else Verdict.FAIL
    expected = search(part, model, SEARCH_BUDGET).verdict
    if verdict is not expected:
        why = f"the fast path returned {verdict.value}, but the search returned {expected.value}"
    elif conflict is not None and len(part.fixed) <= MAX_VERIFIED_OPERATIONS:
        why = wrong_evidence(conflict, part, model)
    else:
        why = ""
    if why:
        agreement.disagreements.append(f"{why}\n{show(part.timeline.operations)}")
    else:
        agreement.verdicts[verdict] += 1


def wrong_evidence(conflict: Conflict, part: Subhistory, model: Model) -> str:
    """Explain why a conflict does not yield a minimal counterexample, or return "" if it does."""
    evidence = sorted(minimize_conflict(conflict))
    if search_relaxed(part, model, evidence, SEARCH_BUDGET).verdict is not Verdict.FAIL:
        return f"{evidence} is not a counterexample"
    for one in evidence:
        kept = [i for i in evidence if i != one]
        if search_relaxed(part, model, kept, SEARCH_BUDGET).verdict is Verdict.FAIL:
            return f"{evidence} is still a counterexample without {one}"
    return ""


def show(operations: list[Operation]) -> str:
    """Format a history so that it can be pasted into a test."""
    return "\n".join(f"    {operation!r}," for operation in operations)


def main(arguments: list[str]) -> Iterator[str]:
    """Run the comparison, and yield the lines of its report."""
    number, seed, *kinds = arguments or ("1000", "1")
    for name in kinds or DECIDED:
        agreement = compare(name, int(number), int(seed))
        counts = ", ".join(f"{verdict.value} {n:,}" for verdict, n in agreement.verdicts.items())
        yield f"{name}: {counts}, left to the search {agreement.left_to_search:,}"
        yield from agreement.disagreements


if __name__ == "__main__":
    for line in main(sys.argv[1:]):
        print(line)
