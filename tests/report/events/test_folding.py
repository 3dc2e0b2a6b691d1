"""Selection of the rows that a diagram shows first, and the labels of the folds between them."""

from __future__ import annotations

import pytest
from syrupy.assertion import SnapshotAssertion

from autograder.base.failure import Failure, Kind
from autograder.report.diagram import MAX_SVG_BYTES, Scene, draw
from autograder.report.events.folding import MAX_OPEN, fold_label, single_gaps
from autograder.report.events.model import DiagramEvent
from autograder.report.events.timeline import build_events
from tests.report import scenes
from tests.report.helpers import texts
from tests.report.scenes import started


@pytest.mark.slow
def test_repeated_events_are_folded_and_counted() -> None:
    drawing = draw(scenes.many(4_000)).drawing
    assert 4 <= len(drawing.open) <= MAX_OPEN
    hidden = sum(int(fold.partition(" ")[0].replace(",", "")) for fold in drawing.folds if fold)
    assert hidden + len(drawing.open) == len(drawing.rows)
    assert any("append_entries" in fold for fold in drawing.folds)


def test_a_spare_row_shows_the_moment_of_the_mistake() -> None:
    story = started("n1", "n2")
    for at in range(1, 60):
        story.sends(at, "n1", "n2", {"type": "ping", "msg_id": at}, at + 0.5)

    def shown(moment: int | None) -> set[int]:
        failure = Failure(Kind.SAFETY, at_fault="n1", moment=moment)
        drawing = draw(story.scene("test", seen="it is wrong", failure=failure)).drawing
        return {drawing.rows[row].at for row in drawing.open}

    assert shown(20_000) ^ shown(None) == {20_500}


def test_fold_label_uses_plurals(snapshot: SnapshotAssertion) -> None:
    def of(*names: str) -> str:
        return fold_label([DiagramEvent(0, 0, [], "n1", "", "", "", name=name) for name in names])

    assert of("crash", "question", "cut") == snapshot
    assert of(*["crash"] * 2, *["question"] * 2) == snapshot
    assert of(*["cut"] * 1_000, *["get_task"] * 3) == (
        "1,003 hidden events: 1,000 network faults, 3 get_task"
    )


def test_fold_label_counts_replies() -> None:
    story = started("n1", "n2")
    for n in range(2):
        story.sends(n, "n1", "n2", {"type": "get", "msg_id": n}, n + 0.1)
        story.sends(n + 0.2, "n2", "n1", {"type": "get_ok", "in_reply_to": n}, n + 0.3)
    found = build_events(story.scene("test"))
    assert fold_label(found) == "4 hidden events: 2 get, 2 replies"
    assert fold_label(found[1:2]) == "1 hidden event: get → ok"


def test_uniform_run_shows_ten_rows() -> None:
    story = started("n1", "n2", "n3")
    for n in range(12):
        story.sends(n, "n1", f"n{2 + n % 2}", {"type": "count", "day": n}, n + 0.5)
    assert len(opened(story.scene("test", seen="the total is 211"))) == MAX_OPEN


def test_key_in_failure_record_is_shown() -> None:
    story = started("n1", "p1")
    for n in range(40):
        story.asks("c1", "p1", "put", "cup" if n == 20 else f"pot {n}", "a", at=n, until=n + 0.5)
    failure = Failure(Kind.SAFETY, subjects=("cup",))
    shown = opened(story.scene("test", seen="wrong value", failure=failure))
    assert "put cup=a" in shown


def test_faults_of_cases_that_passed_are_folded() -> None:
    story = started("n1")
    for n, label in enumerate(("first", "second", "third")):
        story.happens(100 * n + 1, "case", "", label)
        story.happens(100 * n + 2, "pause", "n1", f"in the {label} case")
        for step in range(10):
            story.sends(100 * n + 3 + step, "c1", "n1", {"type": "ping"}, 100 * n + 3.5 + step)
    failure = Failure(Kind.PROGRESS, cases=("a variant", "third"))
    shown = opened(story.scene("test", seen="n1 did not reply", failure=failure))
    assert [text for text in shown if "paused" in text] == ["is paused in the third case"]


def test_a_short_run_is_open() -> None:
    story = started("n1", "p1")
    story.asks("c1", "p1", "get", "x", at=1, until=2)
    drawing = draw(story.scene("test")).drawing
    assert drawing.open == list(range(len(drawing.rows)))
    assert not any(drawing.folds)


def test_a_fold_hides_more_than_one_row() -> None:
    assert single_gaps([1, 3, 7], 9) == [0, 2, 8]
    assert single_gaps([0, 1], 2) == []


def test_a_crash_between_the_evidence_is_open() -> None:
    story = started("n1", "p1")
    first = story.asks("c1", "p1", "put", "x", "a", at=1, until=2)
    for n in range(100):
        story.asks("c1", "p1", "get", f"k{n}", at=3 + n, until=3.5 + n)
    story.happens(50, "crash", "n1")
    last = story.asks("c1", "p1", "get", "x", at=200, until=201)
    drawing = draw(story.scene("test", [first, last])).drawing
    assert "crashes" in [drawing.rows[place].text for place in drawing.open]


@pytest.mark.slow
def test_limit_keeps_events_near_evidence() -> None:
    whole, part = draw(scenes.many(8_000)), draw(scenes.many(8_000), 1_000)
    assert len(part.drawing.rows) <= 1_000 < len(whole.drawing.rows)
    assert part.drawing.left_out + len(part.drawing.rows) == len(whole.drawing.rows)
    texts = [[picture.drawing.rows[place].text for place in picture.drawing.open]
            for picture in (whole, part)]  # fmt: skip
    assert texts[0] == texts[1]
    assert whole.drawing.folds == part.drawing.folds


