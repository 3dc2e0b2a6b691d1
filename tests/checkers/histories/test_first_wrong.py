"""The bisection finds the first impossible response, with work that follows the history's length."""

from __future__ import annotations

from dataclasses import replace
from random import Random

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Operation, Register, check
from autograder.checkers.histories.first_wrong import first_wrong, prefix
from tests.checkers.generate import REQUESTS, Shape, history
from tests.checkers.operations import op

BUDGET = 100_000


def scan(operations: list[Operation], model) -> Operation:
    ends = [(each.returned, n) for n, each in enumerate(operations) if each.returned is not None]
    return next(
        operations[end[1]]
        for end in sorted(ends)
        if check(prefix(operations, end), model, BUDGET, 0).verdict is Verdict.FAIL
    )


@pytest.mark.parametrize("name", REQUESTS)
def test_agrees_with_a_scan_of_all_prefixes(name: str) -> None:
    wrong = 0
    for seed in range(60):
        model, operations = history(Random(f"first {name} {seed}"), name, Shape(operations=14))
        finding = check(operations, model, BUDGET, 0)
        if finding.verdict is Verdict.FAIL:
            wrong += 1
            key = finding.evidence[0].args[:1]
            own = [each for each in operations if not model.keyed or each.args[:1] == key]
            assert first_wrong(own, model, BUDGET) is scan(own, model), seed
    assert wrong >= 5


def test_finds_a_violation_that_skipping_hides() -> None:
    """The slow read overlaps every write, so it loses its response when the early ones are skipped."""
    slow = op("b", "read", at=(0, 30.7), gives=77)
    writes = [op("a", "write", n, at=(n, n + 0.5)) for n in range(1, 40)]
    assert first_wrong([slow, *writes], Register, BUDGET) is slow


def test_work_is_a_few_times_that_of_the_verdict() -> None:
    applied = 0

    def apply(state, operation):
        nonlocal applied
        applied += 1
        return Register.apply(state, operation)

    model = replace(Register, apply=apply, decide=None, leads=None)
    writes = [op("a", "write", n, at=(n, n + 0.5)) for n in range(2_000)]
    stale = op("b", "read", at=(1_900.6, 1_900.7), gives=0)
    operations = [*writes[:1_901], stale, *writes[1_901:]]
    assert check(operations, model, BUDGET, 0).verdict is Verdict.FAIL
    verdict, applied = applied, 0
    assert first_wrong(operations, model, BUDGET) is stale
    assert applied < 4 * verdict
