"""Tests of `check`: invalid histories, ties in time, budgets and resource use."""

from __future__ import annotations

import dataclasses
import sys
import tracemalloc
from typing import Any

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import (
    CasRegister,
    CasStore,
    Counter,
    Finding,
    History,
    InvalidHistory,
    KeyValue,
    Lock,
    Log,
    Model,
    Operation,
    Register,
    Set,
    VersionedStore,
    check,
)
from autograder.checkers.timeline import FOREVER, timeline
from tests.checkers import large
from tests.checkers.generate import SILENT
from tests.checkers.large import versions
from tests.checkers.operations import op

# --- invalid histories ---------------------------------------------------------------------------


@pytest.mark.parametrize(
    ("model", "ops", "message"),
    [
        (
            Lock,
            [op("a", "acquire", "l", at=(0, 5)), op("a", "acquire", "l", at=(4, 9))],
            "client a invoked acquire('l') at 4000 µs, before acquire('l') had returned",
        ),
        (
            Lock,
            [op("a", "acquire", "l", at=(5, 4))],
            "acquire('l') of client a returned before it was invoked",
        ),
        (
            KeyValue,
            [op("a", "cas", "x", "1", "2", at=(0, 1))],
            "a key/value store has no operation cas",
        ),
        (KeyValue, [op("a", "put", "x", at=(0, 1))], "a key/value store has no operation put('x')"),
        (
            KeyValue,
            [op("a", "get", ["x"], at=(0, 1))],
            "get(['x']) has unhashable arguments",
        ),
        (
            Register,
            [op("a", "write", {"x": 1}, at=(0, 1))],
            "write({'x': 1}) has unhashable arguments",
        ),
    ],
)
def test_invalid_history_is_rejected(model: Model, ops: list[Operation], message: str) -> None:
    with pytest.raises(InvalidHistory) as refusal:
        check(ops, model)
    assert str(refusal.value).startswith(message)


def test_client_may_continue_without_a_response() -> None:
    ops = [
        op("a", "put", "x", "1", 0, at=(0, None)),
        op("a", "get", "x", at=(4, 9), gives=["1", 1]),
    ]
    assert check(ops, VersionedStore).verdict is Verdict.PASS


# --- equal times ----------------------------------------------------------------------------------


def test_tied_operations_of_different_clients_are_concurrent() -> None:
    ops = [op("a", "write", 1, at=(0, 5)), op("b", "read", at=(5, 9), gives=None)]
    assert check(ops, Register).verdict is Verdict.PASS


def test_tied_operations_of_one_client_keep_program_order() -> None:
    ops = [op("a", "write", 1, at=(0, 5)), op("a", "read", at=(5, 9), gives=None)]
    assert check(ops, Register).verdict is Verdict.FAIL


def test_coarse_clocks_imply_no_order_within_a_tick() -> None:
    """The order in which the clients' logs are concatenated does not matter either."""
    reads = [op("a", "read", at=(0, 5), gives=7), op("a", "read", at=(5, 9), gives=7)]
    write = op("x", "write", 7, at=(5, 5))
    late = op("a", "read", at=(5, 9), gives=None)
    for model in (Register, dataclasses.replace(Register, decide=None)):
        assert check([*reads, write], model).verdict is Verdict.PASS
        assert check([write, *reads], model).verdict is Verdict.PASS
        assert check([write, reads[0], late], model).verdict is Verdict.FAIL
        assert check([reads[0], late, write], model).verdict is Verdict.FAIL


def test_instantaneous_operations_keep_program_order() -> None:
    ops = [
        op("a", "write", 1, at=(5, 5)),
        op("a", "write", 2, at=(5, 5)),
        op("a", "read", at=(5, 5), gives=1),
    ]
    assert check(ops, Register).verdict is Verdict.FAIL
    assert check([ops[0], ops[2], ops[1]], Register).verdict is Verdict.PASS


def test_listing_order_does_not_affect_the_finding() -> None:
    ops = versions(200, 5, right=False)
    assert check(reversed(ops), VersionedStore) == check(ops, VersionedStore)


