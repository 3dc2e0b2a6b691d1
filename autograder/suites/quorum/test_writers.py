"""Tests of the timestamps of several writers, and of puts that overlap or never finish."""

from __future__ import annotations

import asyncio
from collections.abc import Callable
from itertools import combinations

from autograder.suites.quorum.checks.monitor import TIMESTAMPS
from autograder.suites.quorum.harness.fakes import Entry
from autograder.suites.quorum.harness.store import (
    CANCEL_AFTER,
    FAST,
    STALL,
    Clerk,
    Sizes,
    Store,
    sizes,
    start_clerks,
)
from autograder.suites.quorum.scenarios.conditions import (
    DAY,
    OWN,
    Spread,
    add_shared_clerk,
    run_cases,
)
from autograder.testkit import Cluster, cases, enforces, hardening, points, rules, variants

SIZES = sizes((3, 2, 2), (4, 3, 2), (4, 2, 3))
SPREADS: dict[str, Callable[[Sizes], Spread]] = {
    "one replica of the read quorum has the newer entry": lambda size: Spread(size.w, size.w - 1),
    "all replicas have the newer entry": lambda size: Spread(size.n, 0),
}
PUTS: dict[str, Callable[[Entry], tuple[str, ...]]] = {
    "a put of a new value": lambda newer: ("put", "mine"),
    "a put of the current value": lambda newer: ("put", newer.value),
    "a put of the clerk's last value": lambda newer: ("put", OWN),
}


async def get_from_each_quorum(store: Store, reader: Clerk, key: str) -> None:
    """Get a key from each read quorum, which reveals replicas that disagree."""
    for quorum in combinations(store.ids, store.size.r):
        with store.only(quorum, "query"):
            await reader.get(key)


@points(6)
@enforces(3, 5)
@variants(size=SIZES)
async def test_later_put_wins(cluster: Cluster, size: Sizes) -> None:
    """A put replaces every put that has returned, whichever clerk made it and whatever the clocks say.

    This holds whichever operations and faults came before.
    """
    cluster.clock_skew = 1_000.0
    store = await start_clerks(cluster, size, clerks=2)
    one, two = store.clerks
    cluster.jump_wall_clock(one.member, DAY)
    for number, writer in enumerate((one, one, two, one, two, two, two, one)):
        ids = store.ids[:: 1 if number % 2 else -1]  # so that consecutive puts share one replica
        read, written = ids[: size.r], ids[: size.w]
        with store.only(read, "query"), store.only(written, "store"), store.slow(read[-1:]):
            for value in (f"a{number}", f"b{number}"):  # the other replicas fall two puts behind
                await writer.put("x", value)
                await (two if writer is one else one).get("x")
        store.check(TIMESTAMPS)
    await run_cases(store, [two], SIZES, SPREADS, PUTS, TIMESTAMPS)


@points(6)
@enforces(5)
@variants(processes={"clerks in different processes": 2, "clerks in one process": 1})
async def test_concurrent_puts(cluster: Cluster, processes: int) -> None:
    """Two puts that begin together get different timestamps, so all later gets agree on the winner."""
    store = await start_clerks(cluster, clerks=2, processes=processes)
    await put_concurrently(store, store.clerks)


async def put_concurrently(store: Store, writers: list[Clerk]) -> None:
    """Begin a put at each writer at once, and check that all read quorums agree on the winner."""
    for number in store.cluster.rounds(3):
        with store.slow(store.ids):  # both puts query before either stores
            await asyncio.gather(*(each.put("x", f"{each.id}.{number}") for each in writers))
        await get_from_each_quorum(store, writers[0], "x")
        store.check(TIMESTAMPS)


@points(2)
@enforces(3)
async def test_get_breaks_ties_by_tag(cluster: Cluster) -> None:
    """Of two replies with equal counters, a get returns the one with the higher tag."""
    store = await start_clerks(cluster)
    [clerk] = store.clerks
    for slow in cases(cluster, {"the higher tag arrives last": "n2", "it arrives first": "n1"}):
        key = f"k{slow[1]}"
        store.seed(key, {"n1": Entry((5, "p"), "old"), "n2": Entry((5, "q"), "new")})
        with store.only(["n1", "n2"], "query"), store.slow([slow]):
            await clerk.must_get(key, "new", "its timestamp (5, 'q') is higher than (5, 'p')")


@hardening(3)
@enforces(5)
async def test_put_after_a_canceled_put(cluster: Cluster) -> None:
    """A put does not reuse the timestamp of a canceled put that its read quorum has not seen."""
    store = await start_clerks(cluster, clerks=0)
    impatient, writer = await store.add_tasks(2, CANCEL_AFTER)
    await writer.put("y", "old")
    for key in cases(cluster, {"a new key": "x", "a key with a value": "y"}):
        with store.only(["n1"], "store"):
            await impatient.begin("put", key, "canceled").canceled()
        with store.only(["n2", "n3"]):
            await writer.put(key, "next")
        await get_from_each_quorum(store, writer, key)
        store.check(TIMESTAMPS)


@points(3)
@enforces(5)
async def test_put_after_a_client_restart(cluster: Cluster) -> None:
    """A restarted client does not reuse the timestamp of the put during which it crashed."""
    store = await start_clerks(cluster)
    [writer] = store.clerks
    for value in ("first", "second"):  # each is the first put of its process, and reaches only n1
        with store.only(["n2", "n3"], "query"), store.only(["n1"], "store"):
            put = writer.begin("put", "x", value)
            await put.must_wait("only n1 could receive its Store", "W = 2 replicas", FAST)
            await cluster.restart(writer.member)
            await put.lost()
    with store.only(["n2", "n3"]):
        await writer.put("x", "third")
    await get_from_each_quorum(store, writer, "x")
    store.check(TIMESTAMPS)


@points(3)
@enforces(5, 7)
async def test_retried_put_takes_effect_once(cluster: Cluster) -> None:
    """A put whose acknowledgments are lost keeps its timestamp, so it cannot undo a later put."""
    store = await start_clerks(cluster, clerks=2)
    slow, other = store.clerks
    with cluster.network.rule(
        lambda message, random: (
            rules.LOST
            if message.type == "store_ok" and message.dest == slow.member.id
            else rules.PASS
        ),
        what=f"acknowledgments to {slow.id} are lost",
    ):
        put = slow.begin("put", "x", "first")
        await store.stored(store.ids[:2], "x", "first")
        await other.get("x")
        await other.put("x", "second")
        await other.get("x")
        await put.must_wait("no StoreOk could reach it", "W = 2 replicas", 2 * STALL)
    await put.result(when="once acknowledgments arrive")
    await other.get("x")
    store.check(TIMESTAMPS)


@hardening(2)
@enforces(3, 5)
@variants(size=SIZES)
async def test_puts_of_a_shared_clerk(cluster: Cluster, size: Sizes) -> None:
    """A put has its own, higher timestamp, although other tasks use its clerk and cancel operations."""
    store = await start_clerks(cluster, size, clerks=0)
    tasks = await add_shared_clerk(store)
    await put_concurrently(store, tasks[:2])
    await run_cases(store, tasks, SIZES, SPREADS, PUTS, TIMESTAMPS)
