"""The nodes that a failure concerns, and the lane of its mark."""

from __future__ import annotations

import re

import pytest

from autograder.base.failure import Failure, Kind
from autograder.cluster.runner.violation import Requirement
from autograder.report.diagram import draw
from autograder.report.events.blame import relevant_nodes
from autograder.report.events.timeline import build_events
from autograder.report.states.failed_run import summarize_state
from autograder.testing import run_test
from tests.helpers import write_root
from tests.report.scenes import RunBuilder, started


def mixed_run() -> RunBuilder:
    """Build a run with two real servers, a fake peer n3, a real client c1 and a fake client c2."""
    story = started("n1", "n2")
    story.happens(0, "start", "p1")
    story.asks("c1", "p1", "get", "x", at=1, until=3)
    story.asks("c2", "n2", "get", "x", at=1, until=3)
    for at, (src, dest) in enumerate([("p1", "n1"), ("c2", "n2"), ("n1", "n3")], 1):
        story.sends(at, src, dest, {"type": "get", "msg_id": at}, at + 0.5)
    return story


@pytest.mark.parametrize(
    ("involved", "first"),
    [("n2 n1", ["n2", "n1"]), ("n3", ["n1"]), ("c1", ["c1", "n1"]), ("c2", ["n2"])],
)
def test_involved_nodes_are_ordered_but_not_blamed(involved: str, first: list[str]) -> None:
    failure = Failure(Kind.PROGRESS, involved=tuple(involved.split()))
    scene = mixed_run().scene("test", seen="p1 is slow", failure=failure)
    assert relevant_nodes(scene.seen, scene.events, scene.operations, failure) == first
    assert build_events(scene)[-1].src == first[0]
    assert draw(scene).drawing.rows[-1].src == -1


def test_the_record_selects_the_events_and_the_wording_does_not() -> None:
    story = started("n1", "n2")
    for n in range(1, 40):
        story.sends(n, "c1", "n1", {"type": "get", "key": f"k{n}", "msg_id": n}, n + 0.5)
    failure = Failure(Kind.SAFETY, involved=("c1",), cases=("a [b] c",), subjects=("k7",))

    def rows(message: str) -> list[str]:
        drawing = draw(story.scene("test", seen=f"[a [b] c] {message}", failure=failure)).drawing
        return [drawing.rows[place].text for place in drawing.open]

    assert {"get k7", "wrong"} <= {*rows("wrong")}
    assert rows("n2 lost c1's key 'k20'")[:-1] == rows("wrong")[:-1]


@pytest.mark.parametrize("at_fault", ["", "n2"])
def test_only_the_record_marks_a_node(at_fault: str) -> None:
    failure = Failure(
        Kind.SAFETY, involved=("n1",), at_fault=at_fault, files=("kv/mine.py",), faults=("a flood",)
    )
    diagram = draw(mixed_run().scene("test", seen="n1 is wrong", failure=failure))
    for text in (diagram.svg(), diagram.figure()):
        marked = re.findall(r'class="box at-fault">.*?(\w+)</text></g>', text)
        assert marked == at_fault.split()
        assert "kv/mine.py" in text
        assert "a flood" in text


@pytest.mark.parametrize(
    ("facts", "shown"),
    [
        ({}, ["n2", "n4", "n3"]),
        ({"files": ["kv/clerk.py"]}, ["n3", "n2"]),
        ({"files": ["kv/server.py"], "involved": ["n3", "n4", "n1"]}, ["n1", "n3"]),
        ({"at_fault": "n4"}, ["n4", "n2"]),
    ],
)
def test_the_state_of_every_suspected_program_is_shown(tmp_path, facts, shown) -> None:
    files = ["kv/server.py", "kv/server.py", "kv/clerk.py", "lock/lock.py"]
    source = "from labs.node import Node\nclass Program(Node): pass"

    async def test(cluster):
        for file in files:
            await cluster.start(f"{file}:Program")
        raise Requirement(None, Kind.COST, "It is fast.").broken(
            "too slow", **{"involved": ["n2", "n1"], **facts}
        )

    root = write_root(tmp_path, dict.fromkeys(files, source))
    outcome = run_test(test, root, host="inline", states=True)
    assert re.findall(r"(?m)^n\d", summarize_state(outcome)) == shown


@pytest.mark.parametrize("seen", ["", "too many messages", "n1 is too slow"])
def test_no_node_is_guessed_among_several(seen: str) -> None:
    story = mixed_run()
    assert relevant_nodes(seen, story.events, story.operations) == []


def test_the_only_real_node_is_relevant_if_the_run_failed() -> None:
    events = started("n1").events
    assert relevant_nodes("the log is too large", events, []) == ["n1"]
    assert relevant_nodes("", events, []) == []


@pytest.mark.parametrize(("operation", "first"), [("put", "n1"), ("acquire", "c1")])
def test_clients_that_only_forward_requests_are_witnesses(operation: str, first: str) -> None:
    story = started("n1", "p1")
    for client in ("c1", "c2"):
        story.asks(client, "p1", operation, "x", at=1, until=3)
    story.sends(1, "p1", "n1", {"type": "put", "msg_id": 1}, 1.5)
    failure = Failure(Kind.SAFETY, involved=("c1", "c2"))
    assert relevant_nodes("both succeeded", story.events, story.operations, failure)[0] == first
