"""Tests with a slow or paused server, and with crashed clients."""

from __future__ import annotations

import asyncio

from autograder.suites.kv.harness.store import RECOVERY_LIMIT, finish, start
from autograder.suites.support.clerks.versioned_clerk import (
    OPERATION_TIMEOUT,
    Clerk,
    Result,
    random_updates,
)
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.scenarios.pauses import pause_points
from autograder.testkit import Cluster, First, Message, enforces, points, rules


@points(3)
@enforces(3)
@enforces(section="What must always hold")
async def test_slow_server(cluster: Cluster) -> None:
    """Operations finish and are linearizable, even if each step of the server takes up to 0.3 s."""
    store = await start(cluster, clerks=4)
    cluster.slow(store.server, 0.3)
    end_after_stall(cluster, lambda: cluster.slow(store.server, 0), OPERATION_TIMEOUT)
    await asyncio.gather(*(random_updates(cluster, clerk, 6) for clerk in store.clerks))
    await store.verify()


@points(3)
@enforces(3, 4)
async def test_paused_server(cluster: Cluster) -> None:
    """Puts finish and are applied at most once, wherever the server or a client is paused for a while."""
    store = await start(cluster, clerks=4)
    await cluster.pause(store.server)
    puts = [asyncio.create_task(put_once(clerk)) for clerk in store.clerks]
    await asyncio.sleep(4)
    await cluster.resume(store.server)
    await finish(asyncio.gather(*puts), "all puts return after the server resumes")
    for clerk in store.clerks:
        await store.clerks[0].must_get(clerk.id, "a", 1)
    for node in (store.server, store.clerks[0].member):
        for point in pause_points(cluster, limit=4):
            key = f"{node.id} {point.number}"
            first = asyncio.create_task(_update(store.clerks[0], key))
            async with point.paused(node.id, during=first, within=RECOVERY_LIMIT):
                second = asyncio.create_task(_update(store.clerks[1], key))
                await asyncio.sleep(1)
            await asyncio.gather(first, second)
            store.check()


async def _update(clerk: Clerk, key: str) -> None:
    entry = await clerk.get(key)
    await clerk.put(key, clerk.id, entry.version if entry else 0)
    await clerk.get(key)


async def put_once(clerk: Clerk) -> None:
    """Create a key that only this clerk puts, and then race for a key that all clerks put."""
    await clerk.must_put(clerk.id, "a", 0, Result.APPLIED, Result.MAYBE)
    await clerk.must_put("all", clerk.id, 0, Result.APPLIED, Result.MAYBE, Result.REJECTED)


@points(2)
@enforces(section="What must always hold")
async def test_killed_clients(cluster: Cluster) -> None:
    """A put whose client crashes is applied at most once, and the other clients make progress."""
    store = await start(cluster, clerks=4, processes=4)
    await asyncio.gather(
        crash_during_put(cluster, store.clerks[0], arrives=False),
        crash_during_put(cluster, store.clerks[1], arrives=True),
        random_updates(cluster, store.clerks[2], 8, "xy"),
        random_updates(cluster, store.clerks[3], 8, "xy"),
    )
    await store.verify()


async def crash_during_put(cluster: Cluster, clerk: Clerk, arrives: bool) -> None:
    """Crash a client right after it sends a put, which is delivered only if `arrives` is true."""
    delays = rules.PASS if arrives else rules.LOST
    sent = First(1, lambda message: is_put_by(clerk, message), delays)
    cluster.count_rounds()  # a minimized run must keep the rounds that lead to the put
    with cluster.network.rule(sent, what=f"{clerk.id} crashes at its next put"):
        work = asyncio.create_task(random_updates(cluster, clerk, 3, "xy"))
        await finish(sent.reached.wait(), f"{clerk.id} sends a put")
        await cluster.crash(clerk.member)
    await asyncio.gather(work, return_exceptions=True)


def is_put_by(clerk: Clerk, message: Message) -> bool:
    """Return whether a message is a put from this clerk's process."""
    return message.type == "put" and message.src == clerk.member.id
