"""The harness, which starts the nodes and sends them requests."""

from election.messages import GetLeader
from election.requirements import ANSWERS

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
