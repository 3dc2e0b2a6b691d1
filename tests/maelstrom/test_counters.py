"""Tests of the counter and unique-id checkers, on fixed and random histories."""

from __future__ import annotations

from itertools import combinations
from random import Random
from typing import Any

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.verdict import Verdict
from autograder.checkers.eventual_counter import SubsetSums, judge_counter
from autograder.checkers.finding import Finding
from autograder.checkers.history import History
from autograder.checkers.unique_ids import json_key, judge_unique

QUIET = 1_000
UNKNOWN = object()  # a result that stands for no reply


def history(*operations: tuple[Any, ...]) -> History:
    """Build a history from `(client, name, argument, invoked, result)`. Operations take 10 µs."""
    result_history = History()
    for client, name, argument, invoked, result in operations:
        args = () if argument is None else (argument,)
        number = result_history.begin(client, name, args, invoked, f"n{client[1:]}")
        if isinstance(result, Exception):
            result_history.end(number, invoked + 10, error=result.args[0])
        elif result is not UNKNOWN:
            result_history.end(number, invoked + 10, result)
    return result_history


def check_counter(*operations: tuple[Any, ...]) -> Finding:
    return judge_counter(history(*operations), QUIET).finding


def last(value: Any, client: str = "c1") -> tuple[Any, ...]:
    """Return a final read."""
    return (client, "read", None, QUIET + int(client[1:]) * 20, value)


def add(delta: int, invoked: int = 0, result: Any = None, client: str = "c1") -> tuple[Any, ...]:
    """Return an addition, which is acknowledged by default."""
    return (client, "add", delta, invoked, result)


@pytest.mark.parametrize(
    "operations",
    [
        [last(0)],
        [add(3), add(4, 20), last(7), last(7, "c2")],
        [add(3), add(4, 20, UNKNOWN), last(7), last(3, "c2")],
        [add(3), add(-4, 20, UNKNOWN), add(2, 40, UNKNOWN, "c2"), last(-1), last(5, "c2")],
        [add(3), add(4, 20, Exception(0)), last(7)],  # an indefinite error
        [add(3), add(4, 20, Exception(11)), last(3)],  # a definite one
        [add(3), ("c2", "read", None, 5, 3), ("c2", "read", None, 20, 0), last(3)],
        [add(3), ("c2", "read", None, 20, Exception(0)), last(3)],
        [add(-3), ("c2", "read", None, 20, -3), last(-3)],
    ],
)
def test_valid_counter_histories(operations: list[tuple[Any, ...]]) -> None:
    finding = check_counter(*operations)
    assert finding.verdict is Verdict.PASS, finding.sentence


@pytest.mark.parametrize(
    ("operations", "sentence"),
    [
        (
            [add(3), add(4, 20), last(3, "c2"), last(7)],
            "n2 returned 3, which is 4 too low: the sum of 2 acknowledged adds is 7; n1 read 7",
        ),
        (
            [add(3), last(6)],
            "n1 returned 6, which is 3 too high: the sum of 1 acknowledged add is 3",
        ),
        (
            [add(3), add(4, 20, UNKNOWN), last(5)],
            (
                "2 too high: the sum of 1 acknowledged add is 3, "
                "plus any of the adds with an unknown outcome (4)"
            ),
        ),
        ([add(3), add(4, 20, Exception(11)), last(7)], "n1 returned 7, which is 4 too high"),
        (
            [add(3), ("c2", "read", None, 20, 4), last(3)],
            "n2 read 4 at 0.000 s, but the 1 add invoked by then can sum to at most 3",
        ),
        (
            [add(3), ("c2", "read", None, 20, -1), last(3)],
            "n2 read -1 at 0.000 s, but the 1 add invoked by then can sum to at least 0",
        ),
        ([add(3, 50), ("c2", "read", None, 20, 3), last(3)], "the 0 adds"),
        (
            [add(3), last(UNKNOWN)],
            "n1 did not reply to the final read after the network had healed",
        ),
        ([add(3), last(Exception(11))], "n1 replied to the final read with Unavailable"),
    ],
)
def test_invalid_counter_histories(operations: list[tuple[Any, ...]], sentence: str) -> None:
    """The message explains the violation, and the evidence includes the read."""
    finding = check_counter(*operations)
    assert finding.verdict is Verdict.FAIL
    assert sentence in finding.sentence
    assert any(each.name == "read" for each in finding.evidence)
    assert len(finding.evidence) < 20


