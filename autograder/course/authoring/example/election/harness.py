"""Helpers that the visible and the hidden tests share."""

import asyncio

from election.messages import GetLeader
from election.requirements import AGREES, ANSWERS

from autograder.testing import Cluster

MARGIN = 0.5  # seconds beyond each limit in the handout


async def start(cluster: Cluster, size: int) -> list[str]:
    """Start the nodes, and return their IDs."""
    ids = [f"n{number + 1}" for number in range(size)]
    for id in ids:
        peers = tuple(other for other in ids if other != id)
        await cluster.start("election/elector.py:Elector", id, peers)
    return ids


async def leader_of(cluster: Cluster, id: str) -> str:
    """Ask a node for its leader."""
    with ANSWERS.checking(at_fault=id):
        reply = await cluster.call(id, GetLeader(), timeout=1 + MARGIN)
    return str(reply.get("leader"))


async def agreed_leader(cluster: Cluster, group: list[str]) -> str:
    """Wait for rule 1's deadline, and return the group's leader."""
    await asyncio.sleep(3 + MARGIN)
    leaders = {id: await leader_of(cluster, id) for id in group}
    for id, leader in leaders.items():
        outside = f"{id} named {leader}, which is down or unreachable"
        AGREES.check(leader in group, outside, at_fault=id)
    answers = ", ".join(f"{id} named {leader}" for id, leader in leaders.items())
    AGREES.check(len(set(leaders.values())) == 1, answers, involved=group)
    return leaders[group[0]]
