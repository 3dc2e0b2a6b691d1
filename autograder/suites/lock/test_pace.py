"""Tests of the rate of acquisitions, and of the load that waiting clients put on the store."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence

from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.clients import Client
from autograder.suites.lock.harness.critical_sections import CriticalSections, start
from autograder.suites.lock.requirements import BUSY_RATE, PROGRESS_LIMIT
from autograder.suites.lock.scenarios.polling import check_rate_after_maybe, check_rate_after_races
from autograder.suites.lock.scenarios.schedule import LockSchedule
from autograder.suites.support.stores.fake_store import FakeStore, ThrottlingStore, all_late
from autograder.testkit import Cluster, Requirement, enforces, hardening, points

SECONDS, LONG_SECONDS = 2.0, 20.0
MIN_TURNS = 5  # acquisitions in `LONG_SECONDS` by ten clients together; each holds it for 10 ms
QUICK_RATE = 5  # such acquisitions per second
HOLD = 1.5  # seconds
STALL = 28.0  # seconds
LOW_RATE = 200  # requests per second from one waiting client
CLIENTS_PER_PROCESS = 24  # each may have a different polling interval


@points(4)
@enforces(6)
async def test_pace(cluster: Cluster) -> None:
    """Ten clients that each hold the lock for 10 ms together acquire it at least five times in 20 s."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=10)
    seconds = SECONDS
    times = await sections.all_visit("a", seconds)
    if times < MIN_TURNS:  # the long run would be costly with a fast lock
        seconds = LONG_SECONDS
        times = await sections.all_visit("a", seconds)
    check_turns(sections, times, seconds, MIN_TURNS, req.PACE)
    print(f"{times / seconds:.3g} acquisitions per second; {sections.longest_wait()}")


def check_turns(
    sections: CriticalSections, times: int, seconds: float, least: float, requirement: Requirement
) -> None:
    """Check that the clients have acquired the lock at least `least` times."""
    sections.cluster.count_rounds()
    requirement.check(
        times >= least,
        f"ten clients acquired the lock {times} times in {seconds:g} s; "
        f"expected at least {least:g} ({sections.longest_wait()})",
    )


@points(4)
@enforces(6)
async def test_waiting_costs_little(cluster: Cluster) -> None:
    """A client that waits for a lock sleeps between polls, even after lost races and after `Maybe`."""
    store = FakeStore(cluster)
    sections = await start(cluster, store, clients=3)
    one, two, _ = sections.clients
    await sections.must_enter(one, "a")
    entering = asyncio.create_task(sections.enter(two, "a"))
    with req.NO_BUSY_LOOP.checking():
        await store.check_request_rate(BUSY_RATE, HOLD, two.member.id)
    await sections.still_waits(two, "a", entering, 0)
    await sections.leave(one, "a")
    await sections.must_get(two, "a", entering)
    await sections.leave(two, "a")
    await check_rate_of_losers(sections, store, BUSY_RATE, req.NO_BUSY_LOOP)


async def check_rate_of_losers(
    sections: CriticalSections, store: FakeStore, most: int, requirement: Requirement
) -> None:
    """Check the request rate of a client whose puts were rejected, with and without `Maybe`."""
    if sections.cluster.engine.virtual:
        await check_rate_after_races(LockSchedule(sections, store), most, requirement)
        await check_rate_after_maybe(LockSchedule(sections, store, maybe=True), most, requirement)


@hardening(1)
@enforces(6)
async def test_quick_turns(cluster: Cluster) -> None:
    """Ten clients that each hold the lock for 10 ms together acquire it at least five times per second."""
    sections = await start(cluster, ThrottlingStore(cluster), clients=10)
    times = await sections.all_visit("a", SECONDS)
    check_turns(sections, times, SECONDS, SECONDS * QUICK_RATE, req.QUICK_TURNS)


@hardening(1)
@enforces(6)
async def test_few_requests(cluster: Cluster) -> None:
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
        with req.FEW_REQUESTS.checking():
            await store.check_request_rate(LOW_RATE, seconds, other.member.id)
        await sections.still_waits(other, "a", entering, 0)
    await other.invoke("cancel", "a")
    await check_rate_of_losers(sections, store, LOW_RATE, req.FEW_REQUESTS)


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
