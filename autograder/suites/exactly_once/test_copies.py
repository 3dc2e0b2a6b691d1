"""Tests with duplicate requests that arrive immediately, later or much later."""

from __future__ import annotations

import asyncio

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.fakes import OPERATION_TIMEOUT
from autograder.suites.exactly_once.harness.store import start, start_server
from autograder.suites.exactly_once.scenarios.generated import walk_server
from autograder.suites.support.marks import needs_virtual_time
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.scenarios.races import race
from autograder.suites.support.stores.appends import unique
from autograder.testkit import GAPS, Cluster, cases, enforces, points, rules

HALF_AN_HOUR = 1_800.0  # seconds
_OUTAGE = 5 * HALF_AN_HOUR  # through which a clerk keeps retrying


@points(5)
@enforces(2, 5)
async def test_copies_at_once(cluster: Cluster) -> None:
    """A request and a simultaneous duplicate are applied once, with one result, whatever their number."""
    store = await start_server(cluster, 4, number=10_000)  # too large to compare with `is`
    with store.duplicate_requests(0):
        for n in range(4):
            await store.at_once(clerk.append("k", unique(clerk.id, n)) for clerk in store.clerks)
        await store.at_once(clerk.append(clerk.id, "a") for clerk in store.clerks)
    for clerk in store.clerks:
        await clerk.must_get(clerk.id, "a")
    for gap in cases(cluster, GAPS):
        client = key = f"race {gap}"
        await store.clerks[0].put(key, "a")
        copies = (store.send_append(client, 1, key, "b") for _ in range(2))
        results = await race(cluster, store.server, gap, *copies)
        requirement = req.ACCEPTS_NEW if {*results} == {None} else req.LINEARIZABLE
        requirement.check(
            {*results} - {None} == {"a"},
            f"an append to the value 'a' and its duplicate returned {results}; expected 'a' for both",
        )
        await store.clerks[0].must_get(key, "ab")


@points(6)
@enforces(2, 5)
@enforces(section="What must always hold")
async def test_copies_after_later_operations(cluster: Cluster) -> None:
    """In any sequence of requests, a duplicate or an old one has no effect, and a retry gets its result."""
    store = await start_server(cluster, 2)
    one, other = store.clerks
    with store.duplicate_requests(5):
        await one.put("k", "a")
        await one.must_append("k", "b", old="a")
        await one.must_append("k", "c", old="ab")
    await one.put("k", "d")
    await asyncio.sleep(4.9)
    await one.must_append("k", "e", old="d")
    await asyncio.sleep(1)
    await other.must_get("k", "de")
    await one.must_append("k", "f", old="de")
    await walk_server(store, walks=14)
    await store.send("third", 1, "put", "j", "a")
    await store.send("third", 2, "get", "j")
    await store.send_append("third", 3, "j", "b")
    cluster.injected("a duplicate of a get arrives between its clerk's next append and the retry")
    await store.send("third", 2, "get", "j")
    await store.must_repeat("third", 3, "j", "b", old="a")


@points(5)
@enforces(2, 5)
@enforces(section="What must always hold")
async def test_copies_after_other_clerks(cluster: Cluster) -> None:
    """A duplicate that arrives after other clerks' puts has no effect and gets the original result."""
    store = await start_server(cluster, 3)
    one, other, third = store.clerks
    with store.duplicate_requests(5):
        await one.put("k", "ours")
    await other.put("k", "other")
    await third.must_append("k", "!", old="other")
    await one.must_get("k", "other!")
    await asyncio.sleep(6)
    for clerk in store.clerks:
        await clerk.must_get("k", "other!")
    await other.put("k", "old")
    with cluster.network.cut({store.endpoint.id}, {one.id}):
        append = asyncio.ensure_future(one.must_append("k", "?", old="old"))
        await store.wait_for_value(other, "k", "old?")
        await other.put("k", "newer")
    await append
    for clerk in (third, one):
        await clerk.must_get("k", "newer")


@points(4)
@enforces(2, 5)
@enforces(section="What must always hold")
@needs_virtual_time
async def test_copies_half_an_hour_late(cluster: Cluster) -> None:
    """However late it is, a duplicate has no effect, and a clerk's last append gets its original result."""
    store = await start_server(cluster, 2)
    one, other = store.clerks
    with store.duplicate_requests(HALF_AN_HOUR):
        await one.put("k", "ours")
        await one.put("j", "ours")
        await one.put("j", "ours")
    await other.put("j", "other")
    await store.send_append("third", 1, "j", "!")
    for _ in range(30):
        await other.put("k", "other")
        await asyncio.sleep(HALF_AN_HOUR / 30)
    await asyncio.sleep(1)
    cluster.injected("duplicates of c1's puts have arrived half an hour late")
    await other.must_get("k", "other")
    cluster.injected("a duplicate of an append arrives half an hour late")
    await store.must_repeat("third", 1, "j", "!", old="other")
    cluster.allow(cluster.now + 2 * _OUTAGE)
    async with store.paused(store.server):  # which skips its periodic timers
        await asyncio.sleep(_OUTAGE)
    await other.put("k", "later")
    await store.must_repeat("third", 1, "j", "!", old="other")
    await other.must_get("j", "other!")


@points(2)
@enforces(2, 5)
async def test_copies_after_a_thousand_clerks(cluster: Cluster) -> None:
    """A duplicate has no effect, even if a thousand other clerks have sent requests since the original."""
    store = await start_server(cluster, 1_030)
    one, waiting, *others = store.clerks
    with store.duplicate_requests(5):
        await one.put("k", "ours")
    await waiting.put("j", "a")
    with cluster.network.cut({store.endpoint.id}, {waiting.id}):
        append = asyncio.ensure_future(waiting.must_append("j", "b", old="a"))
        await store.wait_for_value(others[0], "j", "ab")
        await store.at_once(clerk.put("k", "others") for clerk in others)
        await store.at_once(clerk.append("j", ".") for clerk in others)
    await append
    await asyncio.sleep(6)
    await one.must_get("k", "others")


@points(4)
@enforces(2, 5)
async def test_everything_twice(cluster: Cluster) -> None:
    """Each append is applied once, even if messages are duplicated, lost, delayed and reordered."""
    end_after_stall(cluster, cluster.network.unreliable().remove, OPERATION_TIMEOUT)
    cluster.network.rule(rules.duplicate(0.4, within=3))
    store = await start(cluster, 5)
    await store.append_concurrently(12, "k")
