"""Minimizing a counterexample takes bounded memory, and cannot change the verdict."""

from __future__ import annotations

import tracemalloc

import msgspec
import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Model, Operation, check
from autograder.checkers.histories.judge import judge
from tests.checkers import large


def check_stale_read(grow, size, **options):
    """Check 62 updates of a text, and a read that misses the last one."""

    def apply(state, operation):
        if operation.name == "look":
            return state, state[0]
        return (grow(state[0], *operation.args),), None

    model = Model(
        "text", {"grow": 1, "look": 0}, frozenset({"look"}), ("",), apply, str, str, keyed=False
    )
    parts = [f"<{n}>".ljust(size) for n in range(62)]
    calls = [*(("grow", (part,), None) for part in parts), ("look", (), "".join(parts[:-1]))]
    history = [
        Operation(
            client="c", name=name, args=args, invoked=2 * n, returned=2 * n + 1, result=result
        )
        for n, (name, args, result) in enumerate(calls)
    ]
    return check(history, model, **options)


def append_unless_last(text, part):
    return text if text.endswith(part) else text + part


@pytest.mark.parametrize(
    ("grow", "size", "megabytes"),
    [(str.__add__, 100, 15), (str.__add__, 1_000, 50), (append_unless_last, 100, 50)],
)
def test_growing_states_take_bounded_memory(grow, size, megabytes):
    tracemalloc.start()
    try:
        assert check_stale_read(grow, size, effort=10_000).verdict is Verdict.FAIL
        assert tracemalloc.get_traced_memory()[1] < megabytes << 20
    finally:
        tracemalloc.stop()


@pytest.mark.parametrize("error", [MemoryError, ValueError])
def test_a_model_may_fail_in_an_order_that_only_minimizing_tries(error):
    def append_in_order(text, part):
        if not part.startswith(f"<{text.count('<')}>"):
            raise error
        return text + part

    finding = check_stale_read(append_in_order, 5)
    assert (finding.verdict, finding.fewest) == (Verdict.FAIL, False)


def test_a_stale_read_in_a_long_history_gets_a_minimal_counterexample():
    fields = ("client", "name", "args", "invoked", "returned", "result")
    history = large.stale(large.silent(5_000, clients=3), "get")
    data = msgspec.json.encode([{name: getattr(each, name) for name in fields} for each in history])
    judged = judge(data, "key-value")
    assert judged.finding.fewest
    assert [each.name for each in judged.evidence] == ["put", "put", "get"]