def test_slots_count_invocations() -> None:
    line = timeline(
        [
            op("a", "read", at=(0, 3)),
            op("b", "read", at=(1, None)),
            op("c", "read", at=(2, 2)),
            op("c", "read", at=(4, 5)),
        ]
    )
    assert line.last == [2, FOREVER, 2, 3]


def test_long_operation_spans_many_slots() -> None:
    line = timeline(
        [op("a", "read", at=(0, 500)), *(op("b", "read", at=(n, n)) for n in range(1, 300))]
    )
    assert line.last == [299, *range(1, 300)]


# --- recorded histories ----------------------------------------------------------------------------


def test_a_recorded_history_is_judged() -> None:
    history = History()
    put = history.begin("a", "put", ("x", "1", 0), now=5)
    get = history.begin("b", "get", ("x",), now=6)
    history.end(get, now=8, error=20)
    history.end(put, now=9)
    late = history.begin("b", "get", ("x",), now=10)
    history.end(late, now=12, error=20)
    found = check(history, VersionedStore)
    assert found.verdict is Verdict.FAIL
    assert found.evidence == (history[put], history[late])


def test_finding_is_immutable() -> None:
    with pytest.raises(dataclasses.FrozenInstanceError):
        Finding(Verdict.PASS).sentence = "?"  # type: ignore[misc]


@pytest.mark.parametrize(("first", "second"), [(1, 3), (3, 1)])
def test_an_unanswered_cas_observes_a_value_that_no_read_returns(first: int, second: int) -> None:
    ops = [
        op("a", "write", first, at=(0, 2)),
        op("b", "write", second, at=(0, 3)),
        op("c", "cas", 1, 2, at=(4, None)),
        op("d", "write", 4, at=(4, 7)),
        op("e", "write", 5, at=(4, 7)),
        op("f", "read", at=(5, 6), gives=2),
        op("g", "write", 2, at=(30, 31)),
    ]
    assert check(ops, CasRegister).verdict is Verdict.PASS


# --- undecided ------------------------------------------------------------------------------------

# 24 concurrent adds of different amounts, which no fast path handles, and then a wrong read.
HARD = [op(f"c{n}", "add", 1 + n % 7, at=(0, 100)) for n in range(24)]
HARD += [op("r", "read", at=(200, 201), gives=1)]


def test_a_search_that_takes_too_long_is_undecided() -> None:
    found = check(HARD, Counter, budget=500)
    assert found.verdict is Verdict.UNKNOWN
    assert found.sentence == "undecided after searching 500 states"
    assert (found.evidence, found.states) == ((), 500)


def test_violation_is_reported_although_another_key_is_undecided() -> None:
    hard = [op(f"c{n}", "put", "x", "ab"[n % 2], at=(0, 100)) for n in range(9)]
    hard += [op(f"d{n}", "append", "x", "ab"[n % 2], at=(0, 100), error=0) for n in range(9)]
    hard += [op("r", "get", "x", at=(200, 201), gives="aabbaabbc")]
    wrong = op("r", "get", "y", at=(202, 203), gives="?")
    assert check(hard, KeyValue, budget=50).verdict is Verdict.UNKNOWN
    assert check([*hard, wrong], KeyValue, budget=50).evidence == (wrong,)


def crowded(key: str, clients: int) -> list[Operation]:
    """Return concurrent appends, followed by a read that contains one of them twice."""
    letters = "abcdefghijklmnopqrst"[:clients]
    ops = [op(f"{key}{one}", "append", key, one, at=(0, 100)) for one in letters]
    return [*ops, op(key, "get", key, at=(101, 102), gives=letters[:-1] + "a")]


