"""Counterexamples are minimal, deterministic and clearly explained."""

from __future__ import annotations

import dataclasses
from random import Random
from typing import Any

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.verdict import Verdict
from autograder.checkers import (
    Counter,
    KeyValue,
    Lock,
    Model,
    Operation,
    Register,
    Set,
    VersionedStore,
    check,
)
from autograder.checkers.check import split_by_key
from autograder.checkers.minimize import Minimizer, search_relaxed, shrink
from autograder.checkers.model import Outcome
from autograder.checkers.search import search
from autograder.checkers.timeline import timeline
from tests.checkers.generate import REQUESTS, Shape, history
from tests.checkers.large import appends, increments, tenures, versions
from tests.checkers.operations import op

ENOUGH = 100_000  # states


def is_evidence(ops: list[Operation], kept: list[Operation], model: Model) -> bool:
    """Return whether `kept` is not linearizable even if all other operations are relaxed."""
    line = timeline(ops)
    places = {i for i, operation in enumerate(line.operations) if any(operation is k for k in kept)}
    return any(
        search_relaxed(part, model, sorted(places.intersection(part.fixed)), ENOUGH).verdict
        is Verdict.FAIL
        for part in split_by_key(line, model)
    )


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", REQUESTS)
def test_counterexample_is_minimal(name: str) -> None:
    wrong = 0
    for at in range(400):
        model, ops = history(Random(f"evidence {name} {at}"), name, Shape(operations=7))
        found = check(ops, model)
        if found.verdict is Verdict.PASS:
            assert (found.evidence, found.sentence) == ((), "")
            continue
        wrong += 1
        shown = list(found.evidence)
        assert is_evidence(ops, shown, model)
        assert check(shown, model).verdict is Verdict.FAIL
        for one in shown:
            rest = [operation for operation in shown if operation is not one]
            assert not is_evidence(ops, rest, model), (one, shown)
        assert shown == sorted(shown, key=lambda operation: operation.invoked)
        assert all(any(one is operation for operation in ops) for one in shown)
    assert wrong > 20


def test_counterexample_includes_proof_that_an_unknown_operation_was_applied() -> None:
    ops = [
        op("c2", "put", "x", "b", at=(0, 0.5)),
        op("c1", "get", "x", at=(0, 2), gives="b"),
        op("c0", "get", "x", at=(0, 2), gives="a"),
        op("c1", "append", "x", "a", at=(2, 4), error=0),
    ]
    assert check(ops, KeyValue).evidence == (ops[0], ops[2], ops[3])


def test_counterexample_is_deterministic() -> None:
    for name in REQUESTS:
        model, ops = history(Random(f"again {name}"), name, Shape(operations=9))
        assert check(ops, model) == check(ops, model) == check(iter(ops), model)


@pytest.mark.parametrize(
    ("model", "ops", "most"),
    [
        (VersionedStore, versions(10_000, 20, right=False), 2),
        (KeyValue, appends(10_000, 20, right=False), 2),
        (Lock, tenures(10_000, 20, right=False), 4),
        (Counter, increments(10_000, 20, right=False), 2),
    ],
    ids=lambda value: value.name if isinstance(value, Model) else "",
)
def test_large_history_has_a_small_counterexample(
    model: Model, ops: list[Operation], most: int
) -> None:
    found = check(ops, model)
    assert found.verdict is Verdict.FAIL
    assert 2 <= len(found.evidence) <= most


def test_counterexample_from_the_search_is_small() -> None:
    ops = [op("a", "write", n % 40, at=(n, n + 0.5)) for n in range(0, 2_000, 2)]
    ops += [op("b", "read", at=(n + 1, n + 1.5), gives=n % 40) for n in range(0, 1_990, 2)]
    stale = op("b", "read", at=(1_995, 1_996), gives=None)
    found = check([*ops, stale], dataclasses.replace(Register, leads=None))
    assert found.verdict is Verdict.FAIL
    assert found.states > 0
    assert found.evidence[-1] is stale
    assert len(found.evidence) == 2


@pytest.mark.parametrize("effort", [100, 1_000, 10_000])
def test_minimization_respects_the_effort(effort: int) -> None:
    """Any of many writes could have been the one that was read, if it had been later."""
    ops = [op("a", "write", n % 2, at=(n, n + 0.5)) for n in range(100)]
    ops += [op("b", "read", at=(400 + n, 400.5 + n), gives=n % 2) for n in range(9)]
    (part,) = split_by_key(timeline(ops), Register)
    minimizer = Minimizer(part, Register, search(part, Register, ENOUGH), effort)
    places = places_of(minimizer.minimize(), part)
    assert search_relaxed(part, Register, places, ENOUGH).verdict is Verdict.FAIL
    assert minimizer.tried < effort + ENOUGH // 10


