"""Tests of client IDs, with clerks in one process, in separate processes and after crashes."""

from __future__ import annotations

import asyncio
from itertools import product

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.fakes import OPERATION_TIMEOUT
from autograder.suites.exactly_once.harness.store import (
    CALLER,
    CLERK,
    DELIVERY_TIME,
    Clerk,
    run_concurrently,
    start,
    start_clerks,
)
from autograder.suites.support.clerks.cancellation import CANCELABLE, call_and_cancel
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.stores.appends import check_appends, unique
from autograder.testkit import Cluster, SessionLost, enforces, hardening, points, rules

# Enough for a collision among random client IDs of 16 bits. IDs of 32 bits collide in 1 of 1,300 runs,
# which is one reason why `LONG` gives that test only a third of the seeds.
MANY_CLERKS = 2_600


@points(3)
@enforces(3)
@enforces(section="What must always hold")
async def test_clerks_of_one_process(cluster: Cluster) -> None:
    """Two clerks in the same process count as separate clients."""
    store = await start_clerks(cluster, 2, processes=1)
    for n in range(3):
        for clerk in store.clerks:
            await clerk.put("k", f"{clerk.id} {n}")
            await clerk.must_get("k", f"{clerk.id} {n}")
    for n, clerk in enumerate(store.clerks):
        await clerk.must_append("j", "!", old=n * "!")


@points(2)
@enforces(3)
async def test_clerks_that_come_and_go(cluster: Cluster) -> None:
    """A clerk created after another was discarded is a new client, so its first operation is applied."""
    store = await start_clerks(cluster, program=CALLER)
    (caller,) = store.clerks
    for n in range(10):
        await caller.must_append("k", "a", old=n * "a")
        await caller.session.invoke("change_clerks")


@hardening(2)
@enforces(2, 3, 6)
@enforces(section="What must always hold")
async def test_given_up(cluster: Cluster) -> None:
    """A canceled write is applied at most once, and each call has its clerk's ID and a higher number."""
    store = await start_clerks(cluster, 2, program=CANCELABLE, clerk=CLERK)
    caller, other = store.clerks
    cuts, writes = (store.cut_replies, store.cut_requests), (caller.append, caller.put)
    for n, (cut, canceled, write) in enumerate(product(cuts, ("append", "put"), writes)):
        key = f"k{n}"
        await caller.put(key, "a")
        with cut(caller), req.ENDS_WHEN_CANCELED.checking():
            await call_and_cancel(cluster, cluster.sessions[0], canceled, key, "b")
        await other.append(key, "c")
        await asyncio.sleep(DELIVERY_TIME)  # or the history would allow either order
        await write(key, "b")
        await caller.get(key)
        await store.check()
    await store.audit_clerks(with_gets=True)


@points(4)
@enforces(3)
async def test_clerks_of_two_processes(cluster: Cluster) -> None:
    """All clerks of two processes that start at the same time count as separate clients, however many."""
    store = await start_clerks(cluster, MANY_CLERKS, processes=2)
    await asyncio.gather(*(clerk.append("all", unique(clerk.id, 0)) for clerk in store.clerks))
    check_appends(cluster.history, "all", await store.clerks[0].get("all"))


@points(2)
@enforces(3)
async def test_clerk_of_a_restarted_process(cluster: Cluster) -> None:
    """The clerks of a restarted process are new clients, and are not mistaken for the old ones."""
    store = await start_clerks(cluster, 1)
    (clerk,) = store.clerks
    for n in range(3):
        await clerk.must_append("k", "a", old=n * "a")
        await cluster.restart(clerk.member)


@points(4)
@enforces(2, 5)
async def test_killed_clerks(cluster: Cluster) -> None:
    """The pending operation of a crashed clerk is applied at most once, and the other clerks continue."""
    store = await start(cluster, 4, processes=4)
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    cluster.network.rule(rules.duplicate(0.5, within=2))

    async def work(clerk: Clerk) -> None:
        try:
            for n in cluster.rounds(15):
                await clerk.append("k", unique(clerk.id, n))
        except SessionLost:
            pass

    async def kill(clerk: Clerk) -> None:
        await asyncio.sleep(cluster.random.uniform(0.05, 0.5))
        await cluster.crash(clerk.member)

    await asyncio.gather(
        run_concurrently(store.clerks, work), run_concurrently(store.clerks[:2], kill)
    )


@points(3)
@enforces(2, 5)
async def test_last_request_of_a_killed_clerk(cluster: Cluster) -> None:
    """A late duplicate of a crashed clerk's last request has no effect."""
    store = await start(cluster, 2)
    one, other = store.clerks
    with store.duplicate_requests(5):
        await one.put("k", "ours")
    await cluster.crash(one.member)
    await other.put("k", "other")
    await asyncio.sleep(6)
    await other.must_get("k", "other")
