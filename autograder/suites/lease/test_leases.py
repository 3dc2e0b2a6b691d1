"""Tests of leases that are released in time, which behave like locks with fencing tokens."""

from __future__ import annotations

import asyncio
from contextlib import suppress
from functools import partial

from autograder.base.wording import short
from autograder.suites.lease import requirements as req
from autograder.suites.lease.harness.holders import (
    EXPIRY_LIMIT,
    SECONDS,
    STORE_LATENCY,
    Holders,
    start,
)
from autograder.suites.lease.scenarios import LeaseSchedule
from autograder.suites.lock.harness.clients import SIMILAR_NAMES, Client
from autograder.suites.lock.requirements import BUSY_RATE, PROGRESS_LIMIT
from autograder.suites.lock.scenarios.polling import (
    check_rate_after_maybe,
    check_rate_after_races,
    skip_polling,
)
from autograder.suites.lock.scenarios.sweeps import sweep_canceled_races, sweep_cancellations
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.stores.fake_store import (
    FakeStore,
    ThrottlingStore,
    all_late,
    no_faults,
)
from autograder.testkit import (
    Cluster,
    First,
    Message,
    Requirement,
    cases,
    enforces,
    hardening,
    is_reply,
    points,
    within,
)

FAR_DELAY = 10.0  # seconds for which a waiter misses its polls
RENEWAL_DELAYS = {
    "a renewal's put, if any, is late at the release": "put",
    "the reply to a renewal's put, if any, is late at the release": "put_ok",
}
SHORT_LEASE, LONG_LEASE = 0.5, 300.0  # seconds
LOW_RATE = 100  # requests per second from one waiting client
NAME = "orders"


@points(7)
@enforces(2, 3)
async def test_acquire_and_release(cluster: Cluster) -> None:
    """A released lease is free immediately, and each holder's token is higher than the previous one.

    If your holder renews its lease, that also holds for a release during a renewal.
    """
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


@points(8)
@enforces(1, 3)
async def test_many_clients(cluster: Cluster) -> None:
    """When six clients release their leases in time, at most one holds the lease at a time."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=6)
    await holders.all_visit("a", 0.5)
    await _race_with_stale_read(holders)


async def _race_with_stale_read(holders: Holders) -> None:
    """Let one client take a free lease while the reply to another client's read is on its way."""
    slow, fast = holders.clients[:2]
    late = First(1, lambda message: is_reply(message) and message.dest == slow.member.id, (0.2,))
    holders.allow_for(latency=0.2)
    with holders.cluster.network.rule(late, what=f"a reply to {slow.id} is delayed by 0.2 s"):
        visit = asyncio.create_task(holders.visit(slow, "b", 0.5))
        await asyncio.sleep(0.05)
        await holders.must_finish("b", (visit, holders.visit(fast, "b", 0.5)))


