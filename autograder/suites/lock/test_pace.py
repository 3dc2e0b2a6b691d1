"""Tests of the rate of acquisitions, and of the load that waiting clients put on the store."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.harness.critical_sections import CriticalSections, start
from autograder.suites.lock.requirements import PROGRESS_LIMIT
from autograder.suites.lock.scenarios.polling import check_rate_after_maybe, check_rate_after_races
from autograder.suites.lock.scenarios.schedule import LockSchedule
from autograder.suites.support.stores.fake_store import FakeStore, ThrottlingStore, all_late
from autograder.testkit import Cluster, enforces, points

SECONDS = 2.0
MIN_RATE = 5  # acquisitions per second by ten clients together; each holds the lock for 10 ms
HOLD = 1.5  # seconds
STALL = 28.0  # seconds
MAX_REQUEST_RATE = 200  # requests per second from one waiting client
CLIENTS_PER_PROCESS = 24  # each may have a different polling interval


@points(4)
@enforces(6)
async def test_pace(cluster: Cluster) -> None:
    """Ten clients that each hold the lock for 10 ms together acquire it at least five times per second."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=10)
    times = await sections.all_visit("a", SECONDS)
    cluster.count_rounds()
    req.PACE.check(
        times >= SECONDS * MIN_RATE,
        f"ten clients acquired the lock {times} times in {SECONDS:g} s; "
        f"expected at least {SECONDS * MIN_RATE:g} ({sections.longest_wait()})",
    )
    print(f"{times / SECONDS:.0f} acquisitions per second; {sections.longest_wait()}")


@points(4)
@enforces(6)
async def test_waiting_costs_little(cluster: Cluster) -> None:
    """A client that waits for a lock sends the store at most 200 requests in any second.

    That also holds after a slow reply, after lost races and after `Maybe`.
    """
    store = FakeStore(cluster)
    sections = await start(cluster, store, clients=2 * CLIENTS_PER_PROCESS)
    one = sections.clients[0]
    other = await fastest_poller(sections, store, one, sections.clients[1::2])
    await sections.must_enter(one, "a")
    entering = asyncio.create_task(sections.enter(other, "a"))
    for latency, seconds in ((0, HOLD), (0, PROGRESS_LIMIT), (STALL, STALL), (0, HOLD)):
        store.policy = all_late(latency)
        with req.REQUEST_RATE.checking():
            await store.check_request_rate(MAX_REQUEST_RATE, seconds, other.member.id)
        await sections.still_waits(other, "a", entering, 0)
    await other.invoke("cancel", "a")
    if cluster.engine.virtual:
        await check_rate_after_races(LockSchedule(sections, store), MAX_REQUEST_RATE)
        await check_rate_after_maybe(LockSchedule(sections, store, maybe=True), MAX_REQUEST_RATE)


async def fastest_poller(
    sections: CriticalSections, store: FakeStore, holder: Client, clients: Sequence[Client]
) -> Client:
    """Return the client that sends the most requests while it waits 0.1 s for `holder`'s lock."""
    sent = {}
    for client in clients:
        await sections.must_enter(holder, "a")
        before = len(store.requests)
        entering = await sections.must_wait(client, "a", 0.1)
        sent[client] = len(store.requests) - before
        await sections.leave(holder, "a")
        await sections.must_get(client, "a", entering)
        await sections.leave(client, "a")
    return max(clients, key=sent.__getitem__)
