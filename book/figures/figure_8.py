"""Figure 8 of the Raft paper as a real run: an entry stored on three of five servers is overwritten.

`lost_entry()` runs it on servers that commit entries from earlier terms by counting replicas, which
§5.4.2 forbids.
"""

from __future__ import annotations

import asyncio
from typing import Any

from autograder.cluster.cluster import Cluster
from autograder.cluster.member import Member
from autograder.testing import Kind, Requirement
from book.figures.mutants import mutant
from book.figures.runs import PROGRAMS, Run, run

SERVER = f"{PROGRAMS}/figure_8/server.py:Server"
RAFT = {"$class": "raft/raft.py:Raft"}
IDS = ("n1", "n2", "n3", "n4", "n5")
SOON = 0.005  # seconds for an election or one round of replication
_AGREEMENT = Requirement(None, Kind.SAFETY, "All servers apply the same commands.", "agreement")


def lost_entry(wrong: str = "raft/old_terms_are_counted") -> Run:
    """Run the scenario on the mutant `wrong`."""
    with mutant(wrong) as root:
        return run(figure_8, root=root)


async def figure_8(cluster: Cluster) -> None:
    """§5.4.2: an entry that a server has applied is in the log of every later leader."""
    n1, n2, _, _, n5 = [await cluster.start(SERVER, id, IDS, raft=RAFT) for id in IDS]

    async def lead(server: Member) -> None:
        """Start elections on a server until it becomes the leader."""
        while not await cluster.ask(server, "leads"):
            await cluster.ask(server, "stand")
            await asyncio.sleep(SOON)

    async def take(server: Member, command: str) -> None:
        """Submit a command to the leader."""
        assert await cluster.ask(server, "submit", command), f"{server.id} is not the leader"
        await asyncio.sleep(SOON)

    await lead(n2)
    await take(n2, "a")
    await lead(n1)
    with cluster.network.partition(["n1", "n2"], ["n3", "n4", "n5"]):  # (a)
        await take(n1, "x")
        await cluster.crash(n1)
    await lead(n5)
    with cluster.network.isolate("n5"):  # (b)
        await take(n5, "y")
        await cluster.crash(n5)
    await cluster.restart(n1)
    with cluster.network.isolate("n4"):  # (c)
        await lead(n1)
        await cluster.crash(n1)
    await cluster.restart(n5)
    await lead(n5)  # (d)
    must_agree(cluster)


def must_agree(cluster: Cluster) -> None:
    """Assert that no two servers applied different commands at the same index."""
    first: dict[int, tuple[str, Any]] = {}
    for event in cluster.trace.events:
        if event.kind == "told":
            _, index, term, command = event.notification
            server, expected = first.setdefault(index, (event.node, command))
            _AGREEMENT.check(
                expected == command,
                f"State Machine Safety (§5.4.3): {event.node} applied {command} of term {term} at "
                f"index {index}, but {server} had applied {expected}",
                involved=[event.node, server],
            )
