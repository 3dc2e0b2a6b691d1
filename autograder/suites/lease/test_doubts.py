"""Tests on a store that reports `Maybe` for both applied and rejected puts."""

from __future__ import annotations

import asyncio
from functools import partial
from typing import NamedTuple

from autograder.suites.lease import requirements as req
from autograder.suites.lease.harness.holders import SECONDS, STORE_LATENCY, Holders, start
from autograder.suites.lease.scenarios import LeaseSchedule
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.requirements import PROGRESS_LIMIT, REPLIES
from autograder.suites.lock.scenarios.polling import skip_polling
from autograder.suites.lock.scenarios.sweeps import sweep_pauses
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.stores.fake_store import (
    HandledRequest,
    ReplyMode,
    ThrottlingStore,
    always_maybe,
    late_maybe_for,
    unreliable,
)
from autograder.testkit import Cluster, cases, enforces, hardening, points, rules, within

MANY_HOLDS = 515  # of two versions each; Python 3.15 can compare up to 1,024 with `is`


class _Race(NamedTuple):
    seconds: float  # the lease's duration
    latency: float = 0.03
    maybe: bool = False
    late_reply: bool = False


_RACES = {
    "the reply to a read just before the expiry is late": _Race(
        SECONDS, STORE_LATENCY, late_reply=True
    ),
    "the lease lasts 0.7 s": _Race(0.7, 0.007),
}
_LONG_RACES = {
    "the lease lasts 200.5 s, and puts raise Maybe": _Race(200.5, maybe=True),
    "the lease lasts 2,000 s": _Race(2_000.0),
    "the lease lasts 400 s, and each reply takes 12 s": _Race(400.0, 12.0),
}


@points(5)
@enforces(1, 3, 4)
async def test_every_put_is_a_maybe(cluster: Cluster) -> None:
    """The lease has one holder at a time, over hundreds of holds, even if each call gets `Maybe`.

    That also holds for a client that is paused at any message.
    """
    holders = await start(cluster, ThrottlingStore(cluster, always_maybe), clients=4)
    await holders.all_visit("a", 0.5)
    cluster.allow(MANY_HOLDS * 2 * holders.timeout)
    for _ in cluster.rounds(MANY_HOLDS):
        await holders.must_acquire(holders.clients[0], "a")
        await holders.release(holders.clients[0], "a")
    await sweep_pauses(cluster, partial(LeaseSchedule, holders, maybe=True))


@points(5)
@enforces(1, 4)
async def test_unreliable_store(cluster: Cluster) -> None:
    """At most one client holds the lease, despite `Maybe` and delays."""
    holders = await start(cluster, ThrottlingStore(cluster, unreliable(cluster.random)), clients=4)
    holders.allow_for(latency=0.07)
    with cluster.network.rule(rules.delay(0.0, 0.02)):
        await holders.all_visit("a", 1.0)


@points(5)
@enforces(1, 2, 4)
async def test_many_want_a_lost_lease(cluster: Cluster) -> None:
    """Clients that race for an expired lease acquire it in turn and in time, with or without `Maybe`."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=5, processes=5)
    one, *others = holders.clients
    await holders.must_acquire(one, "a")
    await cluster.crash(one.member)
    store.policy = lambda asked: ReplyMode(maybe=True, late=0.2)
    holders.allow_for(latency=0.2)
    visits = []
    for client in others:
        visits.append(asyncio.create_task(holders.visit(client, "a", seconds=1.0)))
        await asyncio.sleep(0.1)
    limit = SECONDS + len(others) * (2 * holders.timeout + 1)  # an acquire, a hold and a release
    what = "all four clients have held the lease of the crashed holder"
    with req.ACQUIRES.checking():
        await within(limit, asyncio.gather(*visits), what)
    for race in cases(cluster, _RACES):
        await _race(holders, others[0], others[1:3], race)


@hardening(1)
@enforces(2, 4)
@needs_virtual_time
async def test_races_for_long_leases(cluster: Cluster) -> None:
    """Clients acquire an expired lease in time, even if it lasts 2,000 s or each reply takes 12 s."""
    holders = await start(cluster, ThrottlingStore(cluster), clients=3, processes=3)
    holder, *others = holders.clients
    for race in cases(cluster, _LONG_RACES):
        await _race(holders, holder, others, race)


async def _race(holders: Holders, holder: Client, clients: list[Client], case: _Race) -> None:
    """Pause a holder, and check that two clients acquire its lease in turn, and then the holder again.

    With `late_reply`, one client reads the lease just before it expires, and gets the reply only
    after the other client has had time to acquire it.
    """
    seconds, latency, maybe, late_reply = case
    cluster, name = holders.cluster, f"b{seconds:.0f}"
    cluster.allow(cluster.now + 10 * (seconds + REPLIES * latency))
    await holders.set_duration(seconds)
    holders.set_latency(latency)
    await holders.must_acquire(holder, name)
    await asyncio.sleep(seconds / 5)
    await holders.release(holder, name)
    await holders.must_acquire(holder, name)
    await cluster.pause(holder.member)
    expiry = cluster.now + seconds

    def policy(asked: HandledRequest) -> ReplyMode:
        is_late = asked.client == clients[0].member.id and expiry - 0.5 <= asked.now < expiry
        return ReplyMode(maybe, 1.5 if late_reply and is_late else latency)

    holders.store.policy = policy
    racers = {asyncio.create_task(holders.acquire(client, name)): client for client in clients}
    if seconds > SECONDS and latency < 1:
        await asyncio.sleep(PROGRESS_LIMIT)
        await skip_polling(cluster, expiry - 1 - cluster.now, *(each.member for each in clients))
    race = asyncio.wait(racers, return_when=asyncio.FIRST_COMPLETED)
    what = "one of two waiting clients acquires the lease of the paused holder"
    limit = expiry - cluster.now + PROGRESS_LIMIT + 1.5 * late_reply
    with req.ACQUIRES.checking():
        done, _ = await within(holders.extend(limit), race, what)
    winner = next(task for task in racers if task in done)
    winner.result()
    await asyncio.sleep(2.0 if late_reply else 3 * latency)  # the loser sees the new holder
    await holders.release(racers.pop(winner), name)
    [(waiting, loser)] = racers.items()
    await holders.must_get(waiting, loser)
    await holders.release(loser, name)
    await cluster.resume(holder.member)
    await holders.release(holder, name)
    await holders.must_acquire(holder, name)
    await holders.release(holder, name)


@points(3)
@enforces(1, 4, 5)
async def test_release_is_late(cluster: Cluster) -> None:
    """A `release` whose put raises `Maybe` doesn't free a lease that another client has since acquired."""
    store = ThrottlingStore(cluster)
    holders = await start(cluster, store, clients=3)
    one, two, three = holders.clients
    await holders.must_acquire(one, "a")
    waiting = await holders.must_wait(two, "a", cluster.now + 1)
    store.policy = late_maybe_for(one.member.id)
    holders.allow_for(latency=1.0)
    releasing = asyncio.create_task(holders.release(one, "a"))
    await holders.must_get(waiting, two)
    await releasing
    holders.set_latency(0)
    waiting = await holders.must_wait(three, "a", cluster.now + 2)
    await holders.release(two, "a")
    await holders.must_get(waiting, three)
