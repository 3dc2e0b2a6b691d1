"""The cost of a game's thirtieth move, compared with a bare replay on the public harness."""

from __future__ import annotations

import asyncio
import time

import msgspec

from autograder.play.replay import Question, record
from autograder.testing import REPOSITORY, Verdict, raft, run_test
from tests.bench.results import Row, at_most, interleave, ratio

SOLUTIONS = REPOSITORY / "solutions"
WAIT = "wait", 1
# With the seed 1, n3 leads throughout.
MOVES = [
    WAIT, ("submit", "n3", "x"), ("crash", "n1"), WAIT, ("submit", "n3", "y"),
    ("restart", "n1"), WAIT, ("crash", "n2"), WAIT, ("restart", "n2"),
] * 3  # fmt: skip
SECONDS = MOVES.count(WAIT)
AHEAD = 2.2  # seconds that the stage has recorded beyond a move, which the bare replay leaves out


async def bare_game(cluster):
    """Make the moves and read the servers' status, without a recording."""
    group = await raft.start(cluster, 3)
    for name, *arguments in MOVES:
        if name == "wait":
            await asyncio.sleep(*arguments)
        elif name == "submit":
            await group.submit(await group.leader(), arguments[1])
        else:
            await getattr(cluster, name)(cluster.members[arguments[0]])
        for server in group.reachable:
            await group.look(server)


def _bare():
    began = time.process_time()
    assert run_test(bare_game, SOLUTIONS, host="inline").verdict is Verdict.PASS
    return time.process_time() - began


def _recorded():
    began = time.process_time()
    recording = record(Question("raft", MOVES, until=SECONDS + AHEAD), SOLUTIONS)
    assert msgspec.json.encode(recording).count(b"done") >= 12, "six commands on two servers"
    return time.process_time() - began


def measure(quick: bool) -> list[Row]:
    _bare(), _recorded()  # imports and compiles everything
    drawn, bare = interleave(1 if quick else 9, _recorded, _bare)
    return [
        Row("move 30 of Raft with its recording, CPU time", ratio(drawn, bare), "x", at_most(2))
    ]
