"""The generic picture of a test's run: actors, their places, faults, messages and narration."""

import math
from itertools import combinations

import pytest

from autograder.base.failure import Failure, Kind
from autograder.cluster import rules
from autograder.report.diagram_input import Scene
from autograder.report.viewer import observing
from autograder.report.viewer.observing import observe
from tests.report.scenes import MS, RunBuilder, started
from tests.report.viewer.stages import actors_at, sentences


def actors(recording, ms):
    return {each.id: each for each in actors_at(recording, ms * MS)}


def pings(story, at, src, dest):
    number = story.sent + 1
    story.sends(at, src, dest, {"type": "ping", "msg_id": number}, at + 0.2)
    story.sends(at + 0.2, dest, src, {"type": "ping_ok", "in_reply_to": number}, at + 0.4)


@pytest.mark.parametrize("lab", ["", "an_own_lab", "../raft", *observing.BUILT_IN])
def test_an_empty_run_has_an_empty_stage(lab):
    recording = observe(lab, Scene("test"))
    assert (recording.actors, recording.flights, recording.narration) == ([], [], [])


def test_a_client_shows_its_call_and_then_its_result():
    story = started("n1")
    story.happens(0, "start", "p1")
    story.asks("c1", "p1", "get", "x", at=1, until=3, result="a")
    pings(story, 2, "p1", "n1")
    recording = observe("", story.scene("test"))
    waiting, done = actors(recording, 2)["c1"], actors(recording, 3)["c1"]
    assert (waiting.address, waiting.look, waiting.status) == ("p1", "client", "get x")
    assert [each.chips[0].text for each in (waiting, done)] == ["waiting…", "a"]
    assert sentences(recording) == ["c1 calls get x", "c1's get returns a"]
    assert [(each.src, each.message) for each in recording.flights] == [("p1", 1), ("n1", 2)]


def test_whatever_the_test_plays_is_scripted():
    story = started("n1")
    pings(story, 1, "n1", "store")
    pings(story, 2, "test", "n1")
    shown = actors(observe("", story.scene("test")), 3)
    assert {id: (each.look, each.note) for id, each in shown.items()} == {
        "n1": ("", ""),
        "store": ("scripted", "scripted"),
        "test": ("client scripted", "scripted"),
    }


def test_faults_change_a_node_until_they_end():
    story = started("n1")
    for at, kind in enumerate(("pause", "resume", "crash", "start"), 1):
        story.happens(at, kind, "n1", "kv/server.py:KVServer" if kind == "start" else "")
    recording = observe("", story.scene("test"))
    statuses = [actors(recording, ms)["n1"].status for ms in range(1, 5)]
    assert statuses == ["paused", "KV server", "crashed", "KV server"]
    assert sentences(recording) == ["n1 is paused", "n1 resumes", "n1 crashes", "n1 restarts"]


@pytest.mark.parametrize(
    ("rule", "cut", "isolated"),
    [
        (rules.partition({"n1"}, {"n2", "n3"}), ["n2", "n3"], {"n1"}),
        (rules.only(rules.lose_all, {"n2"}), ["n2"], {"n2"}),
        (rules.cut({"n3"}, {"n1", "n2"}), ["n3"], set()),
        (rules.lose(0.5), [], set()),
    ],
)
def test_cut_links_come_from_the_rule_and_not_from_its_description(rule, cut, isolated):
    story = started("n1", "n2", "n3")
    for src, dest in combinations(("n1", "n2", "n3"), 2):
        pings(story, 1, src, dest)
    for at, kind in ((2, "cut"), (3, "heal")):
        story.happens(at, kind, "", "any words", links=rules.links_cut_by(rule))
    recording = observe("", story.scene("test"))
    during, after = actors(recording, 2), actors(recording, 3)
    assert [*during["n1"].cut] == cut
    assert {id for id, each in during.items() if "isolated" in each.look} == isolated
    assert not any(each.cut or each.look for each in after.values())


@pytest.mark.parametrize("clients", [0, 1, 4, 40])
@pytest.mark.parametrize("nodes", [1, 2, 3, 4, 5, 7, 8, 25, 60])
def test_discs_do_not_overlap(nodes, clients):
    story = started(*(f"n{n}" for n in range(nodes)))
    for n in range(clients):
        pings(story, 1, f"c{n}", f"n{n % nodes}")
    shown = actors(observe("", story.scene("test")), 9).values()
    is_crowd = any("small" in each.look for each in shown)
    width, height, disc = (
        (380, 250, 34) if is_crowd else (246, 220, 54)
    )  # pixels, on a 600 px stage
    points = [(each.place.x * width / 100, each.place.y * height / 100) for each in shown]
    assert all(math.dist(*pair) >= 0.85 * disc for pair in combinations(points, 2))


def test_the_clients_that_a_failure_names_are_never_merged():
    story = started("n1")
    for n in range(30):
        pings(story, n, f"c{n}", "n1")
    failure = Failure(Kind.SAFETY, involved=("c7",))
    recording = observe("", story.scene("test", failure=failure))
    assert {*actors(recording, 99)} == {"n1", "c7", "c28", "c29", "others"}
    assert {each.src for each in recording.flights} == {"n1", "c7", "c28", "c29", "others"}


def test_a_long_run_is_detailed_only_near_its_failure(monkeypatch):
    monkeypatch.setattr(observing, "EVENTS_BEFORE", 40)
    monkeypatch.setattr(observing, "EVENTS_AFTER", 8)
    story = started("n1", "n2")
    story.happens(1.5, "pause", "n2")
    for n in range(100):
        pings(story, n, "n1", "n2")
    recording = observe("", story.scene("test", failure=Failure(Kind.SAFETY, moment=50 * MS)))
    assert {each.sent // MS for each in recording.flights} == {*range(40, 53)}
    assert "only from 0.040 s to 0.052 s" in recording.notice
    assert sentences(recording) == ["n2 is paused"]
    assert actors(recording, 2)["n2"].status == "paused"


def test_a_duplicated_message_flies_once_and_is_narrated():
    story = RunBuilder()
    story.sends(1, "n1", "n2", {"type": "ping"}, 2, 9)
    recording = observe("", story.scene("test"))
    assert [each.ended for each in recording.flights] == [2 * MS]
    assert sentences(recording) == ["A duplicate of n1's ping reaches n2"]
