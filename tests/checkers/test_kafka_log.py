"""The log checker, on a fixed example of each guarantee and against the definition."""

from __future__ import annotations

import time
from random import Random

import pytest

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.checkers.kafka_log import judge_offsets
from tests.checkers.offsets import QUIET, history, is_valid, mutate, valid_history
from tests.checkers.operations import UNAVAILABLE, op

HISTORIES = 4_000
END = QUIET / 1_000  # milliseconds


def send(client: str, key: str, message: int, begin: float, offset: int) -> Operation:
    """Build a send that takes one millisecond."""
    return op(client, "send", key, message, at=(begin, begin + 1), gives=offset)


def poll(client: str, begin: float, asked: dict[str, int], **msgs: list[list[int]]) -> Operation:
    """Build a poll that takes one millisecond."""
    return op(client, "poll", asked, at=(begin, begin + 1), gives=msgs)


def drain(**msgs: list[list[int]]) -> Operation:
    """Build the final poll of all messages."""
    return op("z", "drain", tuple(msgs), at=(END, END + 1), gives=msgs)


def commit(client: str, begin: float, **offsets: int) -> Operation:
    """Build a commit that takes one millisecond."""
    return op(client, "commit_offsets", offsets, at=(begin, begin + 1))


def listed(client: str, begin: float, keys: str = "x", **offsets: int) -> Operation:
    """Build a listing of committed offsets that takes one millisecond."""
    return op(client, "list_committed_offsets", tuple(keys), at=(begin, begin + 1), gives=offsets)


SENDS = [send("a", "x", 1, 0, 0), send("a", "x", 2, 2, 1), send("b", "x", 3, 4, 5)]
ALL = [[0, 1], [1, 2], [5, 3]]

RIGHT = {
    "nothing": [],
    "gaps between offsets": [*SENDS, poll("c", 9, {"x": 0}, x=ALL), drain(x=ALL)],
    "a poll that returns less": [*SENDS, poll("c", 9, {"x": 0}, x=ALL[:1]), drain(x=ALL)],
    "a poll that returns nothing": [*SENDS, poll("c", 9, {"x": 1}), drain(x=ALL)],
    "a poll from the middle": [*SENDS, poll("c", 9, {"x": 1}, x=ALL[1:]), drain(x=ALL)],
    "messages in another order than they were sent in, of two clients": [
        send("a", "x", 1, 0, 7),
        send("b", "x", 2, 2, 3),
        drain(x=[[3, 2], [7, 1]]),
    ],
    "an open send that is there": [op("a", "send", "x", 1, at=(0, None)), drain(x=[[4, 1]])],
    "an open send that is not": [op("a", "send", "x", 1, at=(0, None)), drain(x=[])],
    "a rejected send that is not there": [
        op("a", "send", "x", 1, at=(0, 1), error=UNAVAILABLE),
        drain(x=[]),
    ],
    "the same offset in two keys": [
        send("a", "x", 1, 0, 0),
        send("a", "y", 2, 2, 0),
        drain(x=[[0, 1]], y=[[0, 2]]),
    ],
    "a message that is polled before it is acknowledged": [
        op("a", "send", "x", 1, at=(0, 9), gives=0),
        poll("b", 2, {"x": 0}, x=[[0, 1]]),
    ],
    "a lower commit that changes nothing": [
        commit("a", 0, x=5),
        commit("b", 2, x=3),
        listed("a", 4, x=5),
    ],
    "a commit that has not ended": [
        op("a", "commit_offsets", {"x": 5}, at=(0, None)),
        listed("b", 2),
        listed("b", 4, x=5),
    ],
    "a listing concurrent with a commit": [
        op("a", "commit_offsets", {"x": 5}, at=(0, 9)),
        listed("b", 2),
    ],
    "a listing of more than was asked": [commit("a", 0, x=1, y=2), listed("b", 2, x=1, y=2)],
    "a listing with no response, before the end": [
        op("a", "list_committed_offsets", ("x",), at=(0, 1), error=UNAVAILABLE)
    ],
}

