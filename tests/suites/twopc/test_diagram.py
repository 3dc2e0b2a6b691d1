"""Diagrams of two-phase commit: votes, decisions and held locks."""

from __future__ import annotations

from autograder.base.failure import Failure, Kind
from autograder.report.diagram import draw
from tests.report.scenes import RunBuilder

SEEN = "T1 committed at A but aborted at B"
FAILURE = Failure(Kind.SAFETY, details={"transactions": "T1"})


def split_decision(writes=None) -> RunBuilder:
    """Build a run in which T1 is prepared at A and B, and only A acknowledges a decision."""
    story = RunBuilder()
    requests = [
        ("A1", "prepare", 1, {"writes": writes or {"alice": "5"}}, {"yes": True}),
        ("B1", "prepare", 1, {"checks": {"bob": 2}}, {"yes": True}),
        ("B1", "prepare", 2, {"writes": {"carol": "1"}}, {"yes": True}),
        ("A1", "commit", 1, {}, {}),
        ("B1", "abort", 1, {}, None),
    ]
    for at, (dest, name, number, fields, reply) in enumerate(requests, 1):
        body = {"type": name, "msg_id": at, "client": "c", "number": number, **fields}
        story.sends(at, "TC1", dest, body, at + 0.2)
        if reply is not None:
            body = {"type": f"{name}_ok", "in_reply_to": at, **reply}
            story.sends(at + 0.3, dest, "TC1", body, at + 0.5)
    return story


def test_it_follows_the_transaction_that_the_failure_names() -> None:
    drawing = draw(split_decision().scene("test", seen=SEEN, failure=FAILURE)).drawing
    assert [drawing.rows[n].text for n in drawing.open] == [
        "Prepare T1: write alice=5",
        "A votes yes on T1",
        "Prepare T1: check bob v2",
        "B votes yes on T1",
        "Commit T1",
        "A acknowledges Commit T1",
        "Abort T1",
        SEEN,
    ]


def test_locks_are_held_from_the_vote_to_the_acknowledgment() -> None:
    drawing = draw(split_decision().scene("test", seen=SEEN, failure=FAILURE)).drawing
    at_a, at_b = (span for span in drawing.spans if span.look == "holds")
    assert at_a.title == "A holds the locks of T1 (inferred)"
    assert drawing.rows[at_a.first].text.startswith("Prepare T1")
    assert drawing.rows[at_a.last].text == "Commit T1"
    assert (drawing.lanes[at_b.lane].id, at_b.last) == ("B1", -1)


def test_the_outcome_is_shown_when_it_ends_an_operation() -> None:
    story = RunBuilder()
    story.asks("c1", "p1", "pay", 30, at=1, until=3, result=True)
    request = {"type": "transact", "msg_id": 1, "client": "c", "number": 1, "checks": {"bob": 2}}
    story.sends(1, "p1", "TC1", request, 2, operation=0)
    story.sends(2, "TC1", "p1", {"type": "transact_ok", "in_reply_to": 1, "committed": True}, 3)
    drawing = draw(story.scene("test", seen="T0 took too long")).drawing
    assert [drawing.rows[n].text for n in drawing.open][:2] == [
        'calls pay(30) and sends "Transact T0: check bob v2"',
        'receives "T0 committed", then pay returns True',
    ]


def test_malformed_and_huge_fields_are_drawn() -> None:
    for writes in ({"alice": [1]}, {f"<b>{n}": "x" * 1000 for n in range(100)}):
        diagram = draw(split_decision(writes).scene("test", seen=SEEN, failure=FAILURE))
        assert "<b>" not in diagram.svg()
        assert all(len(row.text) <= 160 for row in diagram.drawing.rows)


def test_it_shows_a_transaction_that_the_named_one_overtook() -> None:
    story = RunBuilder()
    requests = [("abort", "c", 2), ("prepare", "other", 1), ("abort", "c", 1)]
    for at, (name, client, number) in enumerate(requests, 1):
        body = {"type": name, "msg_id": at, "client": client, "number": number}
        story.sends(at, "TC1", "A1", body, at + 0.2)
    drawing = draw(story.scene("test", seen="a lock is held", failure=FAILURE)).drawing
    assert [drawing.rows[n].text for n in drawing.open][:-1] == ["Abort T1", "Abort T3"]
