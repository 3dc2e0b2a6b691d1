"""Tests of the three operations, without faults."""

from __future__ import annotations

import asyncio
from itertools import product

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.store import (
    WRONG_VALUES,
    Clerk,
    Store,
    run_concurrently,
    start,
    start_clerks,
    start_server,
)
from autograder.suites.exactly_once.scenarios.generated import CancelingWalk, walk_server
from autograder.suites.support.operations.symptoms import Symptom, citing
from autograder.suites.support.stores.appends import unique
from autograder.testkit import Cluster, enforces, hardening, points

# Distinct keys that a program might confuse with each other or with a missing key.
KEYS = [
    "",
    " ",
    "a",
    "A",
    "a ",
    "a\n",
    "\n",
    "a\\n",
    "\0",
    '"',
    "é",
    "e\u0301",
    "😀",
    "None",
    "__class__",
]
TEXTS = len(KEYS)
LONG = (1 << 18) * "long "
KEYS += ["a" * 10_000, *map(str, range(40)), "plumless", "buckeroo"]  # the last two share a CRC
HUGE_NUMBER = 10**15  # a sequence number far ahead of all others
NANOSECONDS = 10**18 + 100  # the first sequence number of a clerk that derives it from a clock


@points(3)
@enforces(1)
async def test_put_append_get(cluster: Cluster) -> None:
    """A get returns the result of the clerk's puts and appends, and an append returns the old value."""
    store = await start_server(cluster)
    (clerk,) = store.clerks
    with citing(WRONG_VALUES):
        await clerk.put("k", "a")
        await clerk.must_get("k", "a")
        await clerk.must_append("k", "b", old="a")
        await clerk.must_get("k", "ab")
        await clerk.put("k", "")
        await clerk.must_append("k", "c", old="")
        await clerk.must_append("k", "c", old="c")


@points(2)
@enforces(1, 2)
async def test_absent_key(cluster: Cluster) -> None:
    """A key that has never been set has the empty string as its value, for `append` too."""
    store = await start_server(cluster)
    (clerk,) = store.clerks
    with citing(WRONG_VALUES):
        await clerk.must_get("k", "")
        await clerk.must_append("k", "a", old="")
        await clerk.must_get("k", "a")
        await clerk.must_append("k", "", old="a")
        await clerk.must_append("j", "", old="")
        await clerk.must_get("j", "")


@hardening(1)
@enforces(1, 2)
async def test_many_keys(cluster: Cluster) -> None:
    """Keys and values can be any string, and different keys are never confused."""
    store = await start_server(cluster, 5)
    clerk = store.clerks[0]
    with citing(WRONG_VALUES):
        for key in KEYS:
            await clerk.put(key, key)
            await clerk.must_get(key, key)
            await clerk.must_append(key, "!", old=key)
        for key in KEYS:
            await clerk.must_get(key, f"{key}!")
    await clerk.put("long", LONG[:100_000])
    await store.at_once(each.append("long", unique(each.id, 0)) for each in store.clerks)


@hardening(2)
@enforces(1, 2)
async def test_any_text(cluster: Cluster) -> None:
    """A clerk passes on any string unchanged, and a long string is appended in one piece."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    for text in KEYS[:TEXTS]:
        await one.put(text, text)
        await other.must_append(text, text, old=text)
        await one.must_get(text, 2 * text)
    appends = (clerk.append("long", LONG + unique(clerk.id, 0)) for clerk in store.clerks)
    await asyncio.gather(*appends)
    store.lose_requests(1)
    await one.must_append("retried", LONG, old="")
    await one.must_get("retried", LONG)


@points(3)
@enforces(2, 6)
async def test_same_again(cluster: Cluster) -> None:
    """A repeated call with the same arguments is a new operation, with the same client ID."""
    store = await start_clerks(cluster, 2)
    one, other = store.clerks
    await one.put("k", "a")
    await other.put("k", "b")
    await one.put("k", "a")
    await other.must_get("k", "a")
    for n in range(4):
        await one.must_append("k", "a", old="a" + "a" * n)
    await other.must_append("k", "a", old="aaaaa")
    await one.must_get("k", "aaaaaa")
    await store.audit_clerks()


@points(3)
@enforces(2)
async def test_concurrent_clerks(cluster: Cluster) -> None:
    """Concurrent clerks don't interfere with each other, on their own keys or on a shared key."""
    store = await start(cluster, 5)

    async def work(clerk: Clerk) -> None:
        for n in cluster.rounds(6):
            await clerk.append(clerk.id, unique(clerk.id, n))
            await clerk.append("all", unique(clerk.id, n))
            await clerk.get(cluster.random.choice([clerk.id, "all"]))

    await run_concurrently(store.clerks, work)
    await store.at_once(clerk.append("all", unique(clerk.id, 99)) for clerk in store.clerks)


@hardening(1)
@enforces(2, 3)
@enforces(section="What must always hold")
async def test_strange_requests(cluster: Cluster) -> None:
    """Sequence numbers may be huge or skip ahead, and the late request of a canceled call is ignored."""
    store = await start_server(cluster, number=NANOSECONDS)
    (clerk,) = store.clerks
    await clerk.put("k", "a")
    await clerk.must_get("k", "a")
    for number in (1, HUGE_NUMBER):
        await store.send_append("far ahead", number, "j", "")
    await clerk.must_append("k", "b", old="a")
    await clerk.must_get("k", "ab")
    for first, last in product(("append", "put"), ("append", "put", "get")):
        await _check_old_requests(store, first, last)
    await walk_server(store, 14, CancelingWalk)


async def _check_old_requests(store: Store, first: str, last: str) -> None:
    """Let a request of type `last` overtake a duplicate of type `first`, and a canceled append."""
    client = key = f"{first}-{last}"
    await store.send(client, 1, "put", key, "a")
    original = await store.send(client, 2, first, key, "b")
    await store.send(client, 4, last, key, "c")
    value = await store.clerks[0].get(key)
    again = await store.send(client, 2, first, key, "b")
    with citing({Symptom.WRONG_VALUE: req.IGNORES_OLD}):
        await store.clerks[0].must_get(key, value)
        await store.send(client, 3, "append", key, "canceled")
        await store.clerks[0].must_get(key, value)
    req.OLD_RESULT.check(
        again in (original, None),
        f"an append returned {original!r}, and its duplicate returned {again!r} after that clerk's "
        f"next {last}; expected the same value or OldRequest",
    )