WRONG = {
    "two messages at one offset, both acknowledged": (
        [send("a", "x", 1, 0, 0), send("b", "x", 2, 2, 0)],
        "offset 0 of key 'x' has two messages: 1 ( acknowledged it to a at 0.001 s) and 2",
        2,
    ),
    "two messages at one offset, one polled": (
        [send("a", "x", 1, 0, 0), send("b", "x", 2, 0, 1), poll("c", 3, {"x": 0}, x=[[0, 2]])],
        "offset 0 of key 'x' has two messages",
        2,
    ),
    "one message at two offsets": (
        [send("a", "x", 1, 0, 0), poll("c", 3, {"x": 0}, x=[[0, 1], [1, 1]])],
        "message 1 of key 'x' appears twice, at offset 0 ( acknowledged it to a at 0.001 s) and at",
        2,
    ),
    "a message that nobody sent": (
        [poll("c", 3, {"x": 0}, x=[[0, 7]])],
        "returned message 7 for key 'x', which no client sent",
        1,
    ),
    "a message of another key": (
        [send("a", "y", 1, 0, 0), poll("c", 3, {"x": 0}, x=[[0, 1]])],
        "returned message 1 for key 'x', but a had sent it to key 'y' at 0.000 s",
        2,
    ),
    "a message whose send was rejected": (
        [
            op("a", "send", "x", 1, at=(0, 1), error=UNAVAILABLE),
            poll("c", 3, {"x": 0}, x=[[0, 1]]),
        ],
        "had rejected it at 0.001 s with Unavailable, which guarantees that the send has no effect",
        2,
    ),
    "a message from the future": (
        [poll("c", 3, {"x": 0}, x=[[0, 1]]), send("a", "x", 1, 9, 0)],
        "returned message 1 of key 'x', which a sent only at 0.009 s",
        2,
    ),
    "messages of a key that was not asked for": (
        [send("a", "y", 1, 0, 0), poll("c", 3, {"x": 0}, y=[[0, 1]])],
        "for keys x but got messages for key 'y'",
        1,
    ),
    "a poll that skips an acknowledged message": (
        [*SENDS, poll("c", 9, {"x": 0}, x=[[0, 1], [5, 3]])],
        "offset 5 of key 'x' but skipped message 2 at offset 1:  acknowledged it to a at 0.003 s",
        2,
    ),
    "a poll that skips the first": (
        [*SENDS, poll("c", 9, {"x": 0}, x=[[1, 2]])],
        "returned offset 1 of key 'x' but skipped message 1 at offset 0",
        2,
    ),
    "a poll that was past an offset that is given later": (
        [send("a", "x", 1, 0, 5), poll("c", 3, {"x": 0}, x=[[5, 1]]), send("b", "x", 2, 6, 2)],
        "returned offset 5 of key 'x' but skipped message 2 at offset 2",
        2,
    ),
    "a poll that skips a message that another poll returned": (
        [
            op("a", "send", "x", 1, at=(0, None)),
            send("b", "x", 2, 0, 1),
            poll("c", 3, {"x": 0}, x=[[0, 1], [1, 2]]),
            poll("d", 6, {"x": 0}, x=[[1, 2]]),
        ],
        "skipped message 1 at offset 0:  returned it to c at 0.004 s",
        2,
    ),
    "a poll that goes back": (
        [*SENDS, poll("c", 9, {"x": 0}, x=[[1, 2], [0, 1]])],
        "and got offset 0 after offset 1",
        1,
    ),
    "a poll that returns a message twice": (
        [*SENDS, poll("c", 9, {"x": 0}, x=[[0, 1], [0, 1]])],
        "and got message 1 at offset 0 twice",
        1,
    ),
    "a poll that begins too early": (
        [*SENDS, poll("c", 9, {"x": 1}, x=ALL)],
        "c polled key 'x' on  from offset 1 at 0.009 s and got offset 0, which is lower",
        1,
    ),
    "sends of one client that go back": (
        [send("a", "x", 1, 0, 5), send("a", "x", 2, 2, 3)],
        "at 0.000 s and got offset 5, and then message 2 at 0.002 s, which got offset 3",
        2,
    ),
    "a message that is missing at the end": (
        [*SENDS, drain(x=ALL[:1])],
        " is missing message 2 of key 'x' at offset 1 (and 1 more):  acknowledged it to a",
        2,
    ),
    "a message that was polled, and is missing at the end": (
        [
            op("a", "send", "x", 1, at=(0, None)),
            poll("c", 3, {"x": 0}, x=[[0, 1]]),
            drain(x=[]),
        ],
        " is missing message 1 of key 'x' at offset 0:  returned it to c at 0.004 s",
        3,
    ),
    "a failed final poll": (
        [op("z", "drain", ("x",), at=(END, END + 1), error=UNAVAILABLE)],
        "replied to the final poll with Unavailable after the network had healed",
        1,
    ),
    "a final listing with no response": (
        [op("z", "list_committed_offsets", ("x",), at=(END, None))],
        "did not reply to the final request for committed offsets",
        1,
    ),
    "a commit that is ignored": (
        [commit("a", 0, x=5), listed("b", 2)],
        "no committed offset for key 'x' to b at 0.003 s, although  had acknowledged the commit of 5 to a",
        2,
    ),
    "a commit of offset 0 that is ignored": (
        [commit("a", 0, x=0), listed("b", 2)],
        "no committed offset for key 'x'",
        2,
    ),
    "a listing below a commit": (
        [commit("a", 0, x=5), commit("b", 2, x=3), listed("b", 4, x=3)],
        "committed offset 3 for key 'x' to b at 0.005 s, although  had acknowledged the commit of 5",
        2,
    ),
    "a listing that goes back behind an open commit": (
        [
            op("a", "commit_offsets", {"x": 5}, at=(0, None)),
            listed("b", 2, x=5),
            listed("b", 4),
        ],
        "no committed offset for key 'x' to b at 0.005 s, although  had returned 5 to b at 0.003 s",
        2,
    ),
    "an assignment that ignores a commit": (
        [commit("a", 0, x=5), op("b", "assign", ("x",), at=(2, 3), gives={})],
        "no committed offset for key 'x'",
        2,
    ),
    "an offset that nobody committed": (
        [commit("a", 0, x=5), listed("b", 2, x=6)],
        "offset 6 for key 'x' to b at 0.003 s, but no client had tried to commit an offset above 5",
        2,
    ),
    "an offset of a key of which nothing was committed": (
        [commit("a", 0, x=5), listed("b", 2, "y", y=0)],
        "but no client had tried to commit an offset for that key",
        1,
    ),
    "an offset that is committed only later": (
        [listed("b", 2, x=6), commit("a", 4, x=6)],
        "but no client had tried to commit an offset for that key",
        1,
    ),
}


