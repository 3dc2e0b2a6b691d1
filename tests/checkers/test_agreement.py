"""The fast paths, the search and the brute-force checker agree, and mutants are caught."""

from __future__ import annotations

import dataclasses
import sys
from collections import Counter
from random import Random
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from autograder.base.verdict import Verdict
from autograder.checkers import KeyValue, Model, Operation, VersionedStore, check, minimize
from autograder.checkers.calls import calls_of, is_open
from autograder.checkers.check import split_by_key
from autograder.checkers.minimize import search_relaxed
from autograder.checkers.search import Search, search
from autograder.checkers.stale_reads import find_stale_read
from autograder.checkers.timeline import timeline
from tests.checkers.agreement import DECIDED, SEARCH_BUDGET, Agreement, compare, compare_part, show
from tests.checkers.brute_force import fits, is_linearizable
from tests.checkers.fast_path_mutants import MUTANTS, Mutant
from tests.checkers.generate import REQUESTS, Shape, history

HISTORIES = 5_000  # of each kind
DECIDABLE = 3_000  # the minimum number of them to which a fast path must apply
TINY = Shape(operations=5, clients=3)


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", DECIDED)
def test_fast_paths_agree_with_the_search(name: str) -> None:
    found = compare(name, HISTORIES, seed=1)
    assert found.disagreements == []
    assert found.compared > DECIDABLE
    assert min(found.verdicts[Verdict.PASS], found.verdicts[Verdict.FAIL]) > DECIDABLE // 20


def test_over_twenty_thousand_histories_are_compared() -> None:
    assert len(DECIDED) * DECIDABLE > 20_000


@pytest.mark.parametrize("mistake", MUTANTS, ids=lambda mistake: mistake.name)
def test_mutant_of_a_fast_path_is_caught(mistake: Mutant, monkeypatch: pytest.MonkeyPatch) -> None:
    mistake.plant(monkeypatch)
    assert compare(mistake.kind, HISTORIES, seed=1, most=1).disagreements


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", REQUESTS)
def test_the_search_agrees_with_the_definition(name: str) -> None:
    verdicts = set()
    for at in range(800):
        model, ops = history(Random(f"{name} {at}"), name, TINY)
        expected = Verdict.PASS if is_linearizable(ops, model) else Verdict.FAIL
        assert by_search(ops, model) is expected, show(ops)
        assert check(ops, model).verdict is expected, show(ops)
        verdicts.add(expected)
    assert verdicts == {Verdict.PASS, Verdict.FAIL}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", [name for name, (model, _) in REQUESTS.items() if model.leads])
def test_lookahead_changes_no_verdict(name: str) -> None:
    verdicts, fewer_states = Counter[Verdict](), 0
    for at in range(600):
        model, ops = history(Random(f"ahead {name} {at}"), name, Shape(operations=11, clients=6))
        model = dataclasses.replace(model, decide=None)
        found, plain = check(ops, model), check(ops, dataclasses.replace(model, leads=None))
        assert found.verdict is plain.verdict, show(ops)
        verdicts[found.verdict] += 1
        fewer_states += found.states < plain.states
    assert min(verdicts[Verdict.PASS], verdicts[Verdict.FAIL]) > 40
    assert fewer_states > 0


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", REQUESTS)
def test_skipping_nodes_changes_no_verdict_with_many_unknown_outcomes(
    name: str, monkeypatch: pytest.MonkeyPatch
) -> None:
    shape = Shape(operations=12, clients=6, unanswered=0.5)
    cases = [history(Random(f"open {name} {at}"), name, shape) for at in range(400)]
    found = [by_search(ops, model) for model, ops in cases]
    monkeypatch.setattr(Search, "_is_dominated", lambda *_: False)
    for (model, ops), verdict in zip(cases, found, strict=True):
        assert verdict is by_search(ops, dataclasses.replace(model, leads=None)), show(ops)
    assert {*found} == {Verdict.PASS, Verdict.FAIL}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", [name for name, (model, _) in REQUESTS.items() if model.anew])
