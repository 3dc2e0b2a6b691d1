"""Diagrams of dependency cycles, and labels of transactions."""

from __future__ import annotations

import re
from itertools import combinations
from typing import Any

import pytest

from autograder.checkers import Operation, labels
from autograder.checkers.finding import Dependency
from autograder.report.diagram import Scene, draw
from autograder.report.render.cycle import (
    LEGEND,
    MAX_TRANSACTIONS,
    Box,
    cycle_figure,
    describe_cycle,
    place_boxes,
)


def txn(client: str, asked: Any, result: Any = None, error: int | None = None) -> Operation:
    return Operation(client, "txn", asked, 0, 5, result, error)


def cycle(number: int, key: Any = "x") -> list[Dependency]:
    kinds = [*LEGEND]
    return [
        Dependency(txn("c", (("r", key, None),), [["r", key, n]]), f"T{n} of c", kinds[n % 5], key)
        for n in range(number)
    ]


@pytest.mark.parametrize("number", range(2, MAX_TRANSACTIONS + 1))
def test_every_step_is_drawn(number: int) -> None:
    steps = cycle(number)
    html = cycle_figure(steps, "a cycle")
    assert re.findall(r'class="cycle-arrow (\w+)"', html) == [step.kind for step in steps]
    assert re.findall(r'class="name"[^>]*>([^<]*)<', html) == [step.name for step in steps]
    assert f"T{number - 1} of c -{steps[-1].kind} x-&gt; T0 of c" in html
    assert all(
        expected in html for kind, expected in LEGEND.items() if kind in {s.kind for s in steps}
    )


def test_no_cycle_diagram_without_a_cycle() -> None:
    assert cycle_figure([], "none") == ""
    assert 'class="cycle-' not in draw(Scene("test_nothing")).figure()


def test_long_cycle_is_summarized() -> None:
    page = draw(Scene("test_much", cycle=cycle(MAX_TRANSACTIONS + 1))).figure()
    assert f"The cycle has {MAX_TRANSACTIONS + 1} transactions" in page
    assert '<svg class="cycle-svg' not in page


def test_cycle_text_is_escaped() -> None:
    steps = [
        Dependency(txn("c", (), [["r", "<b>", "</svg>"]]), "<i>", "ww", "<u>"),
        Dependency(
            txn("c", (), [["<p>", "x", "\x1b[31m"]]), "T1", "wr", "\N{RIGHT-TO-LEFT OVERRIDE}"
        ),
    ]
    html = cycle_figure(steps, '"><script>')
    assert not re.search(r"<b>|<i>|<u>|<p>|<script|</svg>[^<]*</text>|\x1b|\u202e", html)
    assert "<i>" in describe_cycle(steps)


@pytest.mark.parametrize("number", range(2, MAX_TRANSACTIONS + 1))
def test_boxes_do_not_overlap(number: int) -> None:
    boxes = place_boxes([["T0 of A", *["append x 1"] * (n % 4 + 1)] for n in range(number)])
    assert len(boxes) == number
    assert not any(overlap(one, other) for one, other in combinations(boxes, 2))
    assert all(box.x >= 0 <= box.y for box in boxes)


def overlap(one: Box, other: Box) -> bool:
    beside = one.x + one.width <= other.x or other.x + other.width <= one.x
    return not (beside or one.y + one.height <= other.y or other.y + other.height <= one.y)


@pytest.mark.parametrize(
    ("operation", "expected"),
    [
        (txn("c", (("r", 1, None), ("w", 2, 6))), "txn r 1, w 2 6 → ok"),
        (txn("c", (("r", 1, None),), error=30), "txn r 1 → TransactionConflict"),
        (txn("c", (("r", 1, None),), [["r", 1, None]]), "txn r 1 → nothing"),
        (txn("c", (("r", 1, None),), [["r", 1, [4, 5]]]), "txn r 1 → [4, 5]"),
        (txn("c", (), [["append", "x", 7]] * 9), f"txn {'append x 7, ' * 8}…"),
        (txn("c", (), 17), "txn 17"),
        (txn("c", (), [17, ["r"]]), "txn 17, ['r']"),
    ],
)
def test_transaction_label(operation: Operation, expected: str) -> None:
    assert labels.describe(operation) == expected
