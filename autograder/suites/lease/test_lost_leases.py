"""Tests with holders that crash, or that are paused until another client holds their lease."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.lease import requirements as req
from autograder.suites.lease.harness.holders import (
    EXPIRY_LIMIT,
    SECONDS,
    STORE_LATENCY,
    Holders,
    start,
)
from autograder.suites.lease.scenarios import LeaseSchedule
from autograder.suites.lock.requirements import PROGRESS_LIMIT
from autograder.suites.lock.scenarios.sweeps import sweep_pauses
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.stores.fake_store import Policy, ReplyMode, ThrottlingStore, all_late
from autograder.testkit import Cluster, enforces, hardening, points

SLOW = 0.4  # seconds per reply from a slow store
SLOWER = 1.5
LATE = EXPIRY_LIMIT + 1  # a message delay in seconds that outlasts the lease

SHORT_LEASE = 5.0  # seconds
NEWCOMERS = 12  # clients that arrive one after another
WAITERS = 70


@points(8)
@enforces(1, 2)
async def test_killed_holder(cluster: Cluster) -> None:
    """A waiter acquires a crashed holder's lease when it expires and not before, even on a slow store."""
    cluster.same_pids = True
    holders = await start(
        cluster, ThrottlingStore(cluster), clients=4, processes=4, latency=STORE_LATENCY
    )
    one, two, *others = holders.clients
    await holders.must_acquire(one, "a")
    end = cluster.now + SECONDS
    await cluster.crash(one.member)
    waiting = await holders.must_wait(two, "a", end - 0.1)
    await holders.must_get(waiting, two, PROGRESS_LIMIT + 0.1)
    holder = two
    for client, latency in zip(others, (SLOW, SLOWER), strict=True):
        await cluster.crash(holder.member)
        holders.set_latency(latency)
        await holders.must_acquire(client, "a", EXPIRY_LIMIT)
        await holders.must_use(client, "a")
        holder = client


@points(2)
@enforces(2)
async def test_newcomers(cluster: Cluster) -> None:
    """A crashed holder's lease expires even if new clients keep arriving."""
    holders = await start(
        cluster, ThrottlingStore(cluster), clients=NEWCOMERS + 1, processes=2, seconds=SHORT_LEASE
    )
    one, *others = holders.clients
    await holders.must_acquire(one, "a")
    await cluster.crash(one.member)
    alive = [client for client in others if client.member is not one.member]
    limit = SHORT_LEASE + PROGRESS_LIMIT
    waiting: set[asyncio.Task[int]] = set()
    for client in alive:
        waiting.add(asyncio.create_task(holders.acquire(client, "a")))
        done, _ = await asyncio.wait(
            waiting, timeout=limit / len(alive), return_when=asyncio.FIRST_COMPLETED
        )
        if done:
            done.pop().result()  # raises if the lease was acquired too early
            break
    else:
        raise req.ACQUIRES.broken(
            f"{one.id} crashed {limit:g} s ago, and none of the {len(alive)} clients that have arrived "
            f"since has acquired its {SHORT_LEASE:g} s lease; expected one to hold it by now"
        )


@hardening(2)
@enforces(2)
async def test_killed_while_they_waited(cluster: Cluster) -> None:
    """Dozens of waiters block no other lease, and once they crash, they delay no later client."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2 * WAITERS)
    one, dead, two = holders.clients[:3]
    await holders.must_acquire(one, "a")
    waiting = []
    for client in holders.clients:
        if client.member is dead.member:
            waiting.append(asyncio.create_task(holders.acquire(client, "a")))
            await asyncio.sleep(0.002)
    await holders.must_acquire(dead, "b")  # the waiters must not block the rest of their process
    await cluster.crash(dead.member)
    await holders.release(one, "a")
    await holders.must_acquire(two, "a")
    await asyncio.gather(*waiting, return_exceptions=True)


@points(2)
@enforces(2)
async def test_hold_between_two_looks(cluster: Cluster) -> None:
    """A crashed holder's lease is timed from when a waiter sees it, not from an earlier lease's expiry."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3, latency=STORE_LATENCY)
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    waiting = await holders.must_wait(two, "a", cluster.now + 1)
    await cluster.pause(two.member)
    await holders.release(one, "a")
    await holders.must_acquire(three, "a")
    await cluster.crash(three.member)
    await cluster.resume(two.member)
    await holders.must_get(waiting, two, EXPIRY_LIMIT)


@points(3)
@enforces(3)
async def test_late_answer(cluster: Cluster) -> None:
    """A client whose reply arrives after its lease has expired never returns the new holder's token."""
    store = ThrottlingStore(cluster, delay_applied_puts(LATE))
    holders = await start(cluster, store, clients=2)
    one, two = holders.clients
    acquiring = asyncio.create_task(holders.acquire(one, "a"))
    await asyncio.sleep(0.5)
    holders.set_latency(STORE_LATENCY)
    token = await holders.must_acquire(two, "a", EXPIRY_LIMIT)
    await asyncio.wait([acquiring], timeout=LATE + 1 - cluster.now)
    if acquiring.done():  # it may return its old token, or wait for its next turn
        acquiring.result()
        await holders.use(one, "a")
    req.HIGHER_TOKEN.check(
        await holders.use(two, "a"),
        f"the resource rejected token {token} of {two.id}, the holder; expected it to be the highest",
    )
    await holders.release(two, "a")
    await holders.must_get(acquiring, one)


