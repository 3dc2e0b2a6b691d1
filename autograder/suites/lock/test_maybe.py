"""Tests on a store that reports `Maybe` for both applied and rejected puts."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.critical_sections import start
from autograder.suites.lock.requirements import PROGRESS_LIMIT
from autograder.suites.lock.scenarios.schedule import LockSchedule
from autograder.suites.lock.scenarios.sweeps import lose_races, sweep_pauses
from autograder.suites.support.scenarios.scripts import script
from autograder.suites.support.stores.fake_store import (
    ReplyMode,
    ThrottlingStore,
    always_maybe,
    late_maybe_for,
    no_faults,
    unreliable,
)
from autograder.testkit import Cluster, cases, enforces, points, rules

MANY_HOLDS = 540  # of two versions each; Python 3.15 can compare up to 1,024 with `is`
RACE_OUTCOMES = {"rejected puts raise PreconditionFailed": False, "puts raise Maybe": True}
LATENCY = 0.07  # seconds that a reply of the unreliable store can take, with the network's delays


@points(3)
@enforces(2, 3)
async def test_one_client_and_an_unreliable_store(cluster: Cluster) -> None:
    """A free lock is acquired in time, over hundreds of holds, even if a third of puts raise `Maybe`.

    Afterward, the client takes turns in time with another that was paused meanwhile.
    """
    store = ThrottlingStore(cluster, unreliable(cluster.random))
    sections = await start(cluster, store, clients=2)
    client, other = sections.clients
    sections.allow_for(LATENCY, maybes=True)
    sections.timeout *= 3  # the other client may acquire and release the lock first
    cluster.allow(MANY_HOLDS * 2 * sections.timeout)
    await sections.must_enter(client, "a")
    visit = asyncio.create_task(sections.visit(other, "a"))
    await asyncio.sleep(0.5)
    await cluster.pause(other.member)
    with cluster.network.rule(rules.delay(0.0, 0.02)):
        for _ in cluster.rounds(MANY_HOLDS if cluster.engine.virtual else MANY_HOLDS // 10):
            await sections.leave(client, "a")
            entering = asyncio.create_task(sections.enter(client, "a"))
            await asyncio.wait([entering], timeout=PROGRESS_LIMIT)
            if not entering.done():  # a lock that serves clients in order waits for the paused one
                await cluster.resume(other.member)
            await sections.must_get(client, "a", entering)
    store.policy, sections.timeout = no_faults, PROGRESS_LIMIT
    await cluster.resume(other.member)
    await asyncio.sleep(0.1)
    await sections.leave(client, "a")
    await sections.must_finish("a", [visit])
    await sections.must_enter(client, "a")
    for holder, waiter in ((client, other), (other, client)):
        entering = await sections.must_wait(waiter, "a", 0.5)
        await sections.leave(holder, "a")
        await sections.must_get(waiter, "a", entering)


@points(8)
@enforces(1, 3)
async def test_many_clients_and_an_unreliable_store(cluster: Cluster) -> None:
    """At most one of ten clients holds the lock at a time, even if a third of all puts raise `Maybe`."""
    sections = await start(
        cluster, ThrottlingStore(cluster, unreliable(cluster.random)), clients=10
    )
    cluster.network.rule(rules.delay(0.0, 0.02))
    sections.allow_for(LATENCY, maybes=True)
    await sections.all_visit("a", seconds=2.0)


@points(5)
@enforces(1, 3)
async def test_every_put_is_a_maybe(cluster: Cluster) -> None:
    """At most one of five clients holds the lock at a time, even if every call gets `Maybe`."""
    sections = await start(cluster, ThrottlingStore(cluster, always_maybe), clients=5)
    sections.allow_for(maybes=True)
    await sections.all_visit("a", seconds=0.5)


@points(6)
@enforces(2, 3)
@enforces(section="What must always hold")
async def test_acquire_was_done(cluster: Cluster) -> None:
    """A client whose put was applied but raised `Maybe` holds the lock and can release it."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=2)
    one, two = sections.clients
    store.policy = late_maybe_for(one.member.id)
    sections.allow_for(latency=1.0, maybes=True)
    first = asyncio.create_task(sections.visit(one, "a", seconds=1.0))
    await asyncio.sleep(0.5)
    # The second client may go first, if the lock needs more than one put to be acquired.
    await sections.must_finish("a", [first, sections.visit(two, "a", seconds=1.0)])


@points(6)
@enforces(1, 2, 3)
async def test_acquire_was_refused(cluster: Cluster) -> None:
    """When clients race for the lock and their puts raise `Maybe`, one wins and the others try again.

    That also holds for a client that is paused at any message, or loses 25 races in a row, with or
    without `Maybe`.
    """
    store = ThrottlingStore(cluster, lambda asked: ReplyMode(maybe=True, late=0.1))
    sections = await start(cluster, store, clients=4)
    sections.allow_for(latency=0.1, maybes=True)
    await sections.must_finish("a", [sections.visit(c, "a", seconds=1.0) for c in sections.clients])
    await sweep_pauses(cluster, partial(LockSchedule, sections, store, maybe=True))
    for maybe in cases(cluster, RACE_OUTCOMES if cluster.engine.virtual else {}):
        with script(cluster):
            schedule = LockSchedule(sections, store, maybe)
            await lose_races(schedule)
            await schedule.finish()


@points(6)
@enforces(2, 3, 5)
async def test_release_was_done(cluster: Cluster) -> None:
    """After a release whose put was applied but raised `Maybe`, any client can acquire the lock again."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=2)
    one, two = sections.clients
    sections.allow_for(maybes=True)
    for client in (one, one, two, one):
        await sections.must_enter(client, "a")
        store.policy = always_maybe
        await sections.leave(client, "a")
        store.policy = no_faults
    req.RELEASE_FREES.check(
        any(request.applied for request in store.requests),
        "four calls each of acquire and release returned, but the store applied no put; "
        "expected it to record who holds the lock",
    )


@points(6)
@enforces(1, 3, 5)
@enforces(section="What must always hold")
async def test_release_is_late(cluster: Cluster) -> None:
    """A `release` whose put raises `Maybe` doesn't free a lock that another client has since acquired."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3, processes=3)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    entering = await sections.must_wait(two, "a", 0.5)
    store.policy = late_maybe_for(one.member.id)
    sections.allow_for(latency=1.0, maybes=True)
    leaving = asyncio.create_task(sections.leave(one, "a"))
    await sections.must_get(two, "a", entering)
    await leaving
    store.policy, sections.timeout = no_faults, PROGRESS_LIMIT
    entering = await sections.must_wait(three, "a", 1.0)
    await sections.leave(two, "a")
    await sections.must_get(three, "a", entering)
