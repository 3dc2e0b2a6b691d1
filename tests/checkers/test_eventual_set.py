"""The set checker, on a fixed example of each failure, and its statistics against their definition."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.verdict import Verdict
from autograder.checkers.eventual_set import QUANTILES, judge_set
from autograder.checkers.history import History, Operation

QUIET = 1_000_000
MS = 1_000


def add(
    element: Any, begin: int, end: int | None, node: str = "n1", error: int | None = None
) -> Operation:
    """Build an add. Times are in milliseconds."""
    returned = None if end is None else end * MS
    return Operation("c1", "add", (element,), begin * MS, returned, None, error, node)


def read(
    begin: int, end: int | None, *found: Any, node: str = "n2", error: int | None = None
) -> Operation:
    """Build a read. Times are in milliseconds."""
    returned, result = (None, None) if end is None else (end * MS, [*found])
    return Operation("c2", "read", (), begin * MS, returned, result, error, node)


def history_of(*operations: Operation) -> History:
    """Record the operations in invocation order."""
    ops = History()
    for each in sorted(operations, key=lambda each: each.invoked):
        number = ops.begin(each.client, each.name, each.args, each.invoked, each.node)
        if each.returned is not None:
            ops.end(number, each.returned, each.result, each.error)
    return ops


@pytest.mark.parametrize(
    "operations",
    [
        (),
        (add(1, 0, 5), read(1000, 1001, 1)),
        (add(1, 0, 5), read(6, 7), read(1000, 1001, 1)),  # stale at first, present in the end
        (add(1, 0, None), read(1000, 1001)),  # never acknowledged, and never read
        (add(1, 0, None), read(6, 7), read(1000, 1001, 1)),
        (add(1, 0, 5, error=11), read(1000, 1001)),
        (add(1, 0, 5, error=13), read(1000, 1001, 1)),  # an indefinite error allows both outcomes
        (add(1, 0, 5, error=11), add(1, 6, 8), read(1000, 1001, 1)),
        (add(1, 3, 9), read(2, 4, 1), read(1000, 1001, 1)),  # read before it was acknowledged
        (read(5, None), read(8, 9, error=11), read(1000, 1001)),  # only final reads must succeed
        (add(1, 1000, 1002), read(1001, 1003)),  # added during the final reads
        (add("1", 0, 5), add(1, 6, 7), add(True, 8, 9), read(1000, 1001, True, 1, "1")),
        (add([1, {"a": 2, "b": 3}], 0, 5), read(1000, 1001, [1, {"b": 3, "a": 2}])),
    ],
)
def test_valid_histories_pass(operations: tuple[Operation, ...]) -> None:
    assert judge_set(history_of(*operations), QUIET).finding.verdict is Verdict.PASS


TAKEN = add(1, 0, 5)
OPEN = add(2, 1, None)
LATER = add(3, 20, 25)
REFUSED = add(4, 7, 8, "n3", error=11)
WRONG: list[tuple[str, tuple[Operation, ...], tuple[Operation, ...]]] = [
    (
        "the final read on n2 is missing element 1, although n1 acknowledged it at 0.005 s",
        (TAKEN, last := read(1000, 1001)),
        (TAKEN, last),
    ),
    (
        "the final read on n2 is missing element 1 (and 1 more), although n1 acknowledged it at 0.005 s",
        (TAKEN, LATER, last := read(1000, 1001)),
        (TAKEN, last),
    ),
    (
        "the final read on n2 is missing element 2, although a read on n3 returned it at 0.012 s",
        (OPEN, seen := read(10, 12, 2, node="n3"), read(11, 13, 2), last := read(1000, 1001)),
        (OPEN, seen, last),
    ),
    (
        "the final read on n2 is missing element 2, although a read on n3 returned it at 1.002 s",
        (OPEN, last := read(1000, 1001), seen := read(1000, 1002, 2, node="n3")),
        (OPEN, last, seen),
    ),
    (
        "a read on n2 returned element 1 twice",
        (TAKEN, twice := read(6, 7, 1, 1), read(1000, 1001, 1)),
        (twice,),
    ),
    (
        "a read on n2 returned element 1 3 times",
        (TAKEN, twice := read(1000, 1001, 1, 1, 1)),
        (twice,),
    ),
    (
        "a read on n2 returned element 9, which no client sent",
        (TAKEN, odd := read(6, 7, 1, 9), read(1000, 1001, 1)),
        (odd,),
    ),
    (
        "a read on n2 returned element True, which no client sent",
        (TAKEN, odd := read(1000, 1001, 1, True)),
        (odd,),
    ),
    (
        "a read on n2 returned element '1', which no client sent",
        (TAKEN, odd := read(1000, 1001, "1", 1)),
        (odd,),
    ),
    (
        "a read on n2 returned element 3 before it was sent",
        (odd := read(6, 7, 3), LATER, read(1000, 1001, 3)),
        (odd, LATER),
    ),
    (
        "a read on n2 returned element 4, although n3 rejected it with Unavailable",
        (REFUSED, odd := read(1000, 1001, 4)),
        (REFUSED, odd),
    ),
    (
        "n2 did not reply to the final read after the network had healed",
        (TAKEN, odd := read(1000, None), read(1001, 1002, 1)),
        (odd,),
    ),
    (
        "n2 replied to the final read with Crashed after the network had healed",
        (odd := read(1000, 1001, error=13),),
        (odd,),
    ),
]


@pytest.mark.parametrize(("sentence", "operations", "evidence"), WRONG, ids=[w[0] for w in WRONG])
def test_violations_are_explained(
    sentence: str, operations: tuple[Operation, ...], evidence: tuple[Operation, ...]
) -> None:
    finding = judge_set(history_of(*operations), QUIET).finding
    assert finding.verdict is Verdict.FAIL
    assert finding.sentence == sentence
    assert [str(each) for each in finding.evidence] == [str(each) for each in evidence]
    assert [each.invoked for each in finding.evidence] == [each.invoked for each in evidence]


def test_message_uses_the_workloads_terms(snapshot: SnapshotAssertion) -> None:
    told = Operation("c1", "broadcast", (7,), 0, 5, None, None, "n1")
    ops = history_of(told, read(1000, 1001))
    finding = judge_set(ops, QUIET, add="broadcast", what="message").finding
    assert finding.sentence == snapshot


def test_statistics_of_a_fixed_history() -> None:
    ops = history_of(
        add(1, 0, 10),
        add(2, 0, None),
        add(3, 5, 6, error=11),
        read(11, 12),
        read(30, 31),
        read(40, 45, 2),
        read(70, 71, 1),
        read(1000, 1001, 1, 2),
    )
    figures = judge_set(ops, QUIET).figures
    assert figures["attempt-count"] == 3
    assert figures["acknowledged-count"] == 1
    assert figures["stable-count"] == 2
    assert figures["stale-count"] == 2
    # 1 is known from 10 on and missing at 40; 2 is known from 45 on and missing at 70.
    assert figures["stable-latencies"] == {0.0: 25.0, 0.5: 30.0, 0.95: 30.0, 0.99: 30.0, 1.0: 30.0}


def test_a_lost_element_is_not_counted_as_stable() -> None:
    ops = history_of(add(1, 0, 10), add(2, 20, 30), read(1000, 1001, 1))
    figures = judge_set(ops, QUIET).figures
    assert (figures["stable-count"], figures["lost-count"]) == (1, 1)


def test_history_without_elements_has_no_latencies() -> None:
    assert judge_set(history_of(read(1000, 1001)), QUIET).figures["stable-latencies"] == {}


# --- against the definitions -----------------------------------------------------------------------


def random_history(random: Random) -> History:
    """Generate adds and reads at random times. Most final reads are complete."""
    ops: list[Operation] = []
    for element in range(random.randint(1, 8)):
        begin = random.randint(0, 40)
        end = random.choice([None, begin + random.randint(0, 10), begin + random.randint(0, 10)])
        error = random.choice([None, None, None, 11]) if end is not None else None
        ops.append(add(element, begin, end, f"n{random.randint(1, 3)}", error))
    for n in range(random.randint(1, 8)):
        begin = 1000 + n if random.random() < 0.3 else random.randint(0, 60)
        found = [
            each.args[0]
            for each in ops
            if each.name == "add" and random.random() < (0.95 if begin >= 1000 else 0.6)
        ]
        found += found[:1] if random.random() < 0.03 else []
        ops.append(read(begin, begin + random.randint(0, 5), *found, node="n2"))
    return history_of(*ops)


def is_right(history: History) -> bool:
    """Check a history directly against the definition, as a reference for `judge_set`."""
    adds = {each.args[0]: each for each in history if each.name == "add"}
    reads = [each for each in history if each.name == "read"]
    acknowledged = {e for e, a in adds.items() if a.returned is not None and a.error is None}
    seen = {element for each in reads for element in each.result}
    return all(
        len(each.result) == len(set(each.result))
        and all(adds[element].invoked <= (each.returned or 0) for element in each.result)
        and all(adds[element].error != 11 for element in each.result)
        and (each.invoked < QUIET or acknowledged | seen <= set(each.result))
        for each in reads
    )


def latencies(history: History) -> list[float]:
    """Return, per element, the time from when it became known to the last read that missed it."""
    found = []
    reads = [each for each in history if each.name == "read"]
    for each in history:
        if each.name != "add":
            continue
        ends = [r.returned for r in reads if each.args[0] in r.result]
        if each.returned is not None and each.error is None:
            ends.append(each.returned)
        if ends:
            known = min(end for end in ends if end is not None)
            lacking = [r.invoked for r in reads if each.args[0] not in r.result]
            found.append(max([0, *(invoked - known for invoked in lacking)]) / 1000)
    return sorted(found)


@pytest.mark.slow
def test_random_histories_match_the_definition() -> None:
    right = 0
    for seed in range(3_000):
        history = random_history(Random(seed))
        judgement = judge_set(history, QUIET)
        assert (judgement.finding.verdict is Verdict.PASS) == is_right(history), seed
        late = latencies(history)
        expected = (
            {q: late[min(int(q * len(late)), len(late) - 1)] for q in QUANTILES} if late else {}
        )
        assert judgement.figures["stable-latencies"] == expected, seed
        right += judgement.finding.verdict is Verdict.PASS
    assert 300 < right < 2_700  # both verdicts occur often