def test_svg_stays_small_with_much_evidence() -> None:
    story = started("n1", "p1")
    for n in range(1_000):
        story.asks(f"c{n % 5}", "p1", "put", f"k{n}", "v" * 10, at=n * 10, until=n * 10 + 1)
    assert len(draw(story.scene("test", story.operations)).svg().encode()) <= MAX_SVG_BYTES


def test_empty_run_has_a_diagram() -> None:
    picture = draw(Scene("test_nothing"))
    assert texts(picture.svg()) == ["FAIL  test_nothing"]
    assert "test_nothing" in picture.page()


def opened(scene: Scene) -> list[str]:
    drawing = draw(scene).drawing
    return [drawing.rows[place].text for place in drawing.open]


def test_intervening_write_is_shown() -> None:
    story = started("n1", "p1")
    first = story.asks("c1", "p1", "acquire", "l", at=1, until=2)
    for n in range(50):
        story.asks("c3", "p1", "get", f"k{n}", at=3 + n, until=3.5 + n)
    story.asks("c2", "p1", "release", "l", at=60, until=61)
    for n in range(50):
        story.asks("c3", "p1", "get", f"k{n}", at=70 + n, until=70.5 + n)
    last = story.asks("c2", "p1", "acquire", "l", at=200, until=201)
    assert "release → ok" in opened(story.scene("test", [first, last]))


def test_events_after_simulated_crash_are_folded(snapshot: SnapshotAssertion) -> None:
    story = started("n1")
    first = story.asks("c1", "n1", "put", "x", "a", 0, at=1, until=5)
    story.touches(2, "disk", "n1", "disk.create", "x.new")
    story.happens(3, "strike", "n1", "killed before the append of x.new")
    for n in range(20):
        story.touches(4 + n / 100, "disk", "n1", "disk.append", "x.new")
    last = story.asks("c1", "n1", "recover", at=6, until=9, error=1003)
    assert opened(story.scene("test", [first, last], seen="x does not open")) == snapshot


def test_message_flood_takes_one_row(snapshot: SnapshotAssertion) -> None:
    story = started("n1", "n2")
    for n in range(500):
        story.sends(n, "n1", "n2", {"type": "fetch", "msg_id": n}, n + 0.5)
    scene = story.scene("test", seen="too many messages", failure=Failure(Kind.COST))
    assert opened(scene) == snapshot


def test_last_of_repeated_evidence_is_shown() -> None:
    story = started("n1", "kv")
    adds = [story.asks("c1", "n1", "add", 1, at=n, until=n + 0.5) for n in range(1, 12)]
    read = story.asks("c2", "n1", "read", at=20, until=30, result=7)
    story.sends(0.9, "c1", "n1", {"type": "hello", "msg_id": 1}, 0.95)
    story.sends(20.1, "c2", "n1", {"type": "read", "msg_id": 1}, 20.2)
    for n in range(5):
        story.sends(21, "n1", "kv", {"type": "read", "msg_id": n, "key": f"k{n}"}, 22)
    story.sends(23, "kv", "n1", {"type": "read_ok", "in_reply_to": 3, "value": 7}, 24)
    shown = opened(story.scene("test", [*adds, read], seen="n1 read 7 at the end, 4 too little"))
    assert "⑪ add → ok" in shown
    assert "① add → ok" not in shown
    assert "read k3 → 7" in shown, "the reply on which the node based its result"


def test_a_crash_during_the_put_that_was_read_is_open() -> None:
    story = started("n1", "p1")
    story.asks("c1", "p1", "put", "x", "a", 2, at=50, until=200, error=scenes.NO_KEY)
    story.sends(50.1, "p1", "n1", {"type": "put", "msg_id": 1, "key": "x", "value": "a"}, 51)
    read = story.asks("c2", "p1", "get", "x", at=60, until=61, result="a")
    for n in (*range(10, 40), *range(70, 100)):
        story.asks("c3", "p1", "put", "x", f"v{n}", n, at=n, until=n + 0.5)
    for at in (120, 300, 400, 500):
        story.happens(at, "crash", "n1")
    drawing = draw(story.scene("test", [read], seen="a refused put was read")).drawing
    shown = [drawing.rows[place] for place in drawing.open]
    assert [row.at for row in shown if row.text == "crashes"] == [120 * scenes.MS]


def test_lost_replication_message_is_shown() -> None:
    story = started("n1", "n2")
    for n in range(12):
        story.asks(
            "c1", "n1", "txn", ("w", n, 1), at=10 * n, until=10 * n + 5, result=[("w", n, 1)]
        )
        story.sends(10 * n, "c1", "n1", {"type": "txn", "msg_id": n}, 10 * n + 1)
        body = {"type": "apply", "msg_id": n, "number": n}
        story.sends(10 * n + 2, "n1", "n2", body, *([] if n == 3 else [10 * n + 3]), lost=n == 3)
    all_of_them = [("r", n, 1) for n in range(12)]
    but_one = [("r", n, None if n == 3 else 1) for n in range(12)]
    reads = [
        story.asks("c2", "n1", "txn", ("r", 3, None), at=200, until=201, result=all_of_them),
        story.asks("c3", "n2", "txn", ("r", 3, None), at=202, until=203, result=but_one),
    ]
    assert "apply number=3, lost" in opened(story.scene("test", reads, seen="they differ"))
