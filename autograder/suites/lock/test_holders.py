"""Tests with long-held locks, crashed holders, and releases by clients that don't hold the lock."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Sequence
from random import Random
from typing import Any

from autograder.suites.lock import requirements as req
from autograder.suites.lock.critical_sections import PROGRESS_LIMIT, start
from autograder.suites.support.fake_store import FakeStore, ReplyMode, all_late, always_maybe
from autograder.testing import Cluster, First, Message, enforces, points, rules, within

LONG_HOLD = 30.0  # seconds
POLLING_TIME = 22.0  # seconds; long enough for many programs to poll a thousand times
HOUR = 3_000.0  # seconds; close to an hour
FAR_DELAY = 10.0  # seconds
REPLIES = 30  # round trips to a distant store that one acquire or release may take


@points(4)
@enforces(1, 2)
async def test_long_hold(cluster: Cluster) -> None:
    """A lock stays with its holder whichever client is paused, and is free for all once it is released."""
    store = FakeStore(cluster, all_late(0.03))
    sections = await start(cluster, store, clients=3, processes=3)
    one, two, three = sections.clients
    await sections.must_enter(one, "a")
    await cluster.pause(one.member)
    began = cluster.now
    entering = await sections.must_wait(two, "a", LONG_HOLD)
    with req.KEEPS_POLLING.checking(at_fault=two.id):
        store.check_polling_interval(two.member.id, began, PROGRESS_LIMIT)
    await cluster.resume(one.member)
    await cluster.pause(two.member)
    await sections.leave(one, "a")
    # Either may be next: a lock that serves clients in order waits for the paused one.
    visit = asyncio.create_task(sections.visit(three, "a", PROGRESS_LIMIT + 1))
    await asyncio.sleep(PROGRESS_LIMIT)
    await cluster.resume(two.member)
    await within(3 * PROGRESS_LIMIT, entering, sections.describe_waiters)
    await sections.leave(two, "a")
    await within(3 * PROGRESS_LIMIT, visit, sections.describe_waiters)
    await sections.must_enter(one, "a")
    sections.check()


@points(4)
@enforces(4)
async def test_killed_holder(cluster: Cluster) -> None:
    """No client acquires a lock whose holder has discarded it or crashed, because it may only be slow."""
    sections = await start(cluster, FakeStore(cluster), clients=2, processes=2)
    one, two = sections.clients
    await sections.must_enter(one, "a")
    await one.invoke("forget", "a")
    await asyncio.sleep(1)
    await cluster.crash(one.member)
    entering = await sections.must_wait(two, "a", POLLING_TIME)
    await cluster.pause(two.member)  # to avoid simulating an hour of polling
    await asyncio.sleep(HOUR)
    await cluster.resume(two.member)
    await sections.still_waits(two, "a", entering, 1.0)


@points(1)
@enforces(2, 5)
async def test_killed_after_the_release(cluster: Cluster) -> None:
    """A lock is free once `release` has returned, even if the client crashes a moment later."""
    sections = await start(cluster, FakeStore(cluster), clients=2)
    one, two = sections.clients
    await sections.must_enter(one, "a")
    await sections.leave(one, "a")
    await cluster.crash(one.member)
    await sections.must_enter(two, "a")
    sections.check()


@points(1)
@enforces(1, 5)
async def test_far_away_from_the_store(cluster: Cluster) -> None:
    """Even if messages take ten seconds, a lock has one holder at a time, and `release` frees it."""
    store = FakeStore(cluster)
    sections = await start(cluster, store, clients=2, processes=2)
    one, two = sections.clients
    far = rules.delay(FAR_DELAY, FAR_DELAY)
    sections.timeout = REPLIES * 2 * FAR_DELAY
    with cluster.network.rule(far, among={one.member.id}):
        await sections.must_enter(one, "a")
        visits = [asyncio.create_task(sections.visit(one, "b"))]
        await asyncio.sleep(1.5 * FAR_DELAY)  # until the store has reported the lock as free
        visits.append(asyncio.create_task(sections.visit(two, "b", 10 * FAR_DELAY)))
        await within(3 * sections.timeout, asyncio.gather(*visits), sections.describe_waiters)
    entering = await sections.must_wait(two, "a", 0.5)
    held = store.contents()
    with cluster.network.rule(far, among={store.id, one.member.id}):
        await sections.leave(one, "a")
    # If the release has taken effect, a delayed message may still keep the waiter from seeing that.
    sections.timeout = PROGRESS_LIMIT + FAR_DELAY * (store.contents() != held)
    await sections.must_get(two, "a", entering)
    sections.check()


@points(2)
@enforces(1, 5)
async def test_wait_given_up(cluster: Cluster) -> None:
    """Canceling an `acquire` never frees a lock that another `acquire` has obtained."""
    store = FakeStore(cluster)
    sections = await start(cluster, store, clients=3, processes=3)
    one, two, three = sections.clients

    def late_puts(message: Message, random: Random) -> Sequence[float]:
        return (late.get(message.src, 0.0),) if message.type == "put" else rules.PASS

    # A canceled acquire may leave its lock taken, so each case has its own lock.
    for name, milliseconds in zip("abcd", (50, 150, 50, 150), strict=True):
        # The acquire is canceled after its put was rejected, or before.
        late = {one.member.id: 0.002, two.member.id: milliseconds / 1000}
        what = f"the puts of {one.id} are delayed by 2 ms, and {two.id}'s by {milliseconds} ms"
        with cluster.network.rule(late_puts, what=what):
            first = asyncio.create_task(sections.enter(one, name))
            await two.invoke("wait_in_vain", name)
        await asyncio.sleep(0.1)
        await must_exclude(first, sections.enter(three, name), seconds=0.3)
    await cluster.restart(one.member, three.member)  # or their waiting clients would poll forever
    store.policy = always_maybe
    delayed_put = First(1, lambda message: message.type == "put", delays=(PROGRESS_LIMIT + 1,))
    with cluster.network.rule(
        delayed_put, what=f"the next put is delayed by {PROGRESS_LIMIT + 1:g} s"
    ):
        await two.invoke("wait_in_vain", "e")
        first = asyncio.create_task(sections.enter(two, "e"))
        await asyncio.sleep(0.5)
    with cluster.network.rule(rules.delay(1.0, 1.0), among={one.member.id}):
        await must_exclude(first, sections.enter(one, "e"), seconds=3 * PROGRESS_LIMIT)
    # The lock changes hands just before the acquire is canceled, and the waiting client does not see that.
    await sections.must_enter(one, "f")
    canceling = asyncio.create_task(two.invoke("wait_in_vain", "f"))
    await asyncio.sleep(0.097)
    with cluster.network.rule(rules.delay(0.5, 0.5), among={two.member.id}):
        await sections.leave(one, "f")
        first = asyncio.create_task(sections.enter(three, "f"))
        await canceling
    await must_exclude(first, sections.enter(one, "f"), seconds=0.3)
    # The acquire is canceled after its put was applied, and the client tries again at once.
    store.policy = lambda asked: ReplyMode(late=0.2 if asked.applied else 0.02)
    await two.invoke("wait_in_vain", "g")
    first = asyncio.create_task(sections.enter(two, "g"))
    await asyncio.sleep(0.1)
    await must_exclude(first, sections.enter(three, "g"), seconds=0.6)


async def must_exclude(
    first: asyncio.Task[None], second: Coroutine[Any, Any, None], seconds: float
) -> None:
    """Let two clients try to enter the same critical section for `seconds`; at most one may succeed."""
    tasks = {first, asyncio.create_task(second)}
    done, pending = await asyncio.wait(tasks, timeout=seconds)
    for task in pending:
        task.cancel()
    for task in done:
        task.result()


@points(4)
@enforces(5)
async def test_release_by_another(cluster: Cluster) -> None:
    """Releasing a lock that the client doesn't hold has no effect, even after a canceled `acquire`."""
    sections = await start(cluster, FakeStore(cluster), clients=3)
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
    await two.invoke("wait_in_vain", "a")
    await sections.must_release(two, "a")
    await sections.must_wait(one, "a", 0.5)


@points(4)
@enforces(5)
async def test_release_twice(cluster: Cluster) -> None:
    """A second `release` has no effect, whether the lock is free or another client holds it."""
    store = FakeStore(cluster)
    sections = await start(cluster, store, clients=3)
    one, two, three = sections.clients
    for policy in (store.policy, always_maybe):
        store.policy = policy
        await sections.must_enter(one, "a")
        await sections.leave(one, "a")
        await sections.must_enter(two, "a")
        await sections.must_release(one, "a")
        entering = await sections.must_wait(three, "a", 0.5)
        await sections.leave(two, "a")
        await sections.must_get(three, "a", entering)
        await sections.leave(three, "a")
        await sections.must_release(three, "a")  # the lock must stay free
