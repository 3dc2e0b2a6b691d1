"""Diagram events for messages: their lanes, labels, losses and duplicates."""

from __future__ import annotations

from collections import Counter

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.report.diagram import draw
from tests.report import scenes
from tests.report.helpers import people, rows
from tests.report.scenes import MAYBE, MS, WRONG_VERSION, started


def test_message_connects_two_lanes() -> None:
    story = started("n1", "n2")
    story.sends(1, "n1", "n2", {"type": "ping", "msg_id": 1}, 2)
    drawing = draw(story.scene("test")).drawing
    (arrow,) = [row for row in drawing.rows if row.has("message")]
    assert (arrow.at, people(drawing, arrow)) == (2 * MS, ["n1", "n2"])
    assert arrow.has("request")
    assert arrow.title == "ping, n1 to n2"
    assert '"msg_id": 1' in arrow.detail


def test_first_request_merges_with_call() -> None:
    drawing = draw(scenes.stale_read()).drawing
    (asked,) = [row for row in drawing.rows if row.text == "① get x"]
    assert asked.has("message")
    assert people(drawing, asked) == ["c1", "n1"]


def test_call_is_not_merged_across_another_return() -> None:
    story = started("n1", "p1", "p2")
    story.asks("c1", "p1", "put", "x", "a", at=1, until=9)
    story.asks("c2", "p2", "get", "x", at=2, until=3)
    story.sends(1.5, "p1", "n1", {"type": "put", "msg_id": 1, "key": "x", "value": "a"}, 5)
    texts = [(row.text, row.has("message")) for row in rows(story.scene("test"), "operation")]
    assert texts[:3] == [("put x=a", False), ("get x", False), ("get → ok", False)]


def test_an_operation_begins_before_its_late_first_request() -> None:
    story = started("n1", "p1")
    story.asks("c1", "p1", "put", "x", "a", at=1, until=110)
    for number, sent, arrives in ((1, 1, 150), (2, 101, 102)):
        body = {"type": "put", "msg_id": number, "key": "x", "value": "a"}
        story.sends(sent, "p1", "n1", body, arrives)
    first, retry = rows(story.scene("test"), "request")
    (begun,) = rows(story.scene("test"), "begin")
    assert (begun.at, begun.text, begun.has("message")) == (1 * MS, "put x=a", False)
    assert (first.text, retry.text) == ("put x=a, retry", "put x=a, delayed by 149 ms")


def test_a_repeated_heartbeat_is_not_called_a_retry() -> None:
    for body, is_retry in (
        ({"type": "heartbeat", "term": 1}, False),
        ({"type": "append_entries", "entries": []}, False),
        ({"type": "append_entries", "entries": [1]}, True),
    ):
        story = started("n1", "n2")
        for number in (1, 2):
            story.sends(100 * number, "n1", "n2", {**body, "msg_id": number}, 100 * number + 1)
        _, retry = rows(story.scene("test"), "request")
        assert retry.text.endswith(", retry") == is_retry


def test_ambiguous_message_stays_in_process_lane() -> None:
    story = started("n1", "p1")
    for client in ("c1", "c2"):
        story.asks(client, "p1", "get", "x", at=1, until=9)
    story.sends(2, "p1", "n1", {"type": "get", "msg_id": 1, "key": "x"}, 3)
    drawing = draw(story.scene("test")).drawing
    (asked,) = [row for row in drawing.rows if row.has("message")]
    assert people(drawing, asked) == ["p1", "n1"]


def test_message_belongs_to_the_operation_it_names() -> None:
    story = started("n1", "p1")
    for client in ("c1", "c2"):
        story.asks(client, "p1", "get", "x", at=1, until=9)
    story.sends(2, "p1", "n1", {"type": "get", "msg_id": 1, "key": "x"}, 3, operation=1)
    drawing = draw(story.scene("test")).drawing
    (asked,) = [row for row in drawing.rows if row.has("message")]
    assert people(drawing, asked) == ["c2", "n1"]


@pytest.mark.parametrize("operation", [0, 7, -1])
def test_a_process_cannot_name_an_operation_of_another(operation: int) -> None:
    story = started("n1", "p1", "p2")
    story.asks("c1", "p1", "get", "x", at=1, until=9)
    story.sends(2, "p2", "n1", {"type": "get", "msg_id": 1, "key": "x"}, 3, operation=operation)
    drawing = draw(story.scene("test")).drawing
    (asked,) = [row for row in drawing.rows if row.has("message")]
    assert people(drawing, asked) == ["p2", "n1"]


