"""Tests of one clerk that is the only writer. It needs no write-back and no timestamp query yet."""

from __future__ import annotations

import asyncio
from itertools import combinations

from autograder.suites.quorum.checks.monitor import only
from autograder.suites.quorum.harness.store import (
    FAST,
    RECOVERY_LIMIT,
    STALL,
    Sizes,
    sizes,
    start_clerks,
)
from autograder.testkit import Cluster, cases, enforces, points, rules, variants

PUT, GET = ("put", "x", "b"), ("get", "x")


@points(3)
@enforces(2, 3)
async def test_get_returns_the_last_put(cluster: Cluster) -> None:
    """A get returns the last value that was put, or "" if there is none."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    await clerk.must_get("x", "")
    for value in ("b", "a", "a", "b"):
        await clerk.put("x", value)
        await clerk.must_get("x", value)
    await clerk.must_get("y", "")
    await clerk.put("y", "c")
    await clerk.must_get("x", "b")
    await clerk.must_get("y", "c")
    store.check()


@points(5)
@enforces(3, 6)
@variants(size=sizes((3, 2, 2), (3, 1, 3), (3, 3, 1), (4, 2, 3), (5, 4, 2), (7, 4, 4)))
async def test_every_read_quorum_sees_a_put(cluster: Cluster, size: Sizes) -> None:
    """After a put has reached only W replicas, a get from any R replicas returns its value."""
    store = await start_clerks(cluster, size, clerks=2, processes=1)
    writer, reader = store.clerks
    writes, reads = ([*combinations(store.ids, count)] for count in (size.w, size.r))
    pairs = [(written, read) for written in writes for read in reads]
    pairs = cluster.random.sample(pairs, min(len(pairs), 9))
    for number in cluster.rounds(len(pairs)):
        (written, read), value = pairs[number], f"v{9 - number}"  # later values sort lower
        with store.only(written, "store"):
            await writer.put("x", value)
        with store.only(read, "query"), store.slow(written):
            shared = rules.names({*written} & {*read})
            await reader.must_get("x", value, f"{shared} had that value with the highest timestamp")
    store.check()


@points(4)
@enforces(3, 7)
@variants(size=sizes((3, 2, 2), (3, 1, 3), (4, 3, 3), (3, 3, 1)))
async def test_put_waits_for_w_replicas(cluster: Cluster, size: Sizes) -> None:
    """A put waits for W different replicas, however often fewer replicas acknowledge it."""
    store = await start_clerks(cluster, size)
    [clerk] = store.clerks
    few = store.ids[: size.w - 1]
    puts = {"first put": ("a", STALL), "later put": ("b", STALL), "an equal put": ("b", FAST)}
    for value, stall in cases(cluster, puts):
        with store.only(few, "store"):
            put = clerk.begin("put", "x", value)
            await put.must_wait(
                f"{only(few)} could receive its Store", f"W = {size.w} replicas", stall
            )
        await put.result(when="once all replicas are reachable")
    store.check()


@points(4)
@enforces(3, 7)
@variants(size=sizes((3, 2, 2), (3, 3, 1), (4, 3, 3), (3, 1, 3)))
async def test_get_waits_for_r_replicas(cluster: Cluster, size: Sizes) -> None:
    """A get waits for R different replicas, however often fewer replicas reply to it."""
    store = await start_clerks(cluster, size)
    [clerk] = store.clerks
    few = store.ids[: size.r - 1]
    await clerk.put("x", "a")
    for key in cases(cluster, {"a key that this clerk has put": "x", "a missing key": "y"}):
        with store.only(few, "query"):
            get = clerk.begin("get", key)
            await get.must_wait(f"{only(few)} could receive its Query", f"R = {size.r} replicas")
        await get.result(when="once all replicas are reachable")
    store.check()


@points(4)
@enforces(3)
async def test_late_replies_do_not_count(cluster: Cluster) -> None:
    """A late reply to an earlier operation or phase does not count toward a quorum."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    pairs = {
        "a put after a put": (("put", "x", "a"), PUT, "store"),
        "a get after a get": (GET, GET, "query"),
        "a put after a get": (GET, ("put", "x", "c"), "store"),
        "a get after a put": (("put", "x", "d"), GET, "query"),
    }
    for first, second, type in cases(cluster, pairs):
        cluster.injected("the replies of n3 are held back")
        with cluster.network.hold(lambda message: message.src == "n3") as late:
            await clerk.begin(*first).result(RECOVERY_LIMIT, "with replies from n1 and n2")
            with store.only(["n1"], type):
                operation = clerk.begin(*second)
                await asyncio.sleep(0.005)
                late.stop()
                late.release()
                await operation.must_wait(
                    f"only n1 could receive its {type.capitalize()}, and n3 had replied late to "
                    "earlier requests",
                    "a second replica",
                    seconds=0.1,
                )
        await operation.result(when="once all replicas are reachable")
    store.check()
