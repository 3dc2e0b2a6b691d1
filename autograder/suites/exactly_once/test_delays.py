"""Tests with slow messages and with slow or paused nodes."""

from __future__ import annotations

import asyncio

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.fakes import OPERATION_TIMEOUT
from autograder.suites.exactly_once.harness.store import start, start_clerks
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.scenarios.pauses import pause_points
from autograder.suites.support.scenarios.scripts import log_step
from autograder.testkit import Cluster, First, enforces, points, rules

OPERATIONS = 300
FAR_DELAY = 0.5  # seconds, one way
DELAYED = 6  # messages of each operation; later ones are fast, so a fixed timeout works too
TIME_LIMIT = 6.0  # seconds for all `OPERATIONS` in sequence: twenty times the time they need


@points(2)
@enforces(4)
@enforces(section="What must always hold")
async def test_quick(cluster: Cluster) -> None:
    """When no messages are lost or delayed, a clerk completes at least 50 operations per second."""
    store = await start(cluster)
    (clerk,) = store.clerks
    began = cluster.now
    for n in range(OPERATIONS // 3):
        await clerk.put("k", str(n))
        await clerk.append("k", "!")
        await clerk.must_get("k", f"{n}!")
    took = cluster.now - began
    req.PACE.check(
        took <= TIME_LIMIT,
        f"{OPERATIONS} operations took {took:.1f} s; the limit is {TIME_LIMIT:g} s",
    )


@points(1)
@enforces(2, 5)
async def test_far_server(cluster: Cluster) -> None:
    """An append is applied once, even if its first requests and replies take half a second each."""
    store = await start_clerks(cluster)
    (clerk,) = store.clerks
    for n in range(3):
        slow = First(DELAYED, lambda message: True, delays=(FAR_DELAY,))
        with cluster.network.rule(slow, what=f"the next {DELAYED} messages take {FAR_DELAY:g} s"):
            await clerk.must_append("k", "a", old=n * "a")
    await clerk.must_get("k", "aaa")


@points(1)
@enforces(2, 5)
async def test_late_answers(cluster: Cluster) -> None:
    """A reply that arrives after its request was retried is not mistaken for the reply to another."""
    cluster.network.rule(rules.duplicate(0.3, within=3))
    end_after_stall(cluster, cluster.network.long_reordering().remove, OPERATION_TIMEOUT)
    store = await start(cluster, 3)
    await store.append_concurrently(6, "k", reads=True)


@points(1)
@enforces(2)
async def test_slow_server(cluster: Cluster) -> None:
    """No operation is applied twice, even if the server is so slow that its clerks retry."""
    store = await start(cluster, 3)
    cluster.slow(store.server, 2)
    end_after_stall(cluster, lambda: cluster.slow(store.server, 0), OPERATION_TIMEOUT)
    await store.append_concurrently(5, "k")


@points(2)
@enforces(2, 4)
async def test_paused_server(cluster: Cluster) -> None:
    """After a one-minute pause, the server applies each operation once, however often it was retried."""
    store = await start(cluster, 3)
    async with store.paused(store.server):
        pending = asyncio.create_task(store.append_concurrently(3, "k"))
        await asyncio.sleep(60)
    await pending


@points(1)
@enforces(4)
async def test_paused_clerk(cluster: Cluster) -> None:
    """A clerk that is paused for a minute, at any point, completes its operation once and continues."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    with store.cut_replies(one):
        append = asyncio.ensure_future(one.must_append("k", "a", old=""))
        await store.wait_for_value(other, "k", "a")
        await cluster.pause(one.member)
    await other.must_append("k", "b", old="a")
    await asyncio.sleep(60)
    await cluster.resume(one.member)
    await append
    await one.must_append("k", "c", old="ab")

    async def work(key: str) -> None:
        await one.put(key, "a")
        await one.append(key, "b")
        await one.get(key)

    for point in pause_points(cluster, limit=6 if cluster.engine.virtual else 0):
        key = f"k{point.number}"
        log_step(cluster, f"{one.id} starts to put, append to and get {key!r}")
        task = asyncio.create_task(work(key))
        async with point.paused(one.member.id, during=task, within=5):
            await other.append(key, "c")
            await asyncio.sleep(60)
        await task
        await store.check()
