"""Tests of gets that find the value of an unfinished put. One clerk is the only writer of each key."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from autograder.suites.quorum.checks.monitor import WRITE_BACK, only
from autograder.suites.quorum.harness.fakes import Entry
from autograder.suites.quorum.harness.store import (
    FAST,
    LONG_VALUE,
    UNUSUAL_STRINGS,
    Clerk,
    Pending,
    Sizes,
    Store,
    sizes,
    start_clerks,
)
from autograder.suites.quorum.scenarios.conditions import Spread, add_shared_clerk, run_cases
from autograder.testkit import Cluster, cases, enforces, hardening, points, rules, variants

RESTORED = "w"  # the key whose new value has been put before

# A key, its old value or None, and the value of the unfinished put.
UPDATES = {
    "a put replaces a value": ("x", "old", "new"),
    "the first put of a key": ("y", None, "new"),
    "a put restores a value that some replicas still have": (RESTORED, "old", "new"),
}
SIZES = sizes((3, 2, 2), (5, 2, 4))
# Here R + W > N + 1, so W differs from N - R + 1, and from half of N or a majority.
_LARGE_QUORUMS = sizes((4, 3, 3), (2, 2, 2), (5, 4, 4))
SPREADS: dict[str, Callable[[Sizes], Spread]] = {
    "one replica has the newer entry": lambda size: Spread(1, 0),
    "W - 1 replicas have the newer entry": lambda size: Spread(size.w - 1, 0),
}
GETS: dict[str, Callable[[Entry], tuple[str, ...]]] = {"": lambda newer: ("get",)}


async def begin_partial_put(
    store: Store, writer: Clerk, key: str, value: str, reached: list[str]
) -> Pending:
    """Start a put that reaches fewer than W replicas, and no more until the network heals."""
    store.only(reached, "store", writer)
    put = writer.begin("put", key, value)
    await store.stored(reached, key, value)
    return put


@points(7)
@enforces(4, 6)
@variants(size=sizes((3, 2, 2), (5, 3, 3), (5, 2, 4), (4, 3, 2), (3, 1, 3)))
async def test_later_get_is_never_older(cluster: Cluster, size: Sizes) -> None:
    """Once a get has returned the value of an unfinished put, no later get returns the old value."""
    store = await start_clerks(cluster, size)
    [writer], (first, second) = store.clerks, await store.add_clerks(2, processes=1)
    for key, old, new in cases(cluster, UPDATES):
        reached = store.ids[: size.w - 1]
        if key == RESTORED:
            await writer.put(key, new)
            with store.only([*reached, store.ids[-1]], "store"):  # the others keep `new`
                await writer.put(key, str(old))
        elif old is not None:
            await writer.put(key, old)
        put = await begin_partial_put(store, writer, key, new, reached)
        with store.only(store.ids[: size.r], "query"), store.only(store.ids[: size.w], "store"):
            await first.must_get(key, new, "n1 had that value with the highest timestamp")
        with store.only(store.ids[-size.r :], "query"):
            await second.get(key)
        store.check(WRITE_BACK)
        cluster.network.heal()
        await put.result(when="once all replicas are reachable")


@points(3)
@enforces(4, 6)
@variants(size=SIZES)
async def test_write_back_after_the_writer_crashed(cluster: Cluster, size: Sizes) -> None:
    """A get finishes the put of a crashed client, even if the only replica that had it goes down."""
    store = await start_clerks(cluster, size)
    [writer], (first, second) = store.clerks, await store.add_clerks(2, processes=1)
    await writer.put("x", "old")
    put = await begin_partial_put(store, writer, "x", "new", ["n1"])
    await cluster.crash(writer.member)
    await put.lost()
    with store.only(store.ids[: size.r], "query"), store.only(store.ids[-size.w :], "store"):
        await first.must_get("x", "new", "n1 had that value with the highest timestamp")
    with store.only(store.ids[1:]):
        await second.get("x")
    store.check(WRITE_BACK)


@points(5)
@enforces(3, 4, 7)
@variants(size=SIZES | _LARGE_QUORUMS)
async def test_get_waits_for_its_write_back(cluster: Cluster, size: Sizes) -> None:
    """No get returns a value that fewer than W replicas have, even if its clerk has seen it before.

    This holds whichever operations and faults came before.
    """
    store = await start_clerks(cluster, size)
    if size in SIZES.values():
        [reader] = await store.add_clerks(1)
        await _get_during_a_partial_put(store, [reader])
        await run_cases(store, [reader], SIZES, SPREADS, GETS, WRITE_BACK)
    else:
        await _get_from_each_spread(store)


async def _get_from_each_spread(store: Store) -> None:
    [reader], (_, r, w) = store.clerks, store.size
    spreads = {f"the newer entry is on {only(store.ids[:n])}": n for n in range(1, w)}
    for number in cases(store.cluster, spreads):
        key, few = f"x{number}", store.ids[: w - 1]
        store.seed(key, dict.fromkeys(store.ids, Entry((1, "writer-p"), "old")))
        store.seed(key, dict.fromkeys(store.ids[:number], Entry((2, "writer-p"), "new")))
        with store.only(store.ids[:r], "query"), store.only(few, "store"):
            get = reader.begin("get", key)
            although = f"{only(few)} could receive a Store of 'new'"
            await get.must_wait(although, f"W = {w} replicas to have that value", FAST)
        await get.result(when="once all replicas are reachable")
    store.check(WRITE_BACK)


async def _get_during_a_partial_put(
    store: Store, readers: list[Clerk], impatient: Clerk | None = None
) -> None:
    """Begin a get at each reader, after the `impatient` task has canceled one."""
    cluster, size, writer = store.cluster, store.size, store.clerks[0]
    few = store.ids[: size.w - 1]
    await writer.put("x", "old")
    await readers[0].must_get("x", "old")
    put = await begin_partial_put(store, writer, "x", "new", ["n1"])
    with store.only(store.ids[: size.r], "query"), store.only(few, "store"):
        although = f"only {rules.names(few)} could receive a Store of 'new'"
        expected = f"W = {size.w} replicas to have that value"
        if impatient:
            canceled = impatient.begin("get", "x")
            await canceled.must_wait(although, expected, FAST)
            await canceled.cancel()
        gets = []
        for reader in readers:
            gets.append(reader.begin("get", "x"))
            await gets[-1].must_wait(although, expected)
    for get in gets:
        await get.result(when="once all replicas are reachable")
    cluster.network.heal()
    await put.result(when="once all replicas are reachable")
    store.check(WRITE_BACK)


@points(3)
@enforces(4)
async def test_write_back_keeps_the_timestamp(cluster: Cluster) -> None:
    """A write-back that arrives after a later put does not undo that put."""
    store = await start_clerks(cluster, clerks=2)
    writer, reader = store.clerks
    with store.only(["n1", "n2"], "store"):
        await writer.put("x", "old")
    with store.only(["n2", "n3"], "query"), store.only([], "store", reader):
        get = reader.begin("get", "x")
        await asyncio.sleep(0.1)
        await writer.put("x", "new")
    await get.result(when="once all replicas are reachable")
    await writer.get("x")
    store.check(WRITE_BACK)


@hardening(2)
@enforces(3, 4, 7)
@variants(size=SIZES)
async def test_gets_of_a_shared_clerk(cluster: Cluster, size: Sizes) -> None:
    """A get waits for its own quorums, although other tasks use its clerk and cancel operations."""
    store = await start_clerks(cluster, size)
    tasks = await add_shared_clerk(store)
    await _get_during_a_partial_put(store, tasks[1:3], impatient=tasks[0])
    await run_cases(store, tasks, SIZES, SPREADS, GETS, WRITE_BACK)


@hardening(1)
@enforces(2, 3, 4)
async def test_clerk_keeps_any_string(cluster: Cluster) -> None:
    """A clerk changes no key or value, and writes back an empty value like any other."""
    store = await start_clerks(cluster, clerks=2)
    writer, reader = store.clerks
    for key in UNUSUAL_STRINGS:
        await writer.put(key, f" {key} ")
    for key in UNUSUAL_STRINGS:
        await reader.must_get(key, f" {key} ")
    for value in ("", LONG_VALUE):
        await writer.put("y", value)
        await reader.must_get("y", value)
    await writer.put("z", "old")
    await begin_partial_put(store, writer, "z", "", ["n1"])
    with store.only(["n1", "n2"], "query"):
        await reader.must_get("z", "", "n1 had that value with the highest timestamp")
    store.check(WRITE_BACK)
