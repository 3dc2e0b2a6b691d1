"""Linearization exercises judge orders as the checker does, and keep each point inside its bar."""

from __future__ import annotations

import re
from collections.abc import Sequence
from itertools import combinations, pairwise, permutations
from typing import Any

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Operation, Register, VersionedStore, check
from autograder.checkers.calls import Call, is_open
from book.figures import linearize, op, run
from book.figures.axis import axis_of, points_in
from book.figures.linearize import named
from book.figures.orders import Orders, orders_of
from tests.book.figures.samples import HISTORIES, WIDTHS, opened
from tests.report.conftest import Reader, Watched

# The checker has no way to fix the point at which an open operation took effect.
CLOSED = [
    name for name, (operations, _, _) in HISTORIES.items() if not any(map(is_open, operations))
]


@pytest.mark.parametrize("name", HISTORIES)
def test_valid_order_exists_exactly_if_linearizable(name: str) -> None:
    operations, model, linearizable = HISTORIES[name]
    orders = orders_of(operations, model)
    assert (orders.finding.verdict is Verdict.PASS) is linearizable
    right = [order for order in orders.all() if not orders.wrong_in(order)]
    assert bool(right) is linearizable
    assert orders.witness in (right if linearizable else [None])


@pytest.mark.parametrize("name", CLOSED)
def test_each_order_is_judged_as_the_checker_judges_it(name: str) -> None:
    operations, model, _ = HISTORIES[name]
    orders = orders_of(operations, model)
    for order in orders.all():
        verdict = check(sequential_history(orders, order), model).verdict
        assert (verdict is Verdict.PASS) is (orders.wrong_in(order) == []), order


def sequential_history(orders: Orders, order: Sequence[int]) -> list[Operation]:
    """Return the operations as a sequential history in the given order."""
    return [
        op_at(orders.calls[point].operation, n * 1000 + 1, n * 1000 + 900)
        for n, point in enumerate(order)
    ]


def op_at(operation: Operation, invoked: int, returned: int) -> Operation:
    kept = (operation.client, operation.name, operation.args, invoked, returned)
    return Operation(*kept, operation.result, operation.error)


@pytest.mark.parametrize("name", HISTORIES)
def test_orders_respect_real_time(name: str) -> None:
    operations, model, _ = HISTORIES[name]
    orders = orders_of(operations, model)
    certain = {i for i, call in enumerate(orders.calls) if not call.optional}
    allowed = {
        order
        for size in range(len(certain), len(orders.calls) + 1)
        for order in permutations(range(len(orders.calls)), size)
        if certain <= set(order) and is_allowed([orders.calls[i] for i in order])
    }
    found = list(orders.all())
    assert len(found) == len(allowed)
    assert set(found) == allowed


def is_allowed(calls: list[Call]) -> bool:
    """Return whether this order respects real time."""
    return not any(
        other.operation.returned is not None
        and not other.optional
        and other.operation.returned < one.operation.invoked
        for one, other in combinations(calls, 2)
    )


@pytest.mark.parametrize("name", HISTORIES)
def test_every_order_can_be_laid_out(name: str) -> None:
    operations, model, _ = HISTORIES[name]
    orders = orders_of(operations, model)
    axis = axis_of(orders)
    for order in orders.all():
        places = points_in(axis, order)
        assert all(places[a] < places[b] for a, b in pairwise(order))
        for i in order:
            call = orders.calls[i]
            end = axis.end_of_time if call.optional else axis.ends[orders.owners[i]]
            assert axis.start(call.first) < places[i] < end
        left_out = set(range(len(orders.calls))) - set(order)
        assert all(places[i] == axis.never for i in left_out)


def test_a_history_of_a_run_may_be_shown() -> None:
    async def scenario(cluster: Any) -> None:
        """Two clients add."""
        server = await cluster.start("retries/counter.py:Counter")
        [client] = await cluster.clients(1, "retries/counter.py:Once", server=server.id)
        await client.invoke("add", 1)

    found = run(scenario).must_pass().outcome.history
    as_writes = [op_at(each, each.invoked, each.returned or 0) for each in found]
    renamed = [Operation(o.client, "write", o.args, o.invoked, o.returned) for o in as_writes]
    assert "Yes, this history is linearizable" in repr(linearize(renamed, Register))


def test_too_long_or_empty_history_is_rejected() -> None:
    many = [op("A", "write", n, at=(n, n + 0.5)) for n in range(9)]
    with pytest.raises(ValueError, match="1 to 8 operations"):
        linearize(many, Register)
    with pytest.raises(ValueError, match="1 to 8 operations"):
        linearize([op("A", "get", "x", at=(0, None))], VersionedStore)


def test_history_text_is_escaped() -> None:
    figure = linearize([op("<b>A", "write", "</script><b>", at=(0, 1))], Register, "<i>")
    assert "<b>A" not in figure.html
    assert "</script><b>" not in figure.html
    assert "<i>" not in figure.html.replace('<i class="', "")


# ---- in a browser -------------------------------------------------------------------------------

PRESS = """(moves) => document.querySelectorAll(".orders-point").forEach((mark, i) => {
  for (const key of moves[i]) mark.dispatchEvent(new KeyboardEvent("keydown", { key, cancelable: true }));
})"""