@points(4)
@enforces(1, 2, 8)
async def test_names_are_independent(cluster: Cluster) -> None:
    """A held lease doesn't block leases with other names, and they don't affect its duration or release."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3)
    await _use_other_names(holders)
    await _expire_another_name(holders)


async def _use_other_names(holders: Holders) -> None:
    """Use leases with other names and other durations, while one lease is held and released."""
    cluster, (one, two, three) = holders.cluster, holders.clients
    await holders.set_duration(2 * SECONDS)  # so that it outlasts the calls on the other names
    await holders.must_acquire(one, NAME)
    waiting = await holders.must_wait(three, NAME, cluster.now + 1)
    await holders.set_duration(SECONDS)
    for client, name in ((two, "a"), (one, "b")):  # `one` shares a process with the waiting client
        await _acquire_other(holders, client, name, req.INDEPENDENT_NAMES)
        await holders.release(client, name)
    await holders.set_duration(SHORT_LEASE)  # leases with other names may have other durations
    await holders.must_acquire(one, "short")
    await holders.release(one, "short")
    await holders.set_duration(SECONDS)
    await holders.still_waits(waiting, three, cluster.now + SHORT_LEASE)
    late = First(1, lambda message: (message.src, message.type) == (one.member.id, "put"), (0.5,))
    with cluster.network.rule(late, what=f"a put of {one.member.id} is delayed by 0.5 s"):
        releasing = asyncio.create_task(holders.release(one, NAME))
        await asyncio.sleep(0.1)
        await holders.must_acquire(two, "b")
        await holders.release(two, "b")
        await releasing
    await holders.must_get(waiting, three)


async def _acquire_other(
    holders: Holders, client: Client, name: str, requirement: Requirement
) -> None:
    """Acquire a free lease while a lease with another name is held."""
    what = f"{client.id} acquires the lease {short(name)}, which should be free"
    with requirement.checking():
        await within(holders.timeout, holders.acquire(client, name), what)


async def _expire_another_name(holders: Holders) -> None:
    """Check that a lease lasts its full duration although its waiter has just seen another expire."""
    cluster, (one, two, three) = holders.cluster, holders.clients
    holders.set_latency(STORE_LATENCY)
    await holders.must_acquire(two, "c")
    await cluster.crash(two.member)
    waiting = await holders.must_wait(three, "c", cluster.now + SECONDS / 2)
    await holders.must_acquire(one, "d")
    end = cluster.now + SECONDS
    await holders.must_get(waiting, three, EXPIRY_LIMIT)
    await holders.must_wait(three, "d", end - 0.1)


@hardening(1)
@enforces(2, 8)
async def test_similar_names(cluster: Cluster) -> None:
    """Leases with different names don't block each other, however similar the names are."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=2, seconds=LONG_LEASE)
    one, two = holders.clients
    await holders.must_acquire(one, "a")
    await holders.release(one, "a")
    await holders.must_acquire(one, "a")
    keys = {key for key, _ in store.contents()}
    names = [*SIMILAR_NAMES, *sorted(keys - {"a", *SIMILAR_NAMES})]
    for name in names:
        await _acquire_other(holders, two, name, req.SIMILAR_NAMES)
    for name in names:
        await holders.release(two, name)


@hardening(6)
@enforces(1, 5)
async def test_release_by_another(cluster: Cluster) -> None:
    """`release` has no effect on a new object, after a canceled `acquire` or after a `release`."""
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


@hardening(2)
@enforces(1, 5)
async def test_acquire_given_up(cluster: Cluster) -> None:
    """Neither a canceled `acquire` nor a later call on its object frees a lease that a client holds.

    The cancellation can come at any message, even after `Maybe`. The call must then end, and may
    block the lease only until it expires.
    """
    holders = await start(cluster, ThrottlingStore(cluster), clients=3)
    await sweep_cancellations(cluster, partial(LeaseSchedule, holders))
    await sweep_canceled_races(cluster, partial(LeaseSchedule, holders, maybe=True))
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    await two.give_up("acquire_in_vain", "a", req.CANCEL_ENDS, EXPIRY_LIMIT)
    await holders.must_wait(three, "a", cluster.now + 0.5)


@hardening(2)
@enforces(2)
@needs_virtual_time
async def test_long_lease(cluster: Cluster) -> None:
    """A client that waits for minutes keeps polling, acquires the lease in time, and can release it."""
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
    waiting = await holders.must_wait(one, "a", cluster.now + 0.5)
    await cluster.pause(one.member)
    await holders.release(two, "a")
    cluster.allow(cluster.now + 4 * LONG_LEASE)
    await asyncio.sleep(3 * LONG_LEASE)
    await cluster.resume(one.member)
    await holders.must_get(waiting, one)
    await holders.release(one, "a")
    await holders.must_acquire(two, "a")


