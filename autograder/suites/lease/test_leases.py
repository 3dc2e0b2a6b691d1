"""Tests of leases that are released in time, which behave like locks with fencing tokens."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from autograder.suites.lease import requirements as req
from autograder.suites.lease.harness import (
    EXPIRY_LIMIT,
    SECONDS,
    STORE_LATENCY,
    Holders,
    start,
)
from autograder.suites.lease.walk import lease_walks
from autograder.suites.lock.critical_sections import NAMES, PROGRESS_LIMIT
from autograder.suites.support.fake_store import (
    FakeStore,
    ReplyMode,
    ThrottlingStore,
    all_late,
    no_faults,
)
from autograder.suites.support.lock_driver import late_put, skip_polling
from autograder.suites.support.lock_walks import lose_races, sweep_cancellations, sweep_turnover
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.walks import run_walks
from autograder.testing import Cluster, First, Message, cases, enforces, points

FAR_DELAY = 10.0  # seconds for which a waiter misses its polls
RENEWAL_DELAYS = {
    "a renewal's put, if any, is late at the release": "put",
    "the reply to a renewal's put, if any, is late at the release": "put_ok",
}
SHORT_LEASE, LONG_LEASE = 0.5, 300.0  # seconds
MAX_REQUEST_RATE = 100  # requests per second from one waiting client
NAME, SIMILAR_NAMES = "a/1", ("b", "", "A/1", "a/1 ", "a-1", "a_1", "a1")  # names of leases


@points(5)
@enforces(2, 3)
async def test_acquire_and_release(cluster: Cluster) -> None:
    """A released lease is free immediately, and each holder's token is higher than the previous one."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3)
    one, two, three = holders.clients
    for client in (one, two, two, three, one):
        await holders.must_acquire(client, "a")
        await holders.must_use(client, "a")
        await holders.release(client, "a")
    for kind in cases(cluster, RENEWAL_DELAYS):
        await release_during_renewal(cluster, holders, kind)


async def release_during_renewal(cluster: Cluster, holders: Holders, kind: str) -> None:
    """Release a lease while its renewal, if there is one, waits for a message of the type `kind`."""
    one, two, _ = holders.clients
    await holders.must_acquire(one, kind)

    def is_renewal(message: Message) -> bool:
        return message.type == kind and one.member.id in (message.src, message.dest)

    late = First(1, is_renewal, delays=(0.5,))
    what = f"the next {kind} of {one.member.id} is delayed by 0.5 s"
    with cluster.network.rule(late, what=what), suppress(TimeoutError):
        await asyncio.wait_for(late.reached.wait(), 0.9 * SECONDS)
    await holders.release(one, kind, PROGRESS_LIMIT + 0.5)
    await asyncio.sleep(1)  # until the renewal has ended
    # Without a renewal, the holder may already regard its lease as expired.
    await holders.must_acquire(two, kind, PROGRESS_LIMIT if late.reached.is_set() else EXPIRY_LIMIT)
    await holders.release(two, kind)


@points(5)
@enforces(1, 3)
async def test_many_clients(cluster: Cluster) -> None:
    """When six clients release their leases in time, at most one holds the lease at a time."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=6)
    await holders.all_visit("a", 0.5)


@points(4)
@enforces(8)
async def test_names_are_independent(cluster: Cluster) -> None:
    """A held lease doesn't block leases with other names, and they don't affect its duration or release."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=3)
    one, two, three = holders.clients
    for name in NAMES:
        await holders.must_acquire(two, name)
    for name in NAMES:
        await holders.release(two, name)
    earlier = {key for key, _ in store.contents()}
    await holders.set_duration(LONG_LEASE)  # so that it outlasts the calls on the other names
    await holders.must_acquire(two, NAME)
    await holders.release(two, NAME)
    await holders.must_acquire(one, NAME)
    stored = {key for key, _ in store.contents()}
    waiting = await holders.must_wait(three, NAME, cluster.now + 1)
    await holders.set_duration(SECONDS)
    for name in (*SIMILAR_NAMES, *sorted(stored - earlier - {NAME})):
        client = one if name == "b" else two  # `one` shares a process with the waiting client
        await holders.must_acquire(client, name)
        await holders.release(client, name)
    await holders.set_duration(SHORT_LEASE)  # leases with other names may have other durations
    await holders.must_acquire(one, "short")
    await holders.release(one, "short")
    await holders.set_duration(SECONDS)
    await holders.still_waits(waiting, three, cluster.now + SHORT_LEASE)
    with late_put(cluster, one.member.id, 0.5):
        releasing = asyncio.create_task(holders.release(one, NAME))
        await asyncio.sleep(0.1)
        await holders.must_acquire(two, "b")
        await holders.release(two, "b")
        await releasing
    await holders.must_get(waiting, three)
    holders.set_latency(STORE_LATENCY)
    await holders.must_acquire(two, "c")
    await cluster.crash(two.member)
    waiting = await holders.must_wait(three, "c", cluster.now + SECONDS / 2)
    await holders.must_acquire(one, "d")
    end = cluster.now + SECONDS
    await holders.must_get(waiting, three, EXPIRY_LIMIT)
    await holders.must_wait(three, "d", end - 0.1)


