"""The state tables that the labs with a game add to a test's stage. Raft's tests are with its suite."""

import json

from autograder.base.failure import Failure, Kind
from autograder.report.viewer.observing import observe
from tests.report.scenes import MS, RunBuilder, started
from tests.report.viewer.stages import actors_at, rows_at, sentences


def table(recording, name, ms):
    rows = (each for each in rows_at(recording, ms * MS) if each.table == name)
    return {row.label: [chip.text for chip in row.chips] for row in rows}


def calls(story, at, src, dest, request, reply, operation=None):
    number = story.sent + 1
    story.sends(at, src, dest, {**request, "msg_id": number}, at + 0.1, operation=operation)
    if reply:
        story.sends(at + 0.5, dest, src, {**reply, "in_reply_to": number}, at + 0.6)


def put(key, value):
    return {"type": "put", "key": key, "value": value, "version": 0}


def test_kv_shows_the_key_of_the_failure_and_the_latest_keys():
    story = started("n1")
    for at, key in enumerate("abcde"):
        calls(story, at, "c1", "n1", put(key, "v"), {"type": "put_ok"})
    recording = observe("kv", story.scene("test", failure=Failure(Kind.SAFETY, subjects=("a",))))
    assert table(recording, "keys", 9) == {key: ["v", "version 1"] for key in "ade"}


def test_equal_requests_of_two_clients_in_one_process_are_no_retry():
    story = started("n1")
    story.happens(0, "start", "p1")
    for number, client in enumerate(("c1", "c2")):
        story.asks(client, "p1", "get", "x", at=1)
        calls(story, 2, "p1", "n1", {"type": "get", "key": "x"}, None, number)
    calls(story, 5, "p1", "n1", {"type": "get", "key": "x"}, None, 1)
    recording = observe("kv", story.scene("test"))
    texts = [recording.labels[each.label].text for each in recording.flights]
    assert texts == ["get x", "get x", "retry get x"]


def test_lock_shows_two_holders():
    story = RunBuilder()
    story.asks("c1", "p1", "acquire", "a", at=1, until=2)
    story.asks("c2", "p2", "acquire", "a", at=1, until=3)
    story.asks("c1", "p1", "release", "a", at=4)
    recording = observe("lock", story.scene("test"))
    holders = [table(recording, "holders", ms)["a"] for ms in (1, 2, 3, 4)]
    assert holders == [["nobody"], ["c1"], ["c1", "c2"], ["c2"]]
    assert "c2 acquires a, although c1 holds it" in sentences(recording)


def test_replicated_shows_the_end_of_a_long_log_and_the_values():
    story = started("n1")
    story.happens(0, "told", "n1", '["began", 0]')
    story.happens(0, "told", "n1", '["leading", 1]')
    for index in range(1, 100):
        story.happens(1, "told", "n1", json.dumps(["committed", index, 1, ["noise", index]]))
    calls(story, 2, "c1", "n1", put("x", "a"), {"type": "put_ok"})
    for at, report in ((2.2, "submitted"), (2.3, "committed")):
        story.happens(at, "told", "n1", json.dumps([report, 100, 1, ["put", "x", "a", 0]]))
    recording = observe("replicated", story.scene("test"))
    assert table(recording, "log", 9) == {
        "n1": [*(f"noise {n}" for n in range(96, 100)), "put x=a"]
    }
    assert table(recording, "values", 9) == {"n1": ["x=a"]}
    assert actors_at(recording, 9 * MS)[0].status == "leader"


def test_shards_shows_a_move_and_marks_the_shard_of_the_failure():
    story = started("A1", "B2")
    steps = (
        ("A1", {"type": "install", "config": 1}, {"type": "install_ok"}),
        ("A1", {"type": "freeze", "config": 2}, {"type": "freeze_ok", "state": "s"}),
        ("B2", {"type": "install", "config": 2}, {"type": "install_ok"}),
    )
    for at, (server, request, reply) in enumerate(steps):
        calls(story, at, "mover", server, {**request, "shard": 3}, reply)
    failure = Failure(Kind.SAFETY, details={"shard": 3})
    recording = observe("shards", story.scene("test", failure=failure))
    assert table(recording, "shard", 9) == {"A": ["❄"], "B": [" "]}
    assert all("bad" in row.chips[0].look for row in rows_at(recording, 9 * MS))
    assert sentences(recording) == ["A installs shard 3", "A freezes shard 3", "B installs shard 3"]


def test_mapreduce_shows_each_attempt_at_a_task():
    story = started("coordinator", "w1", "w2")
    assignment = {"type": "map_task", "number": 0}
    calls(story, 1, "w1", "coordinator", {"type": "get_task"}, assignment)
    story.happens(2, "crash", "w1")
    calls(story, 3, "w2", "coordinator", {"type": "get_task"}, assignment)
    calls(story, 5, "w2", "coordinator", {"type": "map_done", "number": 0}, None)
    recording = observe("mapreduce", story.scene("test"))
    assert table(recording, "task", 4) == {"map 0": ["w1 killed", "w2 assigned"]}
    assert table(recording, "task", 9) == {"map 0": ["w1 killed", "w2"]}