def test_lost_delayed_and_duplicate_labels() -> None:
    (late,) = rows(scenes.duplicate_append(), "late")
    assert late.has("copy")
    assert late.text.endswith("duplicate, delayed by 139 ms")
    assert [row.text for row in rows(scenes.stale_read(), "lost")] == [
        "put → ok, lost", "put y=now, version 1, lost",
    ]  # fmt: skip
    (retry,) = rows(scenes.stale_read(), "retry")
    assert retry.text == "put x=b, version 1, retry"


def test_lost_message_shows_the_reason() -> None:
    story = started("n1", "n2")
    story.sends(2, "n1", "n2", {"type": "ping"}, lost=True)
    drop = story.events.pop()
    story.events.append(type(drop)(3 * MS, "drop", "n2", drop.message, "n2 is not running"))
    (lost,) = rows(story.scene("test"), "lost")
    assert (lost.at, lost.text) == (3 * MS, "ping, lost: n2 is not running")


def test_message_in_flight_at_the_end() -> None:
    story = started("n1", "n2")
    story.sends(1, "n1", "n2", {"type": "ping"})
    (pending,) = rows(story.scene("test"), "pending")
    assert pending.text == "ping, still in flight"


def test_a_reply_is_about_the_key_of_its_request() -> None:
    replies = rows(scenes.stale_read(), "reply")
    assert Counter(row.key for row in replies) == {"x": 5, "y": 1, "z": 1}


def test_reply_label_includes_request(snapshot: SnapshotAssertion) -> None:
    story = started("n1", "n2")
    story.sends(1, "n1", "n2", {"type": "get", "msg_id": 1, "key": "x"}, 2)
    story.sends(3, "n2", "n1", {"type": "get_ok", "in_reply_to": 1, "value": "a", "version": 7}, 4)
    story.sends(5, "n1", "n2", {"type": "put", "msg_id": 2, "key": "x", "value": "b"}, 6)
    story.sends(7, "n2", "n1", {"type": "error", "in_reply_to": 2, "code": WRONG_VERSION}, 8)
    texts = [row.text for row in rows(story.scene("test"), "message")]
    assert texts == snapshot


def test_long_value_shows_its_origin(snapshot: SnapshotAssertion) -> None:
    story = started("n1", "n2", "n3")
    token = "5f0c" * 8
    story.sends(1, "n1", "n2", {"type": "put", "msg_id": 1, "key": "l", "value": token}, 2)
    story.sends(3, "n3", "n2", {"type": "get", "msg_id": 1, "key": "l"}, 4)
    story.sends(5, "n2", "n3", {"type": "get_ok", "in_reply_to": 1, "value": token}, 6)
    texts = [row.text for row in rows(story.scene("test"), "message")]
    assert texts == snapshot


def test_return_label_includes_last_reply(snapshot: SnapshotAssertion) -> None:
    story = started("n1", "c1")
    story.asks("c1", "c1", "acquire", "l", at=1, until=5)
    story.sends(2, "c1", "n1", {"type": "put", "msg_id": 1, "key": "l", "value": "c1"}, 3)
    story.sends(4, "n1", "c1", {"type": "error", "in_reply_to": 1, "code": MAYBE}, 4.99)
    texts = [row.text for row in rows(story.scene("test"), "operation")]
    assert texts == snapshot


def test_return_label_shows_a_rejection_that_the_client_hides() -> None:
    story = started("n1", "c1")
    story.asks("c1", "c1", "put", "x", "a", at=1, until=5)
    story.sends(2, "c1", "n1", {"type": "put", "msg_id": 1, "key": "x", "value": "a"}, 3)
    story.sends(4, "n1", "c1", {"type": "error", "in_reply_to": 1, "code": 22}, 4.99)
    _, end = rows(story.scene("test"), "operation")
    assert end.text == 'receives "put → PreconditionFailed", then put returns ok'


def test_return_label_omits_empty_reply() -> None:
    story = started("n1", "c1")
    story.asks("c1", "c1", "bake", 20, at=1, until=5)
    story.sends(2, "c1", "n1", {"type": "order", "msg_id": 1, "minutes": 20}, 3)
    story.sends(4, "n1", "c1", {"type": "done", "in_reply_to": 1}, 4.99)
    texts = [row.text for row in rows(story.scene("test"), "operation")]
    assert texts == ['calls bake(20) and sends "order minutes=20"', "bake → ok"]


def test_long_result_is_shown_once(snapshot: SnapshotAssertion) -> None:
    story = started("n1", "c1")
    lines = ["1187 paid", "1188 paid"]
    story.asks("c1", "c1", "read", at=1, until=5, result=lines)
    story.sends(2, "c1", "n1", {"type": "look", "msg_id": 1}, 3)
    story.sends(4, "n1", "c1", {"type": "lines", "in_reply_to": 1, "lines": lines}, 4.99)
    texts = [row.text for row in rows(story.scene("test"), "operation")]
    assert texts == snapshot
