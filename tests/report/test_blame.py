"""The nodes that a failure concerns, and the lane of its mark."""

from __future__ import annotations

import pytest

from autograder.report.events.blame import nodes_at_fault
from autograder.report.events.timeline import build_events
from tests.report.scenes import RunBuilder, started


def mixed_run() -> RunBuilder:
    """Build a run with two real servers, a fake peer n3, a real client c1 and a fake client c2."""
    story = started("n1", "n2")
    story.happens(0, "start", "p1")
    for node in ("TC1", "TC2"):
        story.happens(0, "start", node, "twopc/coordinator.py:Coordinator")
    story.asks("c1", "p1", "get", "x", at=1, until=3)
    story.asks("c2", "n2", "get", "x", at=1, until=3)
    for at, (src, dest) in enumerate([("p1", "n1"), ("c2", "n2"), ("n1", "n3"), ("TC2", "n3")], 1):
        story.sends(at, src, dest, {"type": "get", "msg_id": at}, at + 0.5)
    return story


@pytest.mark.parametrize(
    ("seen", "first"),
    [
        ("n2 applied entry 3, where n1 applied no command", ["n2", "n1"]),
        ("n3 replied with a later term; now n1 reports that it leads", ["n1"]),
        ("[n2 is down] n1 did not reply", ["n1"]),
        ("the value 'n2' is missing at n1", ["n1"]),
        ("c1's get('x') returned 'a'", ["c1", "n1"]),
        ("c2's get('x') returned 'a'", ["n2"]),
        ("T1 is still open at A; expected the coordinator to resend", ["TC2", "TC1"]),
    ],
)
def test_the_node_at_fault_comes_first(seen: str, first: list[str]) -> None:
    story = mixed_run()
    nodes = nodes_at_fault(seen, story.events, story.operations)
    assert nodes[: len(first)] == first
    assert not {"n3", "c2"} & {*nodes}
    assert build_events(story.scene("test", seen=seen))[-1].src == first[0]


@pytest.mark.parametrize("seen", ["", "too many messages", "too slow\nn1 printed: hello"])
def test_no_node_is_guessed_among_several(seen: str) -> None:
    story = mixed_run()
    assert nodes_at_fault(seen, story.events, story.operations) == []


def test_the_only_real_node_is_at_fault_if_the_run_failed() -> None:
    events = started("n1").events
    assert nodes_at_fault("the log is too large", events, []) == ["n1"]
    assert nodes_at_fault("", events, []) == []


@pytest.mark.parametrize(("operation", "first"), [("put", "n1"), ("acquire", "c1")])
def test_clients_that_only_forward_requests_are_witnesses(operation: str, first: str) -> None:
    story = started("n1", "p1")
    for client in ("c1", "c2"):
        story.asks(client, "p1", operation, "x", at=1, until=3)
    story.sends(1, "p1", "n1", {"type": "put", "msg_id": 1}, 1.5)
    assert nodes_at_fault("c1 and c2 both succeeded", story.events, story.operations)[0] == first
