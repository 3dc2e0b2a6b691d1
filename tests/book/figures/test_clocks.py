"""Logical-clock figures agree with the happened-before relation of the run."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import Iterator
from typing import Any

import pytest

from autograder.cluster.cluster import Cluster
from book.figures import clocks, run
from book.figures.happened import Past, past_of
from tests.book.figures.samples import busy_run, opened
from tests.report.conftest import Reader

FIGURES = {"lamport": clocks(busy_run()), "vector": clocks(busy_run(), "vector")}


def pasts() -> Iterator[Past]:
    for seed in range(1, 6):
        yield past_of(busy_run(seed).outcome.trace.events, 40)


def test_vector_order_equals_happened_before() -> None:
    for past in pasts():
        for one in past.events:
            for other in past.events:
                smaller = all(a <= b for a, b in zip(one.vector, other.vector, strict=True))
                assert (smaller and one is not other) is (one.number in other.causes)


def test_lamport_times_grow_along_causes() -> None:
    for past in pasts():
        for event in past.events:
            assert all(past.events[cause].lamport < event.lamport for cause in event.causes)


def test_causes_are_the_node_and_the_message() -> None:
    past = past_of(busy_run().outcome.trace.events, 40)
    by_message = {event.message.number: event for event in past.events if event.sends}
    for event in past.events:
        earlier = [e for e in past.events[: event.number] if e.node == event.node]
        direct = {earlier[-1].number} if earlier else set()
        direct |= set() if event.sends else {by_message[event.message.number].number}
        reached = set(direct)
        while more := {c for d in reached for c in past.events[d].causes} - reached:
            reached |= more
        assert event.causes == reached


def test_omitted_events_and_invalid_input_are_reported() -> None:
    figure = clocks(busy_run(), most=5)
    assert figure.html.count('data-event="') == 5
    assert "10 later events are omitted" in figure.html
    with pytest.raises(ValueError, match="no message"):
        clocks([])
    with pytest.raises(ValueError, match="kind"):
        clocks(busy_run(), "sundial")  # type: ignore[arg-type]


async def three_members(cluster: Cluster) -> None:
    """Two members broadcast at once, so that arrows from the first to the third cross the second lane."""
    peers = ("n1", "n2", "n3")
    for label in ("good morning", "good evening", ""):
        await cluster.start("event_order/member.py:Member", peers=peers, opens=label)
    await asyncio.sleep(0.01)


async def crossing(cluster: Cluster) -> None:
    """Two members send to each other at the same time."""
    for _ in range(2):
        await cluster.start(
            "event_order/member.py:Member", peers=("n1", "n2"), opens="good morning"
        )
    await asyncio.sleep(0.01)


def test_labels_do_not_overlap_events() -> None:
    """Events are on the lanes, and labels are between them."""
    for seed in range(1, 6):
        html = clocks(run(three_members, seed)).html
        lines = {float(y) for y in re.findall(r'data-event="[^>]*translate\(\S+ (\S+)\)', html)}
        labels = [float(y) for y in re.findall(r'class="type" x="\S+" y="(\S+)"', html)]
        assert (len(lines), len(labels)) == (3, 4)
        assert min(abs(label - line) for label in labels for line in lines) > 20  # pixels


def test_labels_do_not_overlap_each_other() -> None:
    """The labels of two messages that cross midway are stacked vertically."""
    found = re.findall(
        r'class="type" x="(\S+)" y="(\S+)">(\w+)<', clocks(run(crossing, seed=1), "vector").html
    )
    labels = [(float(x), float(y), len(label)) for x, y, label in found]
    (x, y, letters), (other_x, other_y, _) = labels
    assert abs(y - other_y) > 12 or abs(x - other_x) > 7 * letters  # pixels


def test_the_data_of_a_figure_is_json() -> None:
    found = re.findall(r'type="application/json"[^>]*>(.*?)</script>', FIGURES["lamport"].html)
    assert json.loads(found[0])["events"][0]["causes"] == []


# ---- in a browser -------------------------------------------------------------------------------


@pytest.mark.parametrize("kind", ["lamport", "vector"])
def test_selecting_an_event_highlights_its_causes(reader: Reader, kind: str) -> None:
    past = past_of(busy_run().outcome.trace.events, 40)
    with opened(reader, FIGURES[kind]) as watched:
        page = watched.page
        for event in past.events:
            page.locator(f'[data-event="{event.number}"]').click()
            assert lit(page, "before") == event.causes
            assert lit(page, "concurrent") == {
                other.number for other in past.events if past.concurrent(event, other)
            }
            assert page.locator(".clocks-said").inner_text().startswith(f"{event.number + 1}. ")


async def question_and_answer(cluster: Cluster) -> None:
    member, names = "event_order/member.py:Member", ("Ann", "Bob", "Zoe")
    await cluster.start(member, "Ann", names, opens="question")
    await cluster.start(member, "Bob", names, answers={"question": "answer"})
    await cluster.start(member, "Zoe", names)
    await asyncio.sleep(0.003)


TOUCHED_EVENTS = """messages => messages.flatMap(({ dataset, firstChild: path }) => {
  path.style.strokeWidth = 40;
  return [...document.querySelectorAll(".event")].filter((event) => {
    const { e, f } = event.transform.baseVal[0].matrix;
    const related = [dataset.from, dataset.to].includes(event.dataset.event);
    return !related && path.isPointInStroke(new DOMPoint(e, f));
  }).map((event) => event.ariaLabel);
})"""


def test_arrows_avoid_unrelated_events_and_keys_follow_the_lanes(reader: Reader) -> None:
    with opened(reader, clocks(run(question_and_answer, seed=11))) as watched:
        page = watched.page
        assert page.locator(".message").evaluate_all(TOUCHED_EVENTS) == []
        assert page.locator(".name").all_text_contents() == ["Bob", "Ann", "Zoe"]
        page.locator(".event").first.focus()
        watched.press("ArrowUp")
        assert "Bob receives" in page.locator(".clocks-said b").inner_text()


def lit(page: Any, look: str) -> set[int]:
    found = page.locator(f".event.{look}").evaluate_all("(all) => all.map((e) => e.dataset.event)")
    return set(map(int, found))


def test_events_are_reached_by_the_keyboard(reader: Reader) -> None:
    past = past_of(busy_run().outcome.trace.events, 40)
    with opened(reader, FIGURES["lamport"]) as watched:
        page = watched.page
        assert page.locator('.event[tabindex="0"]').count() == 1
        page.locator(".event").first.focus()
        seen = set()
        for way in ("ArrowRight", "ArrowUp", "ArrowRight", "ArrowDown", "ArrowLeft", "End", "Home"):
            watched.press(way)
            seen |= lit(page, "chosen")
        assert {0, len(past.events) - 1} < seen
