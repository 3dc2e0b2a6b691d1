"""Tests with slow and crashed holders, and hardening tests with stray releases and canceled calls."""

from __future__ import annotations

import asyncio
from functools import partial
from itertools import product

from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.critical_sections import start
from autograder.suites.lock.requirements import PROGRESS_LIMIT
from autograder.suites.lock.scenarios.polling import skip_polling
from autograder.suites.lock.scenarios.schedule import LockSchedule, Schedule
from autograder.suites.lock.scenarios.sweeps import (
    sweep,
    sweep_canceled_races,
    sweep_cancellations,
    sweep_pauses,
    sweep_timeouts,
)
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.stores.fake_store import (
    ThrottlingStore,
    all_late,
    always_maybe,
    no_faults,
)
from autograder.testkit import Cluster, enforces, hardening, points, rules, within

LONG_HOLD = 30.0  # seconds
LATENCY = 0.03  # seconds per reply during the long hold
# Enough for a slowly growing pause between polls to reach 5 s, and for a waiter that adds up its
# pauses of 20 ms to reach a timeout of a minute.
POLLS = 3_200
POLLING_TIME = 6.0  # seconds
HOUR = 3_000.0  # seconds; close to an hour
FAR_DELAY = 10.0  # seconds


@points(10)
@enforces(1, 2)
async def test_long_hold(cluster: Cluster) -> None:
    """A lock stays with its holder whichever client is paused, and is free for all once it is released.

    A hold lasts up to an hour, and a waiter must keep polling. A pause can come at any message.
    """
    store = ThrottlingStore(cluster, all_late(LATENCY))
    sections = await start(cluster, store, clients=3, processes=3)
    sections.allow_for(LATENCY)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await cluster.pause(one.member)
    cluster.allow(4 * HOUR)
    began = cluster.now
    entering = await sections.must_wait(two, "a", LONG_HOLD)
    with req.KEEPS_POLLING.checking(at_fault=two.id):
        while cluster.engine.virtual and len(store.requests) < POLLS and cluster.now < HOUR:
            store.check_polling_interval(two.member.id, began, PROGRESS_LIMIT, LATENCY)
            await sections.still_waits(two, "a", entering, PROGRESS_LIMIT)
        store.check_polling_interval(two.member.id, began, PROGRESS_LIMIT, LATENCY)
    await cluster.resume(one.member)
    await cluster.pause(two.member)
    await sections.leave(one, "a")
    # Either may be next: a lock that serves clients in order waits for the paused one.
    visit = asyncio.create_task(sections.visit(three, "a", PROGRESS_LIMIT + 1))
    await asyncio.sleep(PROGRESS_LIMIT)
    await cluster.resume(two.member)
    with req.ACQUIRES.checking():
        await within(3 * sections.timeout, entering, sections.describe_waiters)
        await sections.leave(two, "a")
        await within(3 * sections.timeout, visit, sections.describe_waiters)
    await sections.must_enter(one, "a")
    if cluster.engine.virtual:
        store.policy = no_faults
        sections.allow_for(latency=0)
        await sections.leave(one, "a")
        await sweep_pauses(cluster, partial(LockSchedule, sections, store))


@points(9)
@enforces(1, 4)
@needs_virtual_time
async def test_killed_holder(cluster: Cluster) -> None:
    """No client acquires a lock whose holder has crashed, because the holder may only be slow."""
    cluster.same_pids = True
    sections = await start(cluster, ThrottlingStore(cluster), clients=3, processes=2)
    one, two, neighbor = sections.clients
    await sections.must_enter(one, "a")
    await sections.must_wait(neighbor, "a", 1.0)
    await cluster.crash(one.member)
    entering = await sections.must_wait(two, "a", POLLING_TIME)
    for _ in cluster.rounds(30):  # more than a day, in parts that the clerk's timeout allows
        cluster.allow(cluster.now + 2 * HOUR)
        await skip_polling(cluster, HOUR, two.member)
        await sections.still_waits(two, "a", entering, 0.01)
    await cluster.restart(one.member)
    await sections.must_wait(one, "a", 0.5)
    await sections.still_waits(two, "a", entering, 1.0)


@points(1)
@enforces(2, 5)
async def test_killed_after_the_release(cluster: Cluster) -> None:
    """A lock is free once `release` has returned, even if the client crashes a moment later."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=2)
    one, two = sections.clients
    await sections.must_enter(one, "a")
    await sections.leave(one, "a")
    await cluster.crash(one.member)
    await sections.must_enter(two, "a")


@hardening(1)
@enforces(1, 2, 5)
@needs_virtual_time
async def test_far_away_from_the_store(cluster: Cluster) -> None:
    """However long its messages take, a lock has one holder at a time, and `release` frees it."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3, processes=2)
    one, two, _ = sections.clients
    far = rules.delay(FAR_DELAY, FAR_DELAY)
    sections.allow_for(2 * FAR_DELAY)
    with cluster.network.rule(far, among={one.member.id}):
        await sections.must_enter(one, "a")
    entering = await sections.must_wait(two, "a", 0.5)
    held = store.contents()
    with cluster.network.rule(far, among={store.id, one.member.id}):
        await sections.leave(one, "a")
    # If the release has taken effect, a delayed message may still keep the waiter from seeing that.
    sections.timeout = PROGRESS_LIMIT + FAR_DELAY * (store.contents() != held)
    await sections.must_get(two, "a", entering)
    await sections.leave(two, "a")
    await sweep_timeouts(cluster, partial(LockSchedule, sections, store))


