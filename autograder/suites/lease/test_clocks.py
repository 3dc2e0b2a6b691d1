"""Tests that expiry doesn't depend on wall clocks, on other nodes' clocks or on slow reads."""

from __future__ import annotations

import asyncio

from autograder.suites.lease.harness.holders import EXPIRY_LIMIT, SECONDS, STORE_LATENCY, start
from autograder.suites.lock.requirements import PROGRESS_LIMIT
from autograder.suites.support.stores.fake_store import ThrottlingStore
from autograder.testkit import Cluster, First, enforces, points

DAY = 86_400.0  # seconds
SHORT_LEASE = 2.0  # seconds


@points(5)
@enforces(1, 2, 6)
async def test_calendar_jumps_forward(cluster: Cluster) -> None:
    """A lease lasts until it is released, even if either client's wall clock jumps a day ahead."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one, two = holders.clients
    cluster.jump_wall_clock(two.member, DAY)
    await holders.must_acquire(one, "a")
    end = cluster.now + SECONDS
    waiting = await holders.must_wait(two, "a", cluster.now + 2)
    cluster.jump_wall_clock(two.member, DAY)
    await holders.still_waits(waiting, two, end - 6)
    cluster.jump_wall_clock(one.member, DAY)
    holders.set_latency(0.0)
    await holders.release(one, "a")
    await holders.must_get(waiting, two)


@points(4)
@enforces(2, 6)
async def test_calendar_jumps_back(cluster: Cluster) -> None:
    """A crashed holder's lease expires, even if a waiting client's wall clock jumps back a day."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one, two = holders.clients
    await holders.must_acquire(one, "a")
    await cluster.crash(one.member)
    waiting = await holders.must_wait(two, "a", cluster.now + 2)
    for _ in cluster.rounds(8):  # both while the waiter sleeps and while it waits for a reply
        cluster.jump_wall_clock(two.member, -DAY / 8)
        await asyncio.sleep(STORE_LATENCY / 5)
    await holders.must_get(waiting, two, EXPIRY_LIMIT)


@points(3)
@enforces(1, 2, 6)
async def test_clocks_of_two_nodes(cluster: Cluster) -> None:
    """A lease expires neither early nor late, even if the clocks of two nodes are a day apart."""
    cluster.clock_skew = DAY
    cluster.injected("the clocks of the nodes are set up to a day apart")
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, seconds=SHORT_LEASE)
    one, two = holders.clients
    for holder, other in ((one, two), (two, one)):
        await holders.must_acquire(holder, "a")
        await cluster.pause(holder.member)  # so that it cannot renew the lease
        waiting = await holders.must_wait(other, "a", cluster.now + SHORT_LEASE - 0.1)
        await holders.must_get(waiting, other, SHORT_LEASE + PROGRESS_LIMIT)
        await cluster.resume(holder.member)
        await holders.release(other, "a")
        await holders.release(holder, "a")


@points(3)
@enforces(1)
async def test_late_look(cluster: Cluster) -> None:
    """A lease lasts its full duration, even if a waiting client's first read of it takes six seconds."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2)
    one, two = holders.clients
    late = First(1, lambda message: message.src == two.member.id, delays=(6.0,))
    cluster.network.rule(late, what=f"the next message of {two.member.id} is delayed by 6 s")
    waiting = asyncio.create_task(holders.acquire(two, "a"))
    await asyncio.sleep(5.9)
    await holders.must_acquire(one, "a")
    holders.set_latency(STORE_LATENCY)
    await holders.still_waits(waiting, two, cluster.now + SECONDS - 0.2)
    await holders.release(one, "a")
    await holders.must_get(waiting, two)