def delay_applied_puts(seconds: float) -> Policy:
    """Return a policy that delays replies to applied puts by `seconds`, and others by `STORE_LATENCY`."""
    return lambda asked: ReplyMode(late=seconds if asked.applied else STORE_LATENCY)


@points(4)
@enforces(1, 3, 5)
@needs_virtual_time
async def test_still_after_the_put(cluster: Cluster) -> None:
    """A client that stalls at any message neither blocks the next holder nor takes its lease or token."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3)
    await sweep_pauses(cluster, partial(LeaseSchedule, holders))


@points(7)
@enforces(2, 3)
async def test_late_holder(cluster: Cluster) -> None:
    """The resource rejects the token of a holder that was paused for longer than its lease."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one, two = holders.clients
    await holders.must_acquire(one, "a")
    await holders.must_use(one, "a")
    await cluster.pause(one.member)
    await holders.must_acquire(two, "a", EXPIRY_LIMIT)
    await holders.must_use(two, "a")
    await cluster.resume(one.member)
    accepted = await holders.use(one, "a")
    req.HIGHER_TOKEN.check(
        not accepted,
        f"the resource accepted the old token of {one.id}, which lost its lease to {two.id}; "
        "expected it to be lower than the new holder's token",
    )


@points(7)
@enforces(1, 5)
async def test_late_release(cluster: Cluster) -> None:
    """Releasing a lease that has passed to another client has no effect."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3, latency=STORE_LATENCY)
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    await cluster.pause(one.member)
    await holders.must_acquire(two, "a", EXPIRY_LIMIT)
    await cluster.resume(one.member)
    await holders.release(one, "a")
    waiting = await holders.must_wait(three, "a", cluster.now + 2)
    await holders.must_use(two, "a")
    await holders.release(two, "a")
    await holders.must_get(waiting, three)


@points(5)
@enforces(1, 3, 5)
async def test_lost_and_acquired_again(cluster: Cluster) -> None:
    """A client that has lost its lease must wait to acquire it again, and receives a new token.

    That also holds if the put of its late `release` raises `Maybe`.
    """
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one = holders.clients[0]
    await holders.must_acquire(one, "a")
    for policy in (all_late(STORE_LATENCY), lambda _: ReplyMode(maybe=True, late=STORE_LATENCY)):
        await _lose_lease(holders)
        holders.store.policy = policy
        await holders.release(one, "a")
        holders.set_latency(STORE_LATENCY)
        await _acquire_again(holders)


async def _lose_lease(holders: Holders) -> None:
    """Pause the first client until the second has taken over its lease."""
    one, two = holders.clients
    await holders.cluster.pause(one.member)
    await holders.must_acquire(two, "a", EXPIRY_LIMIT)
    await holders.cluster.resume(one.member)


async def _acquire_again(holders: Holders) -> None:
    """Check that the first client waits for the second one's release, and gets a valid token."""
    one, two = holders.clients
    waiting = await holders.must_wait(one, "a", holders.cluster.now + 2)
    await holders.release(two, "a")
    await holders.must_get(waiting, one)
    await holders.must_use(one, "a")


@points(6)
@enforces(1)
async def test_new_hold_of_the_same_client(cluster: Cluster) -> None:
    """A reacquired lease lasts its full duration, even if a waiter saw the same client's earlier hold."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one, two = holders.clients
    await holders.must_acquire(one, "a")
    waiting = await holders.must_wait(two, "a", cluster.now + 1)
    await cluster.pause(two.member)
    await asyncio.sleep(SECONDS - 3)
    await holders.release(one, "a")
    await holders.must_acquire(one, "a")
    end = cluster.now + SECONDS
    await cluster.resume(two.member)
    await holders.still_waits(waiting, two, end - 0.1)
    await cluster.crash(one.member)
    await holders.must_get(waiting, two, EXPIRY_LIMIT)


@hardening(1)
@enforces(1, 3)
async def test_acquired_again_without_release(cluster: Cluster) -> None:
    """A client that doesn't release its expired lease can acquire it again, and receives a new token."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=2, latency=STORE_LATENCY)
    one = holders.clients[0]
    await holders.must_acquire(one, "a")
    await _lose_lease(holders)
    await _acquire_again(holders)
    await asyncio.sleep(SECONDS + 1)
    # It may wait, because it may have renewed the lease. If it returns, it needs a new token.
    done, _ = await asyncio.wait([asyncio.create_task(holders.acquire(one, "a"))], timeout=1)
    for task in done:
        task.result()
