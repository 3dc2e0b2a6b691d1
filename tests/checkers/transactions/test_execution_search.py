"""The search for an execution agrees with the brute-force checker."""

from __future__ import annotations

from collections import Counter
from random import Random

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.checkers.transactions.execution_search import find_witness
from autograder.checkers.transactions.judge import judge_transactions
from autograder.checkers.transactions.levels import LEVELS
from autograder.checkers.transactions.transaction import parse_transaction
from tests.checkers.transactions.brute_force import gives_replies, is_allowed, is_serializable
from tests.checkers.transactions.histories import interleaved, serial

BUDGET = 500_000
MODELS = ("serializable", "strict-serializable", "snapshot-isolation", "strong-snapshot-isolation")


def blind_writes(random: Random, number: int) -> list[Operation]:
    """Draw concurrent writers and readers, whose reads reveal little about the order of the writes."""
    keys = [random.sample(range(3), 2) for _ in range(number)]
    writers = range(random.randint(2, number - 1))
    history = []
    for i, (first, second) in enumerate(keys):
        steps = []
        for key in (first, second):
            values = [n + 1 for n in writers if key in keys[n] and n != i]
            steps.append(
                ("w", key, i + 1) if i in writers else ("r", key, random.choice(values or [None]))
            )
        if i in writers and random.random() < 0.5:
            steps.append(("r", 3 - first - second, None))
        invoked = random.randrange(10)
        history.append(
            Operation(f"c{i}", "txn", tuple(steps), invoked, invoked + random.randint(5, 20), steps)
        )
    return sorted(history, key=lambda each: each.invoked)


def verdicts(history: list[Operation], model: str, appends: bool) -> tuple[bool, bool]:
    """Return whether no anomaly is found, and whether an execution is found as well."""
    finding, _ = judge_transactions(history, model, appends, future_reads=True)
    if finding.verdict is Verdict.FAIL:
        return False, False
    finding, order = find_witness(history, LEVELS[model], appends, BUDGET)
    assert finding.verdict is not Verdict.UNKNOWN
    if finding.verdict is Verdict.PASS and model.endswith("serializable"):
        assert gives_replies(parse_transaction(n, each) for n, each in enumerate(order))
    return True, finding.verdict is Verdict.PASS


@pytest.mark.slow
@pytest.mark.parametrize("model", MODELS)
def test_registers_are_decided_exactly(model: str) -> None:
    seen: Counter[tuple[bool, bool]] = Counter()
    for seed in range(240):
        random = Random(seed)
        history = blind_writes(random, 6) if seed % 2 else interleaved(random, appends=False)
        found = verdicts(history, model, False)
        assert found[1] == is_allowed(history, model), seed
        seen[found] += 1
    assert seen[True, False] >= 3, "too few histories have an anomaly that only the search finds"
    assert seen[True, True] >= 50


def test_lists_are_decided_exactly() -> None:
    for seed in range(300):
        history = interleaved(Random(seed), appends=True)
        right = is_serializable(history, realtime=False)
        assert verdicts(history, "serializable", True)[1] == right, seed
        assert verdicts(history, "snapshot-isolation", True)[1] or not right, seed


def test_the_appends_of_one_transaction_keep_their_order() -> None:
    steps = [
        [("append", "x", 1), ("append", "x", 2)],
        [("append", "x", 3)],
        [("r", "x", [2, 1, 3])],
    ]
    history = [Operation(f"c{i}", "txn", tuple(each), 0, 1, each) for i, each in enumerate(steps)]
    assert verdicts(history, "serializable", True) == (True, False)


@pytest.mark.slow_variations
@pytest.mark.parametrize("model", MODELS)
@pytest.mark.parametrize("appends", [True, False])
def test_long_valid_histories_fit_the_budget(model: str, appends: bool) -> None:
    history = serial(Random(1), 1_000, 10, appends, 10)
    assert verdicts(history, model, appends) == (True, True)


def test_a_refuted_order_of_writes_is_not_searched_again() -> None:
    history = serial(Random(3), 3_000, 30, appends=False)
    finding, _ = find_witness(history, LEVELS["snapshot-isolation"], False, 10 * len(history))
    assert finding.verdict is Verdict.PASS
