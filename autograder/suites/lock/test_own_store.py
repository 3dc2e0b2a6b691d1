"""Tests of the lock on the student's own store.

A single run cannot distinguish a faulty lock from a faulty store. A test that fails on the
student's store therefore runs again with the same seed on the fake store, and only the second run
counts. A bug in `kv/` never costs the lock any points, and an optional test reports it.
"""

from __future__ import annotations

import asyncio
from random import Random

from autograder.suites.lock.harness.contenders import FINISH_LIMIT
from autograder.suites.lock.harness.critical_sections import CriticalSections, start, start_on_store
from autograder.suites.support.own_layers.repeats import use_labs
from autograder.suites.support.stores.fake_store import Policy, ReplyMode, ThrottlingStore
from autograder.testkit import Cluster, enforces, fallback, optional, points, rules

SERVER = "kv/server.py:KVServer"
CLERK = "kv/clerk.py:Clerk"
CLIENTS = 5
RACES = 3  # for an unused lock, in which several clients put at once
LOSSY_PERIOD = 30.0  # seconds; the faults then end, so that no client times out by bad luck
NOTE = "your kv/ solution is missing or failed, so this test ran on the suite's store"


async def on_fake_store(cluster: Cluster) -> None:
    """Run the scenario of `test_own_store` on the fake store."""
    sections = await start(cluster, ThrottlingStore(cluster), CLIENTS)
    await compete(sections, seconds=0.5)
    print(NOTE)


async def on_lossy_fake_store(cluster: Cluster) -> None:
    """Run the scenario of `test_own_store_and_an_unreliable_network` on the fake store."""
    sections = await start(cluster, ThrottlingStore(cluster, with_losses(cluster.random)), CLIENTS)
    cluster.network.rule(rules.delay(0.0, rules.SHORT_DELAY))
    sections.allow_for(0.1 + 2 * rules.SHORT_DELAY, maybes=True)
    await compete(sections, seconds=3.0)
    print(NOTE)


@points(3)
@enforces(1)
@fallback(on_fake_store)
async def test_own_store(cluster: Cluster) -> None:
    """At most one client holds the lock at a time, on your own store or, if that fails, on the suite's."""
    await compete(await start_on_own_store(cluster), seconds=0.5)


@points(4)
@enforces(1, 3)
@fallback(on_lossy_fake_store)
async def test_own_store_and_an_unreliable_network(cluster: Cluster) -> None:
    """On an unreliable network, the lock has one holder at a time, on your store or else on the suite's."""
    sections = await start_on_own_store(cluster)
    sections.timeout = LOSSY_PERIOD + FINISH_LIMIT
    asyncio.get_running_loop().call_later(LOSSY_PERIOD, cluster.network.unreliable().remove)
    await compete(sections, seconds=3.0)


@optional
@enforces(1)
async def test_own_store_without_fallback(cluster: Cluster) -> None:
    """At most one client holds the lock at a time, on your own store."""
    await test_own_store(cluster)


@optional
@enforces(1, 3)
async def test_own_store_and_an_unreliable_network_without_fallback(cluster: Cluster) -> None:
    """On an unreliable network, the lock has one holder at a time, on your own store."""
    await test_own_store_and_an_unreliable_network(cluster)


async def start_on_own_store(cluster: Cluster) -> CriticalSections:
    """Start the student's `kv` server, and clients that use the student's clerk and locks."""
    use_labs(cluster, "kv", monitored=False)
    server = await cluster.start(SERVER)
    return await start_on_store(cluster, server.id, CLERK, CLIENTS)


async def compete(sections: CriticalSections, seconds: float) -> None:
    """Let all clients compete for one lock (see `Contenders.all_visit`)."""
    # Two clients take turns first, because a livelock of one client is cheaper to simulate.
    for client in sections.clients[:2]:
        await sections.must_finish("b", [sections.visit(client, "b")])
    for number in sections.cluster.rounds(RACES):
        name = f"race {number}"
        await sections.must_finish(
            name, [sections.visit(c, name) for c in sections.clients[:3]], FINISH_LIMIT
        )
    await sections.all_visit("a", seconds)


def with_losses(random: Random) -> Policy:
    """Return a reply policy that imitates message loss.

    A fifth of the calls behave as if retried: they take 0.1 s, and puts get `Maybe`.
    """
    return lambda asked: ReplyMode(maybe=True, late=0.1) if random.random() < 1 / 5 else ReplyMode()