def test_a_hard_key_hides_no_other() -> None:
    """Keys are searched in rounds, because the hard key alone would use up the budget."""
    model = dataclasses.replace(SILENT, leads=None)
    ops = [*crowded("hard", 12), *crowded("easy", 5)]
    assert check(crowded("hard", 12), model, budget=50_000).verdict is Verdict.UNKNOWN
    found = check(ops, model, budget=50_000)
    assert found.verdict is Verdict.FAIL
    assert {one.args[0] for one in found.evidence} == {"easy"}


@pytest.mark.slow
def test_lookahead_orders_appends_without_results() -> None:
    ops = large.silent(1_700, 50, keys=10)
    assert check(ops, SILENT).verdict is Verdict.PASS
    assert check(ops, SILENT).states < 10_000
    assert (
        check(ops, dataclasses.replace(SILENT, leads=None), budget=50_000).verdict
        is Verdict.UNKNOWN
    )


def test_zero_effort_skips_minimization(monkeypatch) -> None:
    monkeypatch.setattr(
        sys.modules["autograder.checkers.check"], "find_stale_read", lambda *_: None
    )
    ops = large.stale(large.silent(400, 5), "get")
    verdict, whole = check(ops, SILENT, effort=0), check(ops, SILENT)
    assert (verdict.verdict, verdict.fewest) == (Verdict.FAIL, False)
    assert verdict.sentence.endswith(" (this counterexample may not be minimal)")
    assert len(verdict.evidence) == 400 >= len(whole.evidence)


@pytest.mark.parametrize(
    ("changed", "asked", "gives"),
    [
        (dataclasses.replace(Register, initial=0), ("read",), 0),
        (dataclasses.replace(CasRegister, initial=0), ("read",), 0),
        (dataclasses.replace(CasStore, initial=0), ("read", "k"), 0),
        (dataclasses.replace(KeyValue, initial="a"), ("get", "k"), "a"),
        (dataclasses.replace(Counter, initial=5), ("read",), 5),
        (dataclasses.replace(Log, initial=("a",)), ("read",), ["a"]),
        (dataclasses.replace(VersionedStore, initial=("v", 7)), ("get", "k"), ("v", 7)),
        (
            dataclasses.replace(Set, apply=lambda state, _: (state, frozenset("?"))),
            ("read",),
            ["?"],
        ),
    ],
    ids=lambda value: value.name if isinstance(value, Model) else "",
)
def test_copied_model_follows_its_own_specification(changed: Model, asked: Any, gives: Any) -> None:
    assert check([op("a", *asked, at=(0, 1), gives=gives)], changed).verdict is Verdict.PASS
    assert check([op("a", *asked, at=(0, 1), gives="other")], changed).verdict is Verdict.FAIL


def test_lock_counterexample_names_the_holders() -> None:
    """An acquire that timed out may have succeeded, so a release after it is valid."""
    ops = [
        op("b", "acquire", "k", at=(1, 3), error=0),
        op("b", "release", "k", at=(4, 10)),
        op("a", "acquire", "k", at=(5, 13)),
        op("b", "acquire", "k", at=(14, 23)),
    ]
    found = check(ops, Lock)
    assert found.evidence == (ops[2], ops[3])
    assert found.sentence.startswith("a and b held 'k' at the same time")


def test_fast_path_needs_no_search_budget() -> None:
    assert check(versions(500, 20), VersionedStore, budget=0) == Finding(Verdict.PASS)


def test_a_long_history_needs_no_deep_stack() -> None:
    ops = [op("a", "write", n % 3, at=(n, n)) for n in range(5_000)]
    ops += [op("b", "read", at=(n, n), gives=n % 3) for n in range(5_000)]
    found = check(ops, Register)
    assert found.verdict is Verdict.PASS
    assert found.states > 1_000


def test_memory_is_linear_in_the_history() -> None:
    small, large = peak(versions(2_000, 20)), peak(versions(20_000, 20))
    assert large < 12 * small


def peak(ops: list[Operation]) -> int:
    """Return the peak memory of a check, in bytes."""
    tracemalloc.start()
    try:
        check(ops, VersionedStore)
        return tracemalloc.get_traced_memory()[1]
    finally:
        tracemalloc.stop()
