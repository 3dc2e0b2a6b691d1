"""The scenario of this lab for `autograder explore`."""

from __future__ import annotations

import asyncio

from autograder.suites.kv.harness.store import start
from autograder.suites.support.clerks.versioned_clerk import Clerk
from autograder.testkit import Cluster, no_faults, scenario


@scenario("drop", "delay", "duplicate", never_duplicate=["put"])
async def two_clerks(cluster: Cluster) -> None:
    """Two clerks each put and get the same key. The history must be linearizable."""
    store = await start(cluster, 2)
    await race(cluster, *store.clerks)
    store.check()


async def race(cluster: Cluster, first: Clerk, second: Clerk) -> None:
    """Run a put and a get on each clerk concurrently, and then a final get."""

    async def put_then_get() -> None:
        await first.put("x", "a", 0)
        await first.get("x")

    async def get_then_put() -> None:
        entry = await second.get("x")
        await second.put("x", "b", entry.version if entry else 0)

    await asyncio.gather(put_then_get(), get_then_put())
    with no_faults(cluster):
        await second.get("x")
