"""Tests of one replica, which receives scripted requests."""

from __future__ import annotations

import asyncio

from autograder.suites.quorum.harness.fakes import EMPTY, Entry
from autograder.suites.quorum.harness.replica import PAIRS, start_replica
from autograder.suites.quorum.harness.store import LONG_VALUE, UNUSUAL_STRINGS
from autograder.testkit import GAPS, Cluster, cases, enforces, hardening, points


@points(4)
@enforces(1, 2)
async def test_query_returns_the_stored_entry(cluster: Cluster) -> None:
    """A replica reports the entry that it stored for a key, and `ZERO` and "" for any other key."""
    replica = await start_replica(cluster)
    await replica.must_have("x", EMPTY)
    await replica.store("x", EMPTY)
    await replica.store("x", Entry((7, "p"), "a"))
    await replica.must_have("y", EMPTY)
    await replica.store("y", Entry((1, "p"), "b"))
    await replica.must_have("x", Entry((7, "p"), "a"))
    await replica.must_have("y", Entry((1, "p"), "b"))


@points(6)
@enforces(1)
async def test_highest_timestamp_wins(cluster: Cluster) -> None:
    """A replica acknowledges every `Store` and keeps the highest timestamp, in any order of arrival."""
    replica = await start_replica(cluster)
    for low, high in cases(cluster, PAIRS):
        for order in ((low, high, high, low), (high, low, EMPTY)):
            key = f"k{cluster.client.asked()}"
            for number, entry in enumerate(order, 1):
                await replica.store(key, entry)
                after = f"a Store of {entry}"
                await replica.must_have(key, max(order[:number]), after=after)


@points(3)
@enforces(1)
async def test_concurrent_stores(cluster: Cluster) -> None:
    """A replica keeps the highest timestamp when several `Store` requests arrive at once."""
    replica = await start_replica(cluster)
    for number in cluster.rounds(6):
        entries = [Entry((counter, "p"), f"v{counter}") for counter in (4, 3, 2, 1)]
        await asyncio.gather(*(replica.store(f"k{number}", entry) for entry in entries))
        await replica.must_have(f"k{number}", entries[0], after="four concurrent Store requests")
    low, high = Entry((1, "p"), "old"), Entry((2, "p"), "new")
    for gap in cases(cluster, GAPS):
        key, other = f"x{gap}", f"y{gap}"
        await asyncio.gather(
            *await replica.send_together(
                gap, replica.store(other, low), replica.store(key, high), replica.store(key, low)
            )
        )
        await replica.must_have(key, high, after="three concurrent Store requests")
        await replica.must_have(other, low, after="three concurrent Store requests")


@hardening(3)
@enforces(2)
async def test_replica_keeps_any_string(cluster: Cluster) -> None:
    """A replica keeps similar keys apart, and changes no key, tag or value, even in a restart."""
    replica = await start_replica(cluster)
    entries = {key: Entry((1, key[:199]), key) for key in UNUSUAL_STRINGS}
    entries["long"] = Entry((1, "p"), LONG_VALUE)
    for key, entry in entries.items():
        await replica.store(key, entry)
    await replica.store("emptied", Entry((1, "p"), "old"))
    entries["emptied"] = Entry((2, ""), "")
    await replica.store("emptied", entries["emptied"])
    for key, entry in entries.items():
        await replica.must_have(key, entry)
    await cluster.restart(replica.member)
    for key, entry in entries.items():
        await replica.must_have(key, entry, after="a restart")
