"""Diagram events for nodes, disks and network faults."""

from __future__ import annotations

from syrupy.assertion import SnapshotAssertion

from autograder.cluster.trace import Reason
from autograder.report.diagram import draw
from tests.report import scenes
from tests.report.helpers import rows
from tests.report.scenes import MS, started


def test_crashes_and_pauses_have_spans() -> None:
    drawing = draw(scenes.lock_held_by_two()).drawing
    bands = {
        span.look: (drawing.rows[span.first].at, drawing.rows[span.last].at)
        for span in drawing.spans
        if span.look.startswith("band")
    }
    assert bands == {"band down": (10 * MS, 19 * MS), "band paused": (11 * MS, 28 * MS)}


def test_exit_at_end_of_test_is_omitted() -> None:
    story = started("n1", "n2")
    story.happens(1, "crash", "n1")
    story.happens(9, "exit", "n2", "the test is over", reason=Reason.TEST_OVER)
    story.happens(10, "told", "n2", "the end of its last step")
    drawing = draw(story.scene("test")).drawing
    assert [(span.look, span.last) for span in drawing.spans] == [("band down", -1)]
    assert not [row for row in drawing.rows if row.text.startswith("exits")]


def test_exit_has_its_reason_in_parentheses() -> None:
    story = started("n1", "n2")
    story.happens(1, "exit", "n1", "code 3")
    story.happens(9, "crash", "n2")
    assert "exits (code 3)" in [row.text for row in draw(story.scene("test")).drawing.rows]


def test_rules_of_the_network_are_rows_across_all_lanes(snapshot: SnapshotAssertion) -> None:
    (rule,) = rows(scenes.stale_read(), "network")
    assert rule.text == snapshot
    assert (rule.src, rule.dest) == (-1, -1)


def test_unknown_kinds_are_marks_with_their_detail() -> None:
    story = started("n1")
    story.happens(1, "eclipse", "", "of the sun")
    assert [row.text for row in rows(story.scene("test"), "other")] == ["eclipse of the sun"]


def test_disk_and_file_labels(snapshot: SnapshotAssertion) -> None:
    story = started("n1")
    story.touches(1, "disk", "n1", "disk.replace", "a.new", "a")
    story.touches(2, "disk", "n1", "disk.sync", "")
    story.touches(3, "file", "n1", "open", "mr-0-0")
    story.touches(4, "crash", "n1", "disk.append", "a")
    assert [row.text for row in rows(story.scene("test"), "mark")] == snapshot


def test_failure_label_is_shortened() -> None:
    story = started("n1")
    proof = "; ".join(["c1 read it (0.1 to 0.2 s)"] * 9)
    for seen, expected in (
        (f"two puts replaced version 1: {proof}", "two puts replaced version 1"),
        ("no such file: '/tmp/a-17/b/mr-0-0'", "no such file: 'mr-0-0'"),
    ):
        (found,) = rows(story.scene("test", seen=seen), "found")
        assert found.text == expected


def test_a_quiet_network_is_named_once() -> None:
    story = started("n1")
    story.happens(1, "cut", "", "the network is quiet")
    (row,) = rows(story.scene("test"), "cut")
    assert row.text == "the network is quiet from now on"