@points(6)
@enforces(5)
async def test_release_by_another(cluster: Cluster) -> None:
    """`release` has no effect if the client never held the lease, canceled its `acquire` or has lost it."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=3)
    one, two, three = holders.clients
    await holders.release(two, "a")
    await holders.must_acquire(one, "a")
    await holders.release(two, "a")
    await two.give_up("acquire_in_vain", "a", req.CANCEL_ENDS, EXPIRY_LIMIT)
    await holders.release(two, "a")
    waiting = await holders.must_wait(three, "a", cluster.now + 1)
    await holders.release(one, "a")
    await holders.must_get(waiting, three)
    await holders.release(one, "a")
    waiting = await holders.must_wait(two, "a", cluster.now + 1)
    await holders.release(three, "a")
    await holders.must_get(waiting, two)


@points(2)
@enforces(1, 7)
async def test_acquire_given_up(cluster: Cluster) -> None:
    """Neither a canceled `acquire` nor a later call on its object frees a lease that a client holds."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3)
    if cluster.engine.virtual:
        await sweep_cancellations(cluster, lease_walks(holders))
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    await two.give_up("acquire_in_vain", "a", req.CANCEL_ENDS, EXPIRY_LIMIT)
    await holders.must_wait(three, "a", cluster.now + 0.5)


@points(2)
@enforces(2)
@needs_virtual_time
async def test_long_lease(cluster: Cluster) -> None:
    """A client that has waited for minutes acquires the lease within five seconds of its end."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=2, seconds=LONG_LEASE)
    one, two = holders.clients
    await holders.must_acquire(one, "a")
    store.policy = all_late(0.17)  # limits four minutes of waiting to about a thousand polls
    began = cluster.now
    waiting = await holders.must_wait(two, "a", began + 240)
    with req.KEEPS_POLLING.checking(at_fault=two.id):
        store.check_polling_interval(two.member.id, began, PROGRESS_LIMIT)
    store.policy = no_faults
    await holders.release(one, "a")
    await holders.must_get(waiting, two)


@points(4)
@enforces(7)
async def test_waiting_costs_little(cluster: Cluster) -> None:
    """A waiting client sends the store at most 100 requests per second, however short the lease is."""
    store = FakeStore(cluster)
    holders = await start(cluster, store, clients=3, seconds=1.5)
    one, two, _ = holders.clients
    if cluster.engine.virtual:
        new_walk = lease_walks(holders, max_rate=MAX_REQUEST_RATE)
        await run_walks(cluster, new_walk, walks=12, steps=6)
        await lose_races(cluster, new_walk)
        await holders.set_duration(SHORT_LEASE)
        await sweep_turnover(cluster, new_walk)
        await holders.set_duration(1.5)

    async def check_rate(seconds: float) -> None:
        with req.REQUEST_RATE.checking():
            await store.check_request_rate(MAX_REQUEST_RATE, seconds, two.member.id)

    await holders.must_acquire(one, "a")
    waiting = asyncio.create_task(holders.must_wait(two, "a", cluster.now + 1.25))
    await check_rate(1.25)
    await waiting
    await cluster.restart(two.member)  # so that only its next acquire sends requests
    await holders.release(one, "a")
    await holders.set_duration(LONG_LEASE)
    await holders.must_acquire(one, "b")
    expiry = cluster.now + LONG_LEASE
    acquiring = await holders.must_wait(two, "b", cluster.now + 1)
    for until, seconds in ((cluster.now + FAR_DELAY, 1.25), (expiry - 1.5, 3.0)):
        await skip_polling(cluster, until - cluster.now, two.member)
        await check_rate(seconds)
        if not cluster.engine.virtual:
            return
    await holders.release(one, "b")
    await holders.must_get(acquiring, two)
    await holders.release(two, "b")
    # The waiter loses a race with Maybe. Other tests check the outcome of its call.
    store.policy = lambda asked: ReplyMode(asked.client == two.member.id and not asked.applied)
    with late_put(cluster, two.member.id, PROGRESS_LIMIT + 1):
        losing = asyncio.create_task(cluster.sessions[1].invoke("acquire", "c"))
        await asyncio.sleep(0.01)
        await holders.must_acquire(one, "c")
    await asyncio.wait([losing], timeout=PROGRESS_LIMIT + 1)
    holders.set_latency(0)  # which also ends the Maybes
    await check_rate(1.25)
