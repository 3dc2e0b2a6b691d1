"""Tests with many keys and arbitrary strings, and a test of the server's memory use."""

from __future__ import annotations

import asyncio

from autograder.suites.kv import requirements as req
from autograder.suites.kv.harness.store import start_clerks, start_server
from autograder.suites.support.clerks.versioned_clerk import Clerk, Result
from autograder.suites.support.marks import needs_processes, needs_virtual_time
from autograder.suites.support.stores.store_models import TEXTS
from autograder.testkit import Cluster, enforces, hardening, points

SIMILAR_KEYS = (
    *("key", "Key", "key ", " key", "key1", "key10", "1key", "key:1", "ke"),
    *("k\u0065\u0301y", "k\xe9y"),
    *("plumless", "buckeroo"),  # with the same CRC-32
    *(f"key{mark}{what}" for mark in "/:._-| " for what in ("value", "version")),
    *(f"{what}{mark}key" for mark in "/:._-| " for what in ("value", "version")),
)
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


@points(4)
@enforces(1, 2)
@needs_virtual_time
async def test_keys_are_independent(cluster: Cluster) -> None:
    """Each of many keys has its own value and version, and still has them an hour later."""
    cluster.allow(2 * HOUR)
    store = await start_server(cluster, clerks=CLERKS)
    keys = [f"{n:04}" for n in range(MANY_KEYS)]
    puts = {key: 1 + n % 3 if n < CLERKS else 1 for n, key in enumerate(keys)}
    puts[keys[0]] = _MANY_VERSIONS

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


@hardening(2)
@enforces(1, 2, 5)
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
    # "key" at version 11 and "key1" at version 1 collide if a server joins a key and its version.
    puts = dict.fromkeys(SIMILAR_KEYS, 1) | {"key": 11}
    for key, count in puts.items():
        for version in range(count):
            await one.must_put(key, f"{key} {version}", version)
    for key, count in puts.items():
        await two.must_get(key, f"{key} {count - 1}", count)


@hardening(3)
@enforces(1, 5)
@enforces(section="What must always hold")
async def test_clerk_changes_no_text(cluster: Cluster) -> None:
    """A clerk passes on any key or value unchanged."""
    store = await start_clerks(cluster, clerks=2)
    one, two = store.clerks
    for key, value in zip(TEXTS, reversed(TEXTS), strict=True):
        await one.must_put(key, value, 0)
        await two.must_get(key, value, 1)


@points(3)
@enforces(6)
@needs_processes
async def test_memory_of_many_clients(cluster: Cluster) -> None:
    """The server stores only each key's latest value, and nothing about clients or rejected puts."""
    store = await start_server(cluster, clerks=CLIENTS)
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
