"""The nodes elect a leader, and replace it after a fault."""

import asyncio

from election.checks import agreed_leader
from election.harness import leader_of, start
from election.requirements import STAYS

from autograder.testing import Cluster, enforces, points


@points(30)
@enforces(1, 2, 3)
async def test_stable_leader(cluster: Cluster) -> None:
    """Without faults, the nodes choose one leader and keep it."""
    ids = await start(cluster, 3)
    first = await agreed_leader(cluster, ids)
    for id in ids * 10:
        await asyncio.sleep(cluster.random.random())
        leader = await leader_of(cluster, id)
        STAYS.check(leader == first, f"{id} named {first}, and later {leader}")


@points(30)
@enforces(1)
async def test_crashed_leader(cluster: Cluster) -> None:
    """A leader that crashes is replaced."""
    ids = await start(cluster, 3)
    leader = await agreed_leader(cluster, ids)
    await cluster.crash(cluster.members[leader])
    await agreed_leader(cluster, [id for id in ids if id != leader])


@points(20)
@enforces(1)
async def test_partitions(cluster: Cluster) -> None:
    """Each side of a partition has a leader, and only one remains afterward."""
    ids = await start(cluster, 5)
    for _ in cluster.rounds(3):
        order = cluster.random.sample(ids, len(ids))
        with cluster.network.partition(order[:2], order[2:]):
            await agreed_leader(cluster, order[:2])
            await agreed_leader(cluster, order[2:])
        await agreed_leader(cluster, ids)
