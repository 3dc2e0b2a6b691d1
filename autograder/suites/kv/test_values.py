"""Tests with many keys, arbitrary strings and large values, and a test of the server's memory use."""

from __future__ import annotations

import asyncio
from functools import partial

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import (
    RECOVERY_LIMIT,
    RETRIED,
    TIDY,
    Store,
    start_clerks,
    start_server,
)
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.marks import needs_processes, needs_virtual_time
from autograder.suites.support.scenarios import races
from autograder.suites.support.scenarios.scripts import log_step
from autograder.suites.support.stores.leaks import check_no_leak, long_string
from autograder.suites.support.stores.store_models import TEXTS
from autograder.testkit import Cluster, First, enforces, is_request, points

SIMILAR_KEYS = (
    *("key", "Key", "key ", " key", "key1", "key10", "1key", "key:1", "ke"),
    *("k\u0065\u0301y", "k\xe9y"),
    *("plumless", "buckeroo"),  # with the same CRC-32
    *(f"key{mark}{what}" for mark in "/:._-| " for what in ("value", "version")),
    *(f"{what}{mark}key" for mark in "/:._-| " for what in ("value", "version")),
)
MIB = 1 << 20
CLIENTS, KEYS = 4_000, 200
CLERKS = 100
MANY_KEYS = 1_100  # enough to overflow a cache of 1,024 keys
_MANY_VERSIONS = 1_030  # of one key; Python 3.15 can compare up to 1,024 with `is`
HOUR = 3_600.0  # seconds
DELIVERY_TIME = 0.001  # seconds until a put has reached the server
# After these rounds, the server's heap is large enough for a round's concurrent requests and
# for uncollected garbage, such as exceptions in reference cycles.
WARM_UP_ROUNDS = 4
VALUE_SIZE = 1_000  # bytes
_SHORT_SIZE = 60  # bytes
REJECTED_PUTS = 17  # puts with an old version in each round
MAX_GROWTH = 128_000  # bytes: 40 per client after the warm-up; correct servers need at most 46,000


@points(3)
@enforces(1, 2, 5)
@needs_virtual_time
async def test_keys_are_independent(cluster: Cluster) -> None:
    """Each of many similar keys has its own value and version, and still has them an hour later."""
    cluster.allow(2 * HOUR)
    store = await start_server(cluster, clerks=CLERKS)
    keys = [*SIMILAR_KEYS, *(f"{n:03}" for n in range(MANY_KEYS))]
    puts = {key: 1 + n % 3 if n < CLERKS else 1 for n, key in enumerate(keys)}
    # These collide if a server concatenates a key and its version.
    puts |= {"key": 11, "key1": 1, "1key": 1, "ke": _MANY_VERSIONS}

    async def put_all(key: str, clerk: Clerk) -> None:
        for version in range(puts[key]):
            await clerk.must_put(key, f"{key} {version}", version)

    async def get_all(n: int, clerk: Clerk) -> None:
        for key in (keys[n], keys[-1 - n]):
            if n % 5 == 1:  # so that a put is the first request after the wait
                await clerk.must_put(key, f"{key} {puts[key]}", puts[key])
                puts[key] += 1
            elif n % 5 == 2:
                await clerk.must_put(key, "again", 0, Result.REJECTED, Result.MISSING)
            await clerk.must_get(key, f"{key} {puts[key] - 1}", puts[key])

    for key, value, version in (("x", "same", 0), ("y", "same", 0), ("x", "new", 1)):
        await store.clerks[0].must_put(key, value, version)
    await store.clerks[0].must_get("y", "same", 1)
    await asyncio.gather(*map(put_all, keys, store.clerks))
    for first in range(CLERKS, len(keys), CLERKS):
        async with cluster.one_step(store.server):
            batch = asyncio.gather(*map(put_all, keys[first:], store.clerks))
            await asyncio.sleep(DELIVERY_TIME)
        await batch
    await asyncio.sleep(HOUR)
    await asyncio.gather(*map(get_all, range(CLERKS), reversed(store.clerks)))


@points(2)
@enforces(5)
async def test_any_text(cluster: Cluster) -> None:
    """Keys and values can be any string: empty, or with quotes, newlines, null bytes or any Unicode."""
    store = await start_server(cluster, clerks=2)
    one, two = store.clerks
    values = cluster.random.sample(TEXTS, len(TEXTS))
    for key, value in zip(TEXTS, values, strict=True):
        await one.must_put(key, value, 0)
    for key, value in zip(TEXTS, values, strict=True):
        await two.must_get(key, value, 1)
        await one.must_put(key, value, 0, Result.REJECTED)
        await one.must_put(f"{key}?", value, 1, Result.MISSING)


