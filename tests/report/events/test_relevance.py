"""Matching of the values that the evidence read with the operations that wrote them."""

from __future__ import annotations

from typing import Any

import pytest

from autograder.checkers.history import Operation
from autograder.report.events.relevance import values_read, values_written


def operation(name: str, *args: Any, result: Any = None) -> Operation:
    return Operation("c1", name, args, 0, 1, result)


@pytest.mark.parametrize(
    ("read", "wrote"),
    [
        (operation("get", "x", result={"value": "a", "version": 3}), operation("put", "x", "a", 2)),
        (operation("get", "x", result=["a", 3]), operation("put", "x", "a", 2)),
        (operation("get", "x", result="a"), operation("append", "x", "a")),
        (
            operation("txn", ["r", 1, None], result=[["r", 1, [4, 5]]]),
            operation("txn", ["r", 2, None], ["append", 1, 5]),
        ),
        (operation("txn", ["r", 1, None], result=[["r", 1, 5]]), operation("txn", ["w", 1, 5])),
    ],
)
def test_read_matches_its_write(read: Operation, wrote: Operation) -> None:
    assert not values_read([read]).isdisjoint(values_written(wrote))
    assert values_read([read]).isdisjoint(values_written(operation("put", "x", "b", 7)))
    assert values_read([read]).isdisjoint(values_written(read))


@pytest.mark.parametrize("odd", [None, 7, "text", [], [[]], [["r", 1]], {"value": [[]]}])
def test_malformed_results_are_tolerated(odd: Any) -> None:
    for name in ("get", "txn", "put", "read"):
        one = operation(name, odd, result=odd)
        assert values_read([one]).isdisjoint(values_written(one))