@hardening(2)
@enforces(1, 5)
async def test_wait_given_up(cluster: Cluster) -> None:
    """Neither a canceled `acquire` nor a later call on its object frees a lock that a client holds.

    The cancellation can come at any message, even after `Maybe`. The call must then end, and a later
    holder's `release` must still free the lock.
    """
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3)
    await sweep_cancellations(cluster, partial(LockSchedule, sections, store))
    await sweep_canceled_races(cluster, partial(LockSchedule, sections, store, maybe=True))
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await two.give_up("wait_in_vain", "a", req.CANCEL_ENDS, 2 * PROGRESS_LIMIT)
    await sections.must_wait(three, "a", 0.2)


@hardening(4)
@enforces(1, 5)
async def test_release_by_another(cluster: Cluster) -> None:
    """Releasing a lock that the client doesn't hold has no effect, even after a canceled `acquire`."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=3)
    one, two, three = sections.clients
    for client in (two, three):
        await sections.must_release(client, "a")
    await sections.must_enter(one, "a")
    for client in (two, three):
        await sections.must_release(client, "a")
    entering = await sections.must_wait(two, "a", 0.5)
    await sections.leave(one, "a")
    await sections.must_get(two, "a", entering)
    await sections.leave(two, "a")
    await sections.must_enter(three, "a")
    await two.give_up("wait_in_vain", "a", req.CANCEL_ENDS, 2 * PROGRESS_LIMIT)
    await sections.must_release(two, "a")
    await sections.must_wait(one, "a", 0.5)


@hardening(4)
@enforces(1, 5)
async def test_release_twice(cluster: Cluster) -> None:
    """A repeated `release` frees no other client's lock, even after `Maybe` or a cancellation."""
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3)
    one, two, three = sections.clients
    for policy in (store.policy, always_maybe):
        store.policy = policy
        sections.allow_for(maybes=policy is always_maybe)
        await sections.must_enter(one, "a")
        await sections.leave(one, "a")
        await sections.must_enter(two, "a")
        for _ in cluster.rounds(4):
            await sections.must_release(one, "a")
        entering = await sections.must_wait(three, "a", 0.5)
        await sections.leave(two, "a")
        await sections.must_get(three, "a", entering)
        await sections.leave(three, "a")
        await sections.must_release(three, "a")  # the lock must stay free
    for maybe in (False, True):
        new = partial(LockSchedule, sections, store, maybe)
        await sweep(cluster, new, "release", _release_after_the_next_holder)


async def _release_after_the_next_holder(schedule: Schedule) -> None:
    """Cancel the release, and repeat it if a rival gets the lock. This checks only safety."""
    one, two, three = schedule.clients
    await one.invoke("ignore_errors", schedule.name)
    await schedule.cancel(one)
    await schedule.deliver(one)
    await schedule.call(two, "acquire")
    if two in schedule.holders:
        await schedule.call(one, "release")
        await schedule.call(three, "acquire")
    for client in (two, three):
        await schedule.cancel(client)
    schedule.close()


@hardening(2)
@enforces(1, 5)
@needs_virtual_time
async def test_release_given_up(cluster: Cluster) -> None:
    """After a canceled `release`, no call takes the lock from the next holder.

    If there is no next holder yet, the lock is free by the time that a repeated `release` returns.
    """
    store = ThrottlingStore(cluster)
    sections = await start(cluster, store, clients=3)
    # The scenarios that can show two holders come first, because a test ends at its first failure.
    scenarios = _acquire_after_the_next_holder, _cancel_after_the_next_holder, _release_at_once
    for scenario, maybe in product(scenarios, (False, True)):
        await sweep(cluster, partial(LockSchedule, sections, store, maybe), "release", scenario)


async def _acquire_after_the_next_holder(schedule: Schedule) -> None:
    one, two, _ = schedule.clients
    await schedule.cancel(one)
    await schedule.deliver(one)
    await schedule.call(two, "acquire")
    await schedule.call(one, "acquire" if two in schedule.holders else "release")
    if one in schedule.canceled:  # it is still cleaning up, and may keep the lock
        schedule.clients.remove(one)
    await schedule.finish()


async def _cancel_after_the_next_holder(schedule: Schedule) -> None:
    await schedule.call(schedule.clients[1], "acquire")
    await _acquire_after_the_next_holder(schedule)


async def _release_at_once(schedule: Schedule) -> None:
    one = schedule.clients[0]
    await schedule.cancel(one)
    await schedule.call(one, "release")
    schedule.clients.remove(one)  # it may still hold the lock, so it must not call acquire
    await schedule.finish()