@pytest.mark.parametrize("name", RIGHT)
def test_valid_history_passes(name: str) -> None:
    finding, _ = judge_offsets(history(RIGHT[name]), QUIET)
    assert (finding.verdict, finding.sentence) == (Verdict.PASS, "")
    assert is_valid(RIGHT[name])


@pytest.mark.parametrize("name", WRONG)
def test_violation_is_explained_with_its_operations(name: str) -> None:
    operations, sentence, evidence = WRONG[name]
    finding, _ = judge_offsets(history(operations), QUIET)
    assert finding.verdict is Verdict.FAIL
    assert sentence in finding.sentence
    assert len(finding.evidence) == evidence
    assert not is_valid(operations)


@pytest.mark.parametrize("name", WRONG)
def test_evidence_is_a_violation_by_itself(name: str) -> None:
    operations, _, _ = WRONG[name]
    finding, _ = judge_offsets(history(operations), QUIET)
    sends = [each for each in operations if each.name in ("send", "commit_offsets")]
    alone = {id(each): each for each in (*finding.evidence, *sends)}.values()
    assert judge_offsets(history(alone), QUIET).finding.verdict is Verdict.FAIL


@pytest.mark.slow
def test_random_histories_match_the_definition() -> None:
    verdicts = []
    for number in range(HISTORIES):
        random = Random(number)
        ops = valid_history(random)
        if number % 4:
            ops = mutate(random, ops)
        found = judge_offsets(history(ops), QUIET).finding
        assert is_valid(ops) is (found.verdict is Verdict.PASS), (number, found.sentence)
        verdicts.append(found.verdict)
    assert min(map(verdicts.count, (Verdict.PASS, Verdict.FAIL))) > HISTORIES / 5