@points(3)
@enforces(3, 5)
async def test_clerk_changes_no_text(cluster: Cluster) -> None:
    """A clerk passes on any key or value of up to 1 MiB unchanged, and retries it on time."""
    store = await start_clerks(cluster, clerks=2)
    one, two = store.clerks
    for key, value in zip(TEXTS, reversed(TEXTS), strict=True):
        await one.must_put(key, value, 0)
        await two.must_get(key, value, 1)
    one.timeout = RECOVERY_LIMIT
    with cluster.network.rule(First(1, is_request), what="the next request is lost"):
        await one.must_put("large", "\n" * MIB, 0, *RETRIED)
    await two.must_get("large", "\n" * MIB, 1)
    await one.must_put("k" * MIB, "v" * MIB, 0, *RETRIED)
    await two.must_get("k" * MIB, "v" * MIB, 1)


@points(2)
@enforces(5)
async def test_large_values(cluster: Cluster) -> None:
    """A key or a value can be 1 MiB long. A get returns either the whole old value or the whole new one."""
    store = await start_server(cluster, clerks=2)
    one, two = store.clerks
    for version, piece in enumerate(("x", "\0", '"\n', *["\U0001f600"] * 2)):
        # The leading "x" makes multibyte characters straddle power-of-two offsets.
        value = "x" + piece * ((MIB - 1) // len(piece.encode()))
        put = asyncio.create_task(one.must_put("large", value, version))
        await asyncio.sleep(DELIVERY_TIME)
        entry = await two.get("large")
        await put
        if entry != (value, version + 1):
            await two.must_get("large", value, version + 1)
    puts = one.put("large", "a" * MIB, 5), two.put("large", "small", 5)
    await races.race(cluster, store.server, 0, *puts)
    await one.must_put("large", "", 6)
    keys = ["k" * MIB, f"{'a':k>{MIB}}", f"{'a':k^{MIB}}"]
    for key in keys:
        await one.must_put(key, key if key is keys[0] else "a", 0)
    await store.verify()


@points(2)
@enforces(6)
@needs_processes
async def test_memory_of_many_clients(cluster: Cluster) -> None:
    """The server stores only each key's latest value, and nothing about clients or rejected puts."""
    store = await start_server(cluster, clerks=CLIENTS, program=TIDY)
    before = 0
    for version, first in enumerate(range(0, CLIENTS, KEYS)):
        if version == WARM_UP_ROUNDS:
            before = cluster.memory(store.server)
        clerks = store.clerks[first : first + KEYS]
        async with asyncio.TaskGroup() as group:
            for n, clerk in enumerate(clerks):
                value = clerk.id.ljust(VALUE_SIZE if n % 4 == 0 else _SHORT_SIZE, "-")
                group.create_task(clerk.must_put(f"{n}", value, version))
        async with asyncio.TaskGroup() as group:
            for n, clerk in enumerate(clerks[:REJECTED_PUTS]):
                value = f"{clerk.id} {'-' * VALUE_SIZE}"
                group.create_task(clerk.must_put(f"{n}", value, 0, Result.REJECTED))
    grown = cluster.memory(store.server) - before
    rounds = CLIENTS // KEYS - WARM_UP_ROUNDS
    puts = rounds * KEYS
    req.BOUNDED_MEMORY.check(
        grown <= MAX_GROWTH,
        f"the server's memory grew by {grown / 1e3:.0f} kB while {puts:,} successful puts of "
        f"{_SHORT_SIZE} or {VALUE_SIZE:,} bytes each overwrote the same "
        f"{KEYS} keys; they came from {puts:,} clients, and {rounds * REJECTED_PUTS:,} other puts "
        f"were rejected; the limit is {MAX_GROWTH / 1e3:.0f} kB",
    )
    await check_no_leak(
        cluster, partial(_overwrite, store), partial(_memory, store), req.BOUNDED_MEMORY
    )


async def _overwrite(store: Store, n: int) -> None:
    writer, reader, last = store.clerks[3 * n : 3 * n + 3]
    key, value = f"long {n}", long_string(str(n))
    log_step(store.cluster, f"a long value is put twice under {key!r}, read and overwritten")
    for version in (0, 1):
        await writer.must_put(key, value, version)
    await reader.must_get(key, value, 2)
    await last.must_put(key, "", 2)
    log_step(store.cluster, "puts of that value with an old and a future version are rejected")
    for version in (0, 1_000):
        await last.must_put(key, value, version, Result.REJECTED, Result.MISSING)


async def _memory(store: Store) -> int:
    await store.cluster.ask(store.server, "collect_garbage_for_the_test")
    return store.cluster.memory(store.server)


@points(1)
@enforces(6)
@needs_processes
async def test_memory_of_missing_keys(cluster: Cluster) -> None:
    """A get or a rejected put of a missing key leaves nothing in the server's memory."""
    store = await start_server(cluster, program=TIDY)
    [clerk] = store.clerks

    async def miss(n: int) -> None:
        await clerk.must_put(long_string(str(n)), "a", 3, Result.MISSING, Result.REJECTED)
        await clerk.must_miss(long_string(str(n)))

    await check_no_leak(cluster, miss, partial(_memory, store), req.FORGETS_MISSING_KEYS)
