"""Tests of values, versions and racing puts, without faults."""

from __future__ import annotations

import asyncio

from autograder.suites.kv.harness.store import start, start_server
from autograder.suites.kv.scenarios.generated import walk_server
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.scenarios import races
from autograder.testkit import GAPS, Cluster, cases, enforces, points

_POLLS = 35  # gets after which a clerk might cache a key


@points(5)
@enforces(1, 2)
async def test_put_and_get(cluster: Cluster) -> None:
    """A put with the current version sets the value and increments the version, and a get returns both."""
    store = await start_server(cluster)
    [clerk] = store.clerks
    for version, value in enumerate(("a", "b", "b", "")):
        await clerk.must_put("x", value, version)
        await clerk.must_get("x", value, version + 1)


@points(5)
@enforces(2)
async def test_refused_put_changes_nothing(cluster: Cluster) -> None:
    """A put with any version other than the current one is rejected and changes nothing."""
    store = await start_server(cluster)
    [clerk] = store.clerks
    await clerk.must_put("x", "a", 0)
    for current, stored in ((1, "b"), (2, "")):
        await clerk.must_put("x", stored, current)
        for version in (0, current, current + 2, 1_000):
            for value in ("c", stored, "a"):
                await clerk.must_put("x", value, version, Result.REJECTED)
            await clerk.must_get("x", stored, current + 1)


@points(4)
@enforces(1, 2)
async def test_missing_key(cluster: Cluster) -> None:
    """A get or put of a missing key raises `KeyDoesNotExist`, but a put with version 0 creates it."""
    store = await start_server(cluster)
    [clerk] = store.clerks
    for version in (1, 2):
        await clerk.must_put("x", "a", version, Result.MISSING)
        await clerk.must_miss("x")
    await clerk.must_put("x", "a", 0)
    await clerk.must_get("x", "a", 1)


@points(3)
@enforces(1)
@enforces(section="What must always hold")
async def test_puts_of_others_are_seen(cluster: Cluster) -> None:
    """A get returns the latest value that any client put, however often its clerk has read the key."""
    store = await start(cluster, clerks=4)
    for version in range(8):
        writer = store.clerks[version % 4]
        await writer.must_put("x", f"by {writer.id}", version)
        for clerk in store.clerks:
            await clerk.must_get("x", f"by {writer.id}", version + 1)
    reader, writer = store.clerks[:2]
    for version in range(2):  # the key is missing at first
        for _ in range(_POLLS):
            await reader.get("y")
        await writer.must_put("y", str(version), version)
        await reader.must_get("y", str(version), version + 1)


@points(7)
@enforces(2)
@enforces(section="What must always hold")
async def test_clients_race_on_one_key(cluster: Cluster) -> None:
    """In any sequence or race of requests, one put is applied for each version, and a get returns it."""
    store = await start_server(cluster, clerks=10)
    one, two, reader = store.clerks[:3]
    for gap in cases(cluster, GAPS):
        key = f"race {gap}"
        for version in range(2):
            puts = (clerk.put(key, f"{clerk.id} {version}", version) for clerk in (one, two))
            await races.race(cluster, store.server, gap, *puts)
        await races.race(cluster, store.server, gap, one.put(key, "last", 2), reader.get(key))
        around_a_stale_put = one.put(key, "a", 3), reader.put(key, "b", 0), two.put(key, "c", 3)
        await races.race(cluster, store.server, gap, *around_a_stale_put)
        await reader.get(key)
        store.check()
    for _ in cluster.rounds(1):
        await asyncio.gather(*(race(cluster, clerk, "x", 0.1) for clerk in store.clerks))
        await reader.get("x")
        store.check()
    await walk_server(store, 12)


async def race(cluster: Cluster, clerk: Clerk, key: str, seconds: float) -> int:
    """Get and put a key for `seconds`, sometimes with an old version, and count the successful puts."""
    done, end = 0, cluster.now + seconds
    while cluster.now < end:
        entry = await clerk.get(key)
        version = entry.version if entry else 0
        value = f"{clerk.id} at {cluster.now:.6f} s"
        result = await clerk.must_put(key, value, version, Result.APPLIED, Result.REJECTED)
        done += result is Result.APPLIED
        if version and cluster.random.random() < 1 / 3:
            await clerk.must_put(key, value, version - 1, Result.REJECTED)
        await asyncio.sleep(cluster.random.uniform(0, 0.03))
    return done
