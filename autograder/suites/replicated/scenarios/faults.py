"""The faults of a whole group, which tests inject while a workload runs."""

from __future__ import annotations

import asyncio

from autograder.suites.support.groups.group import Workload


async def crash_leaders(shop: Workload) -> None:
    """Crash and restart six successive leaders."""
    group, cluster = shop.group, shop.group.cluster
    for _ in cluster.rounds(6):
        leader = await group.wait_for_leader()
        await asyncio.sleep(cluster.random.uniform(0, 0.3))
        with shop.fault():
            await group.crash(leader)
            await asyncio.sleep(cluster.random.uniform(0.2, 0.8))
            await group.restart(leader)


async def split(shop: Workload) -> None:
    """Partition six successive leaders into a minority, where each still believes it is the leader."""
    group, cluster = shop.group, shop.group.cluster
    for _ in cluster.rounds(6):
        leader = await group.wait_for_leader()
        others = [server for server in group.servers if server is not leader]
        minority = leader, *cluster.random.sample(others, cluster.random.randrange(2))
        with shop.fault(), group.split_off(*minority):
            await asyncio.sleep(cluster.random.uniform(0.3, 1.0))
        await asyncio.sleep(cluster.random.uniform(0, 0.3))


async def cut_power(shop: Workload, times: int = 3) -> None:
    """Cut the power of all servers at once and restart them, several times."""
    group, cluster = shop.group, shop.group.cluster
    for _ in cluster.rounds(times):
        await group.settle()
        await asyncio.sleep(cluster.random.uniform(0.5, 1.5))
        with shop.fault():
            await group.lose_power()
            await asyncio.sleep(cluster.random.uniform(0.1, 0.5))
            await group.restart(*group.servers)


async def all_faults(shop: Workload) -> None:
    """Inject partitions, then leader crashes, and then a power loss."""
    await split(shop)
    await crash_leaders(shop)
    await cut_power(shop, times=1)
