"""Diagram events for operations: their labels, badges and spans."""

from __future__ import annotations

from syrupy.assertion import SnapshotAssertion

from autograder.report.diagram import draw
from tests.report import scenes
from tests.report.helpers import people, rows
from tests.report.scenes import MAYBE, MS, started


def test_the_evidence_is_numbered_and_open(snapshot: SnapshotAssertion) -> None:
    drawing = draw(scenes.stale_read()).drawing
    evidence = [place for place, row in enumerate(drawing.rows) if row.has("evidence")]
    assert [drawing.rows[place].text for place in evidence] == snapshot
    assert set(evidence) <= set(drawing.open)


def test_failure_is_the_last_row() -> None:
    scene = scenes.stale_read()
    last = draw(scene).drawing.rows[-1]
    assert last.has("found")
    assert last.text == scene.seen
    assert people(draw(scene).drawing, last) == ["n1"]  # the server that returned the stale value


def test_operation_style_depends_on_outcome() -> None:
    looks = {
        row.text: {word for word in ("ok", "open", "error") if row.has(word)}
        for row in rows(scenes.stale_read(), "operation")
    }
    assert looks['receives "put → PreconditionFailed", then put → Maybe'] == {"open"}
    assert looks["put y=now, version 1, lost"] == {"open"}
    assert looks["get → KeyDoesNotExist"] == {"error"}
    assert looks["put → ok"] == {"ok"}


def test_long_operation_still_shows_outcome() -> None:
    story = started("n1", "p1")
    long = ["a quite long key or value, " * 9] * 4
    story.asks("c" * 100, "p1", "swap" * 9, *long, at=2, until=3, error=MAYBE)
    (end,) = rows(story.scene("test"), "end")
    assert end.text.endswith(" → Maybe")


def test_an_operation_lasts_from_its_call_to_its_reply() -> None:
    drawing = draw(scenes.stale_read()).drawing
    lasting = [span for span in drawing.spans if span.look == "operation ok evidence"]
    texts = [(drawing.rows[span.first].text, drawing.rows[span.last].text) for span in lasting]
    assert texts == [("① get x", "① get → b, version 2"), ("② get x", "② get → a, version 1")]
    (unanswered,) = [s for s in drawing.spans if s.last < 0 and s.look.startswith("operation")]
    assert drawing.rows[unanswered.first].text == "put y=now, version 1, lost"


def test_a_lock_is_held_from_acquire_to_release() -> None:
    drawing = draw(scenes.lock_held_by_two()).drawing
    held = [span for span in drawing.spans if span.look == "holds"]
    assert [(s.title, drawing.rows[s.first].at, drawing.rows[s.last].at) for s in held] == [
        ("c2 holds l", 20 * MS, 26 * MS), ("c1 holds l", 6 * MS, 32 * MS),
    ]  # fmt: skip


def test_pair_from_read_is_not_a_version() -> None:
    story = started("n1")
    story.asks("c1", "n1", "read", at=1, until=2, result=[117, 118])
    texts = [row.text for row in rows(story.scene("test"), "operation")]
    assert texts == ["read", "read → [117, 118]"]