@pytest.mark.slow
def test_random_valid_histories_pass() -> None:
    for number in range(500):
        assert (
            judge_offsets(history(valid_history(Random(number), 5, 20)), QUIET).finding.sentence
            == ""
        )


def test_lag_is_measured_from_the_oldest_missed_message() -> None:
    ops = [*SENDS, poll("c", 10, {"x": 1}), poll("c", 20, {"x": 2}), poll("d", 30, {"x": 9})]
    lag = judge_offsets(history(ops), QUIET).figures["worst-realtime-lag"]
    assert lag == {"lag": 0.015, "key": "x", "client": "c", "time": 0.02}


def test_complete_poll_has_no_lag() -> None:
    ops = [*SENDS, poll("c", 10, {"x": 0}, x=ALL)]
    figures = judge_offsets(history(ops), QUIET).figures
    assert figures["worst-realtime-lag"] == {"lag": 0.0}
    assert figures["send-count"] == figures["acknowledged-count"] == figures["polled-count"] == 3


@pytest.mark.slow
def test_twenty_thousand_operations_are_judged_in_seconds() -> None:
    ops = history(valid_history(Random(1), 4, 5_000))
    began = time.process_time()
    assert judge_offsets(ops, QUIET).finding.sentence == ""
    assert len(ops) > 20_000
    assert time.process_time() - began < 4


# --- where a commit replaces the one before -------------------------------------------------------

LAST_COUNTS = {
    "a lower commit replaces a greater one": [
        commit("a", 0, x=24),
        commit("b", 2, x=23),
        listed("b", 4, x=23),
    ],
    "a lower commit may be ignored": [
        commit("a", 0, x=24),
        commit("b", 2, x=23),
        listed("b", 4, x=24),
    ],
    "two at the same time": [
        op("a", "commit_offsets", {"x": 5}, at=(0, 9)),
        op("b", "commit_offsets", {"x": 3}, at=(0, 9)),
        listed("c", 10, x=3),
    ],
    "one with no response": [
        op("b", "commit_offsets", {"x": 3}, at=(0, None)),
        commit("a", 1, x=5),
        listed("c", 10, x=3),
    ],
    "0 for nothing": [listed("b", 2, x=0)],
    "-1 for nothing": [listed("b", 2, x=-1)],
}
LAST_IGNORED = {
    "a key is left out": [commit("a", 0, x=5), listed("b", 2)],
    "0 although something was committed": [commit("a", 0, x=5), listed("b", 2, x=0)],
    "an older commit": [commit("a", 0, x=3), commit("a", 2, x=5), listed("b", 4, x=3)],
    "an uncommitted offset": [commit("a", 0, x=5), listed("b", 2, x=6)],
}


@pytest.mark.parametrize("name", [*LAST_COUNTS, *LAST_IGNORED])
def test_last_commit_wins_if_offsets_need_not_rise(name: str) -> None:
    right = name in LAST_COUNTS
    finding, _ = judge_offsets(history((LAST_COUNTS | LAST_IGNORED)[name]), QUIET, rising=False)
    assert finding.verdict is (Verdict.PASS if right else Verdict.FAIL), finding.sentence
