"""The lanes of clients and nodes, and their names."""

from __future__ import annotations

import dataclasses

from autograder.report.diagram import draw
from tests.report import scenes
from tests.report.scenes import started


def test_lanes_have_readable_names() -> None:
    named = {"c1": "customer 1", "n1": "shop"}
    lanes = draw(dataclasses.replace(scenes.stale_read(), names=named)).drawing.lanes
    assert [(lane.name, lane.id) for lane in lanes][:3] == [
        ("customer 1", "c1"), ("client", "c2"), ("client", "c3"),
    ]  # fmt: skip
    assert ("shop", "n1") in [(lane.name, lane.id) for lane in lanes]
    (server,) = [lane for lane in draw(scenes.stale_read()).drawing.lanes if lane.id == "n1"]
    assert server.name == "KV server"


def test_id_is_omitted_if_it_equals_the_name() -> None:
    story = started("coordinator")
    story.events[0] = type(story.events[0])(0, "start", "coordinator", None, "m/c.py:Coordinator")
    story.happens(1, "jump", "coordinator", "+1 s")
    (lane,) = draw(story.scene("test")).drawing.lanes
    assert (lane.name, lane.id) == ("coordinator", "")


def test_many_clients_and_nodes_are_bounded() -> None:
    story = started("n1")
    for n in range(100):
        story.asks(f"c{n}", f"p{n % 3}", "get", "x", at=n, until=n + 1)
        story.sends(n, f"p{n % 3}", f"nobody-{n}", {"type": "get", "msg_id": n, "key": "x"})
    drawing = draw(story.scene("test", [story.operations[-1]])).drawing
    assert len(drawing.lanes) <= 13
    assert "c99" in {lane.id for lane in drawing.lanes}
    assert "others" in {lane.name for lane in drawing.lanes}
