"""Diagrams of shard moves: which group owned the failure's shard, and when."""

from __future__ import annotations

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.failure import Failure, Kind
from autograder.report.diagram import draw
from autograder.suites.shards.harness.configs import key_in, shard_of
from tests.report.scenes import RunBuilder

KEY, OTHER = key_in(3), key_in(4)
HAS = "the group of A1 owns shard 3 (inferred from its replies)"


def moved(*shards: int) -> RunBuilder:
    """Build a run in which shards move from B to A between a client's put and its get."""
    story = RunBuilder()
    for node in ("A1", "B1"):
        story.happens(0, "start", node, "shards/server.py:ShardServer")
    number = 0

    def ask(
        at: float, src: str, dest: str, name: str, answer: dict[str, object], **body: object
    ) -> None:
        nonlocal number
        number += 1
        story.sends(at, src, dest, {"type": name, "msg_id": number, **body}, at + 0.2)
        story.sends(
            at + 0.3, dest, src, {"type": f"{name}_ok", "in_reply_to": number, **answer}, at + 0.5
        )

    ask(1, "c1", "B1", "put", {}, key=KEY, value="a", version=0)
    for n, shard in enumerate(shards):
        ask(2 + 3 * n, "m1", "B1", "freeze", {"state": "all"}, shard=shard, config=2)
        ask(3 + 3 * n, "m1", "A1", "install", {}, shard=shard, config=2, state="all")
    ask(20, "c1", "A1", "get", {"value": "", "version": 0}, key=KEY)
    return story


def owners(story: RunBuilder, seen: str) -> list[str]:
    drawing = draw(story.scene("test", promise="A key stays.", seen=seen)).drawing
    return [span.title for span in drawing.spans if span.look == "holds"]


@pytest.mark.parametrize(
    "seen", [f"c1's get of {KEY!r} found nothing", f"c1's {KEY} is gone", "c1 has lost a basket"]
)
def test_it_shows_which_group_had_the_shard(seen: str) -> None:
    assert owners(moved(3), seen) == [HAS]


def test_other_shards_are_ignored() -> None:
    assert shard_of(OTHER) == 4
    assert owners(moved(4, 3), f"c1's get of {KEY!r} found nothing") == [HAS]
    assert owners(moved(4), f"c1's get of {KEY!r} found nothing") == []


def test_ownership_is_marked_as_inferred_and_ignores_repeated_steps(
    snapshot: SnapshotAssertion,
) -> None:
    story, seen = moved(3, 3), f"c1's get of {KEY!r} found nothing"
    rows = draw(story.scene("test", promise="A key stays.", seen=seen)).drawing.rows
    assert [row.text for row in rows if "inferred" in row.text] == snapshot
    assert owners(story, seen) == [HAS]


def test_the_shard_comes_from_the_record_and_not_from_the_message() -> None:
    failure = Failure(Kind.SAFETY, details={"shard": 4})
    scene = moved(4, 3).scene("test", seen="shard 3 is lost", failure=failure)
    spans = draw(scene).drawing.spans
    assert [span.title for span in spans if span.look == "holds"] == [HAS.replace("3", "4")]
