"""Tests of the growth of the server's memory."""

from __future__ import annotations

import asyncio
from itertools import repeat

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.checks.memory import (
    batches,
    check_freed_by_next_request,
    limit_growth,
)
from autograder.suites.exactly_once.harness.store import TIDY, Clerk, Store, start_server
from autograder.suites.support.marks import needs_processes
from autograder.testkit import Cluster, enforces, hardening, points

# this test takes most of the suite's time, so it starts first and others run in parallel
CLERKS = 10_500
_READERS = 5_000

KEYS = 20  # per clerk
SHORT = 250 * "."
MIB = 1 << 20
LARGE = ('"large"\n\\' + 55 * ".") * (10 * MIB >> 6)
_PER_CLERK = 2_000  # bytes; an entry with a client ID, a number and a short reply needs about 250


@points(5)
@enforces(2, 3, 6)
@needs_processes
async def test_memory_of_many_clerks(cluster: Cluster) -> None:
    """The server keeps at most 2 kB for each of 10,500 clerks, and never forgets or confuses them."""
    store = await start_server(cluster, CLERKS, program=TIDY)
    await store.send_append("early", 1, "early", "a")
    async with limit_growth(store, at_most=_PER_CLERK * CLERKS):
        for batch in batches(store.clerks):
            await store.at_once(clerk.put(f"{n}", clerk.id) for n, clerk in enumerate(batch))
    await store.at_once(clerk.must_get(f"{n}", clerk.id) for n, clerk in enumerate(batch))
    await store.send_append("early", 1, "early", "a")
    value = await batch[0].get("early")
    req.IGNORES_DUPLICATE.check(
        value == "a",
        f"an append of 'a' and its duplicate, which arrived after {CLERKS:,} other clerks' requests, "
        f"left the value {value!r:.50}; expected 'a'",
    )


@hardening(3)
@enforces(6)
@needs_processes
async def test_memory_of_large_puts(cluster: Cluster) -> None:
    """A 10 MiB value that was put and read is freed when it is overwritten."""
    store = await start_server(cluster, 2, program=TIDY)
    one, other = store.clerks
    async with limit_growth(store, at_most=4 * MIB, requirement=req.FREES_VALUES, emptied="k"):
        await one.put("k", LARGE)
        await other.must_get("k", LARGE)
        await other.put("k", "")
    async with limit_growth(store, at_most=4 * MIB, requirement=req.FREES_VALUES, emptied="k"):
        with store.duplicate_requests(5):
            await one.put("k", LARGE)
        await one.put("k", "")
        await asyncio.sleep(6)  # until the old duplicate has arrived


@hardening(4)
@enforces(6)
@enforces(section="What must always hold")
@needs_processes
async def test_memory_of_large_appends(cluster: Cluster) -> None:
    """The server keeps no large request, and each large reply exactly until its clerk's next request."""
    store = await start_server(cluster, 2, step=3, program=TIDY)
    one, other = store.clerks
    async with limit_growth(store, at_most=4 * MIB, requirement=req.FREES_REPLIES, emptied="k"):
        await one.put("k", LARGE)
        store.lose_replies(1)
        await other.must_append("k", ".", old=LARGE)
        await other.get("j")
        await one.put("k", "")
    await check_freed_by_next_request(store)
    await _check_retry_among_large_replies(store)


async def _check_retry_among_large_replies(store: Store) -> None:
    """Retry an append while the server has to keep over 64 MiB of replies."""
    await store.clerks[0].put("large", "-" * MIB)
    await store.clerks[0].put("j", "a")
    await store.send_append("first", 1, "j", "b")
    with store.lose_replies(65):
        appends = []
        for n in range(65):  # an empty suffix spares copies of the value
            appends.append(asyncio.create_task(store.send_append(f"other {n}", 1, "large", "")))
            await asyncio.sleep(0.1)
        await asyncio.gather(*appends)
    await store.must_repeat("first", 1, "j", "b", old="a")


@points(8)
@enforces(6)
@needs_processes
async def test_memory_of_many_operations(cluster: Cluster) -> None:
    """The server keeps no more for a clerk that has sent many requests than for one that has sent one."""
    await _check_many_operations(await start_server(cluster, 100, program=TIDY))


@hardening(1)
@enforces(3, 6)
@needs_processes
async def test_memory_of_skipped_numbers(cluster: Cluster) -> None:
    """The server's memory does not grow with a clerk's requests, even if their numbers have gaps."""
    await _check_many_operations(await start_server(cluster, 100, step=3, program=TIDY))


async def _check_many_operations(store: Store) -> None:

    async def append_and_restore(keys: list[str], value: str) -> None:
        """End with a put, because a value may need more space after an append, as a buffer does."""
        await store.at_once(map(Clerk.append, store.clerks, keys, repeat(".")))
        await store.at_once(map(Clerk.put, reversed(store.clerks), keys, repeat(value)))

    own_keys = [[f"{clerk.id} {n}" for clerk in store.clerks] for n in range(KEYS + 1)]
    for keys in own_keys:
        await store.at_once(map(Clerk.put, store.clerks, keys, repeat(SHORT)))
    await append_and_restore(own_keys.pop(), SHORT)  # makes room for the saved replies
    async with limit_growth(store, at_most=MIB // 4):
        for n, keys in enumerate(own_keys):
            await append_and_restore([f"{n}"] * len(keys), "")
            await append_and_restore(keys, SHORT)


@hardening(2)
@enforces(6)
@needs_processes
async def test_memory_of_gets(cluster: Cluster) -> None:
    """The server keeps nothing for a clerk that has only called `get`."""
    store = await start_server(cluster, _READERS, program=TIDY)
    await store.clerks[0].put("k", "value")
    burst = 50  # a larger one can grow the heap of a server that queues requests beyond the limit
    async with limit_growth(
        store, at_most=50 * len(store.clerks), burst=burst, requirement=req.FORGETS_READERS
    ):
        for n, batch in enumerate(batches(store.clerks, burst)):
            for key in ("k", "missing") if n % 2 else ("k",):
                await store.at_once(clerk.get(key) for clerk in batch)