def test_evidence_names_the_lost_addition() -> None:
    """The evidence includes additions that equal the missing amount."""
    finding = check_counter(add(1), add(4, 20, client="c2"), add(2, 40), last(3))
    assert [(each.name, each.args) for each in finding.evidence] == [("add", (4,)), ("read", ())]


def test_subset_sums_match_brute_force() -> None:
    random = Random(1)
    for _ in range(200):
        numbers = [random.randint(-5, 5) for _ in range(random.randrange(9))]
        subsets = [c for k in range(len(numbers) + 1) for c in combinations(numbers, k)]
        right = set(map(sum, subsets))
        sums = SubsetSums(numbers)
        assert right == {value for value in range(-60, 61) if value in sums}


def test_many_unacknowledged_additions() -> None:
    """Ten thousand additions with unknown outcomes are cheap to check."""
    sums = SubsetSums([5] * 5_000 + [-5] * 5_000)
    assert 25_000 in sums
    assert -25_000 in sums
    assert 12_345 in sums
    assert 12_346 not in sums


# ---- ids -----------------------------------------------------------------------------------------


def generated(*ids: Any) -> Finding:
    """Check a history in which these ids were generated."""
    operations = ((f"c{n % 3 + 1}", "generate", None, 20 * n, id) for n, id in enumerate(ids))
    return judge_unique(history(*operations)).finding


@pytest.mark.parametrize(
    "ids",
    [
        (),
        (1, 2, "1", True, [1], [2], {"a": 1}, {"a": 2}, [[1]], "", 1.5, "null", False, 0, {}, []),
        ("a", UNKNOWN, UNKNOWN, Exception(11), Exception(11), "b"),
    ],
)
def test_distinct_ids_pass(ids: tuple[Any, ...]) -> None:
    assert generated(*ids).verdict is Verdict.PASS


@pytest.mark.parametrize(
    "twice",
    [
        (1, 1),
        ("a", "a"),
        (1, 1.0),
        ([1, 2], [1, 2.0]),
        ({"a": 1, "b": 2}, {"b": 2, "a": 1}),
        (True, True),
    ],
)
def test_duplicate_ids_fail(twice: tuple[Any, Any]) -> None:
    """Ids are compared as JSON, and the evidence is both operations."""
    finding = generated("x", twice[0], "y", "z", twice[1])
    assert finding.verdict is Verdict.FAIL
    assert [each.result for each in finding.evidence] == list(twice)
    assert "n2 returned ID" in finding.sentence
    assert "but n2 had already returned it to c2 at" in finding.sentence


def test_null_id_fails(snapshot: SnapshotAssertion) -> None:
    finding = generated("x", None)
    assert finding.sentence == snapshot


def test_id_statistics() -> None:
    """The statistics use Maelstrom's names and list the duplicates."""
    operations = [
        ("c1", "generate", None, 20 * n, id) for n, id in enumerate(["a", "b", "a", UNKNOWN])
    ]
    assert judge_unique(history(*operations)).figures == {
        "attempted-count": 4,
        "acknowledged-count": 3,
        "duplicated-count": 1,
        "duplicated": {"'a'": 2},
    }


def test_json_keys_are_exact() -> None:
    assert json_key(2**70) != json_key(2**70 + 1)
    assert json_key([True]) != json_key([1])