def put(watched: Watched, orders: Orders, order: Sequence[int]) -> str:
    """Move the points into an order with the keyboard, and return the figure's verdict."""
    axis = axis_of(orders)
    places = points_in(axis, order)
    moves = [
        ["End"] if places[i] == axis.never and i not in order
        else ["Home"] + ["ArrowRight"] * round((places[i] - axis.start(call.first) - 6) / 10)
        for i, call in enumerate(orders.calls)
    ]  # fmt: skip
    watched.page.evaluate(PRESS, in_page_order(watched, orders, moves))
    shown = watched.page.locator(".orders-point").evaluate_all(
        "(all) => all.map((one) => one.textContent)"
    )
    expected = [
        str(order.index(i) + 1) if i in order else "\N{EN DASH}" for i in range(len(orders.calls))
    ]
    assert shown == in_page_order(watched, orders, expected)
    return watched.page.locator(".orders-verdict").inner_text()


def in_page_order(watched: Watched, orders: Orders, values: list[Any]) -> list[Any]:
    """Reorder per-point values to match the order of the points in the page."""
    names = watched.page.locator(".orders-point").evaluate_all(
        "(all) => all.map((one) => one.getAttribute('aria-label'))"
    )
    labels = [f"{named(orders, i)}, linearization point" for i in range(len(orders.calls))]
    return [values[labels.index(name)] for name in names]


@pytest.mark.parametrize("name", HISTORIES)
def test_the_figure_judges_every_order_as_the_model_does(reader: Reader, name: str) -> None:
    operations, model, _ = HISTORIES[name]
    orders = orders_of(operations, model)
    with opened(reader, linearize(operations, model, name)) as watched:
        for order in orders.all():
            message = put(watched, orders, order)
            assert message.startswith("Invalid" if orders.wrong_in(order) else "Valid"), (
                order,
                message,
            )


@pytest.mark.parametrize("name", HISTORIES)
@pytest.mark.parametrize("width", WIDTHS)
def test_buttons_reveal_the_checkers_verdict(reader: Reader, name: str, width: int) -> None:
    operations, model, linearizable = HISTORIES[name]
    with opened(reader, linearize(operations, model, name), width=width) as watched:
        page = watched.page
        page.get_by_role("button", name="Ask the checker").click()
        message = page.locator(".orders-finding").inner_text()
        finding = check(operations, model)
        assert ("Yes, this history" in message) is linearizable
        assert finding.sentence[1:] in message
        assert page.locator(".orders-op.evidence").count() == len(finding.evidence)
        page.get_by_role("button", name="Show a valid order").click()
        verdict = page.locator(".orders-verdict").inner_text()
        assert verdict.startswith("Valid") is linearizable
        page.get_by_role("button", name="Reset").click()
        assert page.locator(".orders-op.evidence").count() == 0
        assert page.evaluate("document.documentElement.scrollWidth") <= width


def test_a_point_is_dragged_and_stays_in_its_interval(reader: Reader) -> None:
    operations, model, _ = HISTORIES["two writes and a read"]
    with opened(reader, linearize(operations, model)) as watched:
        page = watched.page
        verdict = page.locator(".orders-verdict")
        assert (
            verdict.inner_text()
            == "Invalid. C: read returned 1, but at this point it must return 2."
        )
        drag(page, 1, -2000)  # B's write to its beginning, which is after A's at first
        drag(page, 0, 2000)  # A's write to its end
        drag(page, 2, 2000)
        assert verdict.inner_text() == "Valid: this order is a linearization."
        for i in range(3):
            drag(page, i, 3000)
            mark = page.locator(".orders-point").nth(i).bounding_box()
            bar = page.locator(".orders-bar").nth(i).bounding_box()
            assert mark is not None
            assert bar is not None
            assert bar["x"] <= mark["x"] + mark["width"] / 2 <= bar["x"] + bar["width"]


def drag(page: Any, point: int, by: float) -> None:
    box = page.locator(".orders-point").nth(point).bounding_box()
    x, y = box["x"] + box["width"] / 2, box["y"] + box["height"] / 2
    page.mouse.move(x, y)
    page.mouse.down()
    page.mouse.move(x + by / 2, y, steps=2)
    page.mouse.move(x + by, y)
    page.mouse.up()


def test_a_point_is_dragged_by_touch(reader: Reader) -> None:
    operations, model, _ = HISTORIES["two writes and a read"]
    with opened(reader, linearize(operations, model), width=390, has_touch=True) as watched:
        page = watched.page
        box = page.locator(".orders-point").nth(0).bounding_box()
        assert box
        session = page.context.new_cdp_session(page)
        x, y = box["x"] + 12, box["y"] + 12
        for kind, points in (
            ("touchStart", [{"x": x, "y": y}]),
            ("touchMove", [{"x": x + 60, "y": y}]),
            ("touchMove", [{"x": x + 500, "y": y}]),
            ("touchEnd", []),
        ):
            session.send("Input.dispatchTouchEvent", {"type": kind, "touchPoints": points})
        watched.settle()
        moved = page.locator(".orders-point").nth(0).bounding_box()
        assert moved
        assert moved["x"] > box["x"] + 40


def test_screen_readers_get_the_position_of_a_point(reader: Reader) -> None:
    operations, model, _ = HISTORIES["a lost reply"]
    with opened(reader, linearize(operations, model)) as watched:
        point = watched.page.get_by_role("slider", name="B: put x=2 @1")
        point.focus()
        watched.press("End")
        assert point.get_attribute("aria-valuetext") == "never"
        watched.press("Home")
        text = point.get_attribute("aria-valuetext") or ""
        assert re.match(r"\d of 4, ", text)
