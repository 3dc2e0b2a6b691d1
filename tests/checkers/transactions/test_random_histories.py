"""Random transaction histories: serial ones pass, and small ones match the brute-force checker."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.checkers.transactions.judge import judge_transactions
from tests.checkers.transactions.brute_force import from_the_future, is_allowed, is_serializable
from tests.checkers.transactions.histories import interleaved, serial

SMALL = 600  # histories that are compared with the definitions
BY_ORDERS = ("serializable", "strict-serializable")
BY_CYCLES = (
    "read-uncommitted",
    "read-committed",
    "snapshot-isolation",
    "strong-snapshot-isolation",
    *BY_ORDERS,
)


def passes(history: list[Operation], model: str, appends: bool) -> bool:
    return judge_transactions(history, model, appends).finding.verdict is Verdict.PASS


@pytest.mark.slow
@pytest.mark.parametrize("appends", [True, False])
def test_serial_history_is_strictly_serializable(appends: bool) -> None:
    for seed in range(60):
        random = Random(seed)
        history = serial(random, 150, random.randint(1, 9), appends, random.choice((2, 10)))
        finding, _ = judge_transactions(history, "strict-serializable", appends)
        assert finding.verdict is Verdict.PASS, finding.sentence


def test_list_verdicts_match_brute_force() -> None:
    """Lists reveal the version order, so the verdicts are identical."""
    seen: Counter[bool] = Counter()
    for seed in range(SMALL):
        history = interleaved(Random(seed), appends=True)
        for model in BY_ORDERS:
            right = is_serializable(history, model != "serializable") and not from_the_future(
                history
            )
            assert passes(history, model, True) == right, f"seed {seed}, {model}"
            seen[right] += 1
    assert min(seen.values()) > SMALL // 5


@pytest.mark.slow
def test_register_check_has_no_false_positives() -> None:
    """Registers reveal only part of the version order, but most violations are still found."""
    seen: Counter[tuple[bool, bool]] = Counter()
    for seed in range(SMALL):
        history = interleaved(Random(seed), appends=False)
        possible = not from_the_future(history)
        right = {model: possible and is_allowed(history, model) for model in BY_CYCLES}
        for model in BY_ORDERS:
            assert right[model] == (possible and is_serializable(history, model != "serializable"))
        for model, is_right in right.items():
            passed = passes(history, model, False)
            assert passed or not is_right, f"seed {seed}, {model}"
            seen[is_right, passed] += 1
    assert seen[False, False] > 20 * seen[False, True]
