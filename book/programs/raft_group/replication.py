"""A table of Raft's replication variables, recorded during a run."""

from __future__ import annotations

import asyncio
from collections.abc import Mapping, Sequence
from pathlib import Path
from random import Random

from autograder.cluster import Cluster
from autograder.cluster.rules import PASS
from autograder.cluster.trace import Message
from book.figures.drawing import Tone, captioned
from book.figures.group import MEMBER
from book.figures.page import Figure
from book.figures.runs import run
from book.figures.steps import Step, steps

IDS = "n1", "n2", "n3"
DELAY = 0.01  # seconds that the link to n3 adds to each message
POLL = 0.002  # seconds between two samples
DURATION = 0.15  # seconds of sampling, enough for one heartbeat to each follower


def progress(raft: Mapping[str, str], root: Path, *events: str, caption: str = "") -> Figure:
    """Tabulate `nextIndex`, `matchIndex` and `commitIndex` while n1 replicates one sale.

    There is one row for each change, labeled with the corresponding one of `events`.
    """
    rows: list[dict[str, str]] = []

    async def one_sale(cluster: Cluster) -> None:
        leader, *_ = [await cluster.start(MEMBER, id, IDS, raft=raft) for id in IDS]
        await cluster.ask(leader, "start_election")
        await asyncio.sleep(DELAY)
        with cluster.network.rule(_slow_n3):
            await cluster.ask(leader, "submit", "12A")
            end = cluster.now + DURATION
            while cluster.now < end:
                if (row := await _sample(cluster)) not in rows[-1:]:
                    rows.append(row)
                await asyncio.sleep(POLL)

    run(one_sale, root=root).must_pass()
    committing = next(row for row in rows if row["n1 (leader)"] != rows[0]["n1 (leader)"])
    key: dict[str, Tone] = {"n1 (leader)": "key", "n2": "key"}
    shown = [
        Step(event, row, key if row is committing else {})
        for event, row in zip(events, rows, strict=True)
    ]
    return captioned("Replicating one entry", steps(shown), caption)


def _slow_n3(message: Message, random: Random) -> Sequence[float]:
    return (DELAY,) if "n3" in (message.src, message.dest) else PASS


async def _sample(cluster: Cluster) -> dict[str, str]:
    """Read the variables of a group whose first server is the leader."""
    servers = list(cluster.members.values())
    next_index, match_index = await cluster.ask(servers[0], "indexes")
    commit_index = {each.id: (await cluster.ask(each, "look"))[2] for each in servers}
    followers = {
        id: f"next {next_index[id]}\nmatch {match_index[id]}\ncommit {commit_index[id]}"
        for id in next_index
    }
    return {"n1 (leader)": f"commit {commit_index['n1']}", **followers}