def test_minimization_respects_the_effort_with_many_relaxed_operations() -> None:
    effort, tried = 20_000, 0

    def collect(state: Any, operation: Operation) -> Outcome | None:
        nonlocal tried
        tried += 1
        return Set.apply(state, operation)

    ops = [op("a", "add", n, at=(n, n + 0.2)) for n in range(100)]
    ops += [op("b", "read", at=(n + 0.5, n + 0.7), gives=list(range(n + 1))) for n in range(99)]
    ops += [op("b", "read", at=(200, 201), gives=list(range(50)))]
    model = dataclasses.replace(Set, apply=collect)
    (part,) = split_by_key(timeline(ops), model)
    failure = search(part, model, ENOUGH)
    tried = 0
    places = places_of(Minimizer(part, model, failure, effort).minimize(), part)
    assert effort // 10 < tried < 3 * effort
    assert search_relaxed(part, Set, places, ENOUGH).verdict is Verdict.FAIL


def places_of(evidence, part) -> list[int]:
    kept = set(map(id, evidence.operations))
    return [i for i in part.fixed if id(part.timeline.operations[i]) in kept]


def test_shrink_needs_few_probes() -> None:
    probes = 0

    def fails(kept: list[int]) -> bool:
        nonlocal probes
        probes += 1
        return {17, 4_000, 9_999} <= set(kept)

    assert sorted(shrink(list(range(10_000)), fails)) == [17, 4_000, 9_999]
    assert probes < 60


# --- explanations ---------------------------------------------------------------------------------

VIOLATIONS: dict[str, tuple[Model, list[Operation]]] = {
    "stale read": (
        VersionedStore,
        [
            op("c1", "put", "x", "a", 0, at=(0, 1)),
            op("c1", "put", "x", "b", 1, at=(2, 3)),
            op("c1", "put", "x", "c", 2, at=(1_100, 1_200)),
            op("c3", "get", "x", at=(1_240, 1_243), gives=["b", 2]),
        ],
    ),
    "unwritten value": (VersionedStore, [op("c1", "get", "x", at=(2, 3), gives=["a", 1])]),
    "read of a rejected put": (
        VersionedStore,
        [
            op("c1", "put", "x", "a", 3, at=(0, 1), error=20),
            op("c2", "get", "x", at=(2, 3), gives=["a", 1]),
        ],
    ),
    "lost update": (
        VersionedStore,
        [
            op("c1", "put", "x", "a", 0, at=(0, 4)),
            op("c2", "put", "x", "b", 0, at=(2, 3)),
        ],
    ),
    "maybe without a conflict": (
        VersionedStore,
        [
            op("c1", "put", "x", "a", 0, at=(0, 1)),
            op("c2", "put", "x", "b", 1, at=(2, 3), error=1001),
            op("c3", "get", "x", at=(12, 13), gives=["a", 1]),
        ],
    ),
    "rejected creation": (VersionedStore, [op("c1", "put", "x", "a", 0, at=(0, 1), error=20)]),
    "impossible version": (VersionedStore, [op("c1", "put", "x", "a", 4, at=(0, 1))]),
    "lost append": (
        KeyValue,
        [
            op("c1", "append", "x", "1 ", at=(0, 1), gives=""),
            op("c2", "append", "x", "2 ", at=(2, 2.4), gives=""),
        ],
    ),
    "two holders": (
        Lock,
        [
            op("c1", "acquire", "l", at=(0, 1)),
            op("c2", "acquire", "l", at=(2, 3)),
            op("c1", "release", "l", at=(4, 5)),
        ],
    ),
    "release by another client": (
        Lock,
        [op("c1", "acquire", "l", at=(0, 1)), op("c2", "release", "l", at=(2, 3))],
    ),
    "own add is missed": (
        Set,
        [op("c1", "add", 1, at=(0, 2.6)), op("c1", "read", at=(2.6, 3.4), gives=[])],
    ),
    "old add is missed": (
        Set,
        [op("c1", "add", 1, at=(0, 1)), op("c2", "read", at=(12_000, 12_001), gives=[])],
    ),
    "long counterexample": (
        Counter,
        [op(f"c{n}", "add", 1, at=(n, n + 0.001)) for n in range(8)]
        + [op("r", "read", at=(9, 10), gives=7)],
    ),
}


@pytest.mark.parametrize("name", VIOLATIONS)
def test_explanation(name: str, snapshot: SnapshotAssertion) -> None:
    model, operations = VIOLATIONS[name]
    finding = check(operations, model)
    assert finding.verdict is Verdict.FAIL
    assert finding.sentence == snapshot