def test_a_stale_read_is_a_counterexample(name: str) -> None:
    found = 0
    for at in range(2_000):
        model, ops = history(Random(f"stale {name} {at}"), name, Shape(7, 3, unanswered=0.2))
        plain = dataclasses.replace(model, leads=None, noticed=None)
        for part in split_by_key(timeline(ops), model):
            if suspects := find_stale_read(calls_of(part, model), model):
                found += 1
                result = search_relaxed(part, plain, suspects, SEARCH_BUDGET)
                assert result.verdict is Verdict.FAIL, show(ops)
    assert found > 5


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", REQUESTS)
def test_a_search_that_seems_stuck_keeps_its_verdict(name: str, monkeypatch) -> None:
    """With turns of one state and windows of two operations, tiny searches often seem stuck."""
    module = sys.modules["autograder.checkers.check"]
    for constant, value in {
        "_FIRST_ROUND_STATES": 1,
        "_ROUND_GROWTH": 1,
        "_STATE_EFFORT": 999,
    }.items():
        monkeypatch.setattr(module, constant, value)
    monkeypatch.setattr(minimize, "_INITIAL_WINDOW", 1)
    for at in range(400):
        model, ops = history(Random(f"stuck {name} {at}"), name, TINY)
        found = check(ops, dataclasses.replace(model, decide=None, leads=None))
        assert (found.verdict is Verdict.PASS) is is_linearizable(ops, model), show(ops)


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", REQUESTS)
def test_returned_linearization_is_valid(name: str) -> None:
    for at in range(400):
        model, ops = history(Random(f"order {name} {at}"), name, Shape())
        for part in split_by_key(timeline(ops), model):
            search = Search(part, model)
            if search.go(SEARCH_BUDGET).verdict is Verdict.PASS:
                assert explains(search.order(), ops, model), show(ops)


def explains(order: list[Operation], ops: list[Operation], model: Model) -> bool:
    """Return whether an order respects real time and produces the recorded responses."""
    places = [next(i for i, one in enumerate(ops) if one is each) for each in order]
    known = [(i, "open" if is_open(ops[i]) else "answered") for i in places]
    known = [(i, "refused") if ops[i].error and how == "answered" else (i, how) for i, how in known]
    return fits(tuple(known), ops, model)


def by_search(ops: list[Operation], model: Model) -> Verdict:
    """Return the verdict of the search, without any fast path."""
    verdicts = {
        search(part, model, SEARCH_BUDGET).verdict for part in split_by_key(timeline(ops), model)
    }
    return Verdict.FAIL if Verdict.FAIL in verdicts else Verdict.PASS


# --- histories that the generator does not produce ------------------------------------------------

TIMES = st.tuples(st.integers(0, 8), st.integers(0, 4))
PUTS = st.tuples(st.just("put"), st.sampled_from("ab"), st.integers(0, 2))
ANSWERS = st.sampled_from([None, None, None, 22, 20, 1001, 0, "lost"])
GETS = st.tuples(st.just("get"), st.sampled_from("ab"), st.integers(1, 3))
APPENDS = st.tuples(
    st.sampled_from(["append", "get"]), st.sampled_from("xyz"), st.text("xyz", max_size=3)
)


def versioned(
    at: int, drawn: tuple[tuple[str, str, int], tuple[int, int], int | str | None]
) -> Operation:
    (name, value, version), (invoked, length), answer = drawn
    returned = None if answer == "lost" else invoked + length
    error = answer if isinstance(answer, int) else None
    if name == "put":
        return Operation(f"c{at}", name, ("x", value, version), invoked, returned, None, error)
    return Operation(f"c{at}", name, ("x",), invoked, returned, [value, version])


@given(st.lists(st.tuples(st.one_of(PUTS, GETS), TIMES, ANSWERS), max_size=7))
@settings(max_examples=100)
def test_versioned_stores_of_any_shape(drawn: list[Any]) -> None:
    assert_agreement([versioned(at, one) for at, one in enumerate(drawn)], VersionedStore)


@given(st.lists(st.tuples(APPENDS, TIMES, st.booleans()), max_size=6))
@settings(max_examples=100)
def test_appends_of_any_shape(drawn: list[Any]) -> None:
    ops = []
    for at, ((name, value, found), (invoked, length), answered) in enumerate(drawn):
        args = ("x", value) if name == "append" else ("x",)
        returned = invoked + length if answered else None
        ops.append(Operation(f"c{at}", name, args, invoked, returned, found))
    assert_agreement(ops, KeyValue)


def assert_agreement(ops: list[Operation], model: Model) -> None:
    found = Agreement()
    for part in split_by_key(timeline(ops), model):
        compare_part(part, model, found)
    assert found.disagreements == []
