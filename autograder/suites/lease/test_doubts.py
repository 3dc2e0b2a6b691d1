"""Tests on a store that reports `Maybe` for both applied and rejected puts."""

from __future__ import annotations

import asyncio

from autograder.suites.lease.harness import EXPIRY_LIMIT, SECONDS, STORE_LATENCY, Holders, start
from autograder.suites.lease.walk import lease_walks
from autograder.suites.lock.critical_sections import Client
from autograder.suites.support.fake_store import (
    HandledRequest,
    ReplyMode,
    ThrottlingStore,
    always_maybe,
    late_maybe_for,
    no_faults,
    unreliable,
)
from autograder.suites.support.lock_walks import lose_races, sweep_cancellations, sweep_pauses
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.walks import run_walks
from autograder.testing import Cluster, enforces, points, rules, within

MANY_HOLDS = 130  # each hold adds at least two versions to the lease's key


@points(5)
@enforces(1, 4)
@needs_virtual_time
async def test_every_put_is_a_maybe(cluster: Cluster) -> None:
    """The lease has one holder at a time, over hundreds of holds, even if every put raises `Maybe`."""
    holders = await start(cluster, ThrottlingStore(cluster, always_maybe), clients=4)
    await holders.all_visit("a", 0.5)
    for _ in cluster.rounds(MANY_HOLDS):
        await holders.must_acquire(holders.clients[0], "a")
        await holders.release(holders.clients[0], "a")
    new_walk = lease_walks(holders, maybes=True)
    await lose_races(cluster, new_walk)
    await sweep_cancellations(cluster, new_walk)
    await sweep_pauses(cluster, new_walk)


@points(5)
@enforces(1, 4)
@needs_virtual_time
async def test_unreliable_store(cluster: Cluster) -> None:
    """At most one client holds the lease, despite `Maybe`, delays, expiries and canceled acquires."""
    holders = await start(cluster, ThrottlingStore(cluster, unreliable(cluster.random)), clients=4)
    with cluster.network.rule(rules.delay(0.0, 0.02)):
        await holders.all_visit("a", 1.0)
    await run_walks(cluster, lease_walks(holders, cancels=True, maybes=True), walks=28, steps=12)


@points(5)
@enforces(2, 4)
async def test_many_want_a_lost_lease(cluster: Cluster) -> None:
    """Clients that race for an expired lease acquire it in turn and in time, with or without `Maybe`."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=5, processes=5)
    one, *others = holders.clients
    await holders.must_acquire(one, "a")
    await cluster.crash(one.member)
    store.policy = lambda asked: ReplyMode(maybe=True, late=0.2)
    visits = []
    for client in others:
        visits.append(asyncio.create_task(holders.visit(client, "a", seconds=1.0)))
        await asyncio.sleep(0.1)
    what = "all four clients have held the lease of the crashed holder"
    await within(6 * SECONDS, asyncio.gather(*visits), what)
    holders.set_latency(STORE_LATENCY)  # the loser's put now raises PreconditionFailed
    await _race(holders, "b", others[0], others[1:3])
    await _race(holders, "c", others[3], others[1:3], late_reply=True)


async def _race(
    holders: Holders, name: str, holder: Client, clients: list[Client], late_reply: bool = False
) -> None:
    """Crash a holder, and check that two clients acquire its lease in turn.

    With `late_reply`, one client reads the lease just before it expires, and gets the reply only
    after the other client has had time to acquire it.
    """
    cluster = holders.cluster
    await holders.must_acquire(holder, name)
    await cluster.crash(holder.member)
    expiry = cluster.now + SECONDS

    def policy(asked: HandledRequest) -> ReplyMode:
        is_late = asked.client == clients[0].member.id and expiry - 0.5 <= asked.now < expiry
        return ReplyMode(late=1.5 if is_late else STORE_LATENCY)

    if late_reply:
        holders.store.policy = policy
    racers = {asyncio.create_task(holders.acquire(client, name)): client for client in clients}
    race = asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
    what = "one of two waiting clients acquires the lease of the crashed holder"
    done, _ = await within(holders.extend(EXPIRY_LIMIT) + 1.5 * late_reply, race, what)
    winner = next(task for task in racers if task in done)
    winner.result()
    if late_reply:
        await asyncio.sleep(2.0)
    await holders.release(racers.pop(winner), name)
    [(waiting, loser)] = racers.items()
    await holders.must_get(waiting, loser)


@points(3)
@enforces(4, 5)
async def test_release_is_late(cluster: Cluster) -> None:
    """A `release` whose put raises `Maybe` doesn't free a lease that another client has since acquired."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=3)
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    waiting = await holders.must_wait(two, "a", cluster.now + 1)
    store.policy = late_maybe_for(one.member.id)
    releasing = asyncio.create_task(holders.release(one, "a"))
    await holders.must_get(waiting, two)
    await releasing
    store.policy = no_faults
    waiting = await holders.must_wait(three, "a", cluster.now + 2)
    await holders.release(two, "a")
    await holders.must_get(waiting, three)