@points(4)
@enforces(7)
async def test_waiting_costs_little(cluster: Cluster) -> None:
    """A waiting client sleeps between polls, even after lost races and after `Maybe`."""
    holders = await start(cluster, FakeStore(cluster), clients=3)
    one, two, _ = holders.clients
    await holders.must_acquire(one, "a")
    waiting = asyncio.create_task(holders.acquire(two, "a"))
    with req.NO_BUSY_LOOP.checking(at_fault=two.id):
        await holders.store.check_request_rate(BUSY_RATE, 1.25, two.member.id)
    await _hand_over(holders, "a", waiting)
    if cluster.engine.virtual:
        await _check_rate_of_losers(holders, BUSY_RATE, req.NO_BUSY_LOOP)


async def _check_rate_of_losers(holders: Holders, most: int, requirement: Requirement) -> None:
    await check_rate_after_races(LeaseSchedule(holders), most, requirement)
    await check_rate_after_maybe(LeaseSchedule(holders, maybe=True), most, requirement)


@hardening(1)
@enforces(7)
async def test_few_requests(cluster: Cluster) -> None:
    """A waiting client sends the store at most 100 requests per second, however short the lease is.

    That also holds after a pause, around an expiry, after lost races and after `Maybe`.
    """
    holders = await start(cluster, FakeStore(cluster), clients=3, seconds=1.5)
    one, two, _ = holders.clients
    await holders.must_acquire(one, "a")
    waiting = asyncio.create_task(holders.acquire(two, "a"))
    await _check_rate(holders)
    await _hand_over(holders, "a", waiting)
    if cluster.engine.virtual:
        await _wait_behind_short_leases(holders)
        await _wait_with_pauses(holders)
        await holders.set_duration(SECONDS)
        await _check_rate_of_losers(holders, LOW_RATE, req.FEW_REQUESTS)


async def _wait_behind_short_leases(holders: Holders) -> None:
    """Keep a client waiting for several durations, by reacquiring the lease between its polls."""
    cluster, (one, two, _) = holders.cluster, holders.clients
    await holders.set_duration(SHORT_LEASE)
    await holders.must_acquire(one, "short")
    waiting = asyncio.create_task(holders.acquire(two, "short"))

    async def reacquire() -> None:
        for _ in range(6):
            await asyncio.sleep(0.2)
            await cluster.pause(two.member)
            await holders.release(one, "short")
            await holders.must_acquire(one, "short", SHORT_LEASE + PROGRESS_LIMIT)
            await cluster.resume(two.member)

    await asyncio.gather(reacquire(), _check_rate(holders))
    await _hand_over(holders, "short", waiting)


async def _wait_with_pauses(holders: Holders) -> None:
    """Pause a waiting client for some seconds, and then until just before the lease expires."""
    cluster, (one, two, _) = holders.cluster, holders.clients
    await holders.set_duration(LONG_LEASE)
    await holders.must_acquire(one, "long")
    expiry = cluster.now + LONG_LEASE
    cluster.allow(expiry + 2 * LONG_LEASE)
    waiting = await holders.must_wait(two, "long", cluster.now + 1)
    await skip_polling(cluster, FAR_DELAY, two.member)
    await _check_rate(holders)
    await skip_polling(cluster, expiry - 1.5 - cluster.now, two.member)
    await _check_rate(holders, 3.0)
    await _hand_over(holders, "long", waiting)


async def _check_rate(holders: Holders, seconds: float = 1.25) -> None:
    waiter = holders.clients[1]
    with req.FEW_REQUESTS.checking(at_fault=waiter.id):
        await holders.store.check_request_rate(LOW_RATE, seconds, waiter.member.id)


async def _hand_over(holders: Holders, name: str, waiting: asyncio.Task[int]) -> None:
    """End the second client's wait. The holder may already regard its lease as expired."""
    one, two, _ = holders.clients
    await holders.release(one, name)
    await holders.must_get(waiting, two, EXPIRY_LIMIT)
    await holders.release(two, name)
