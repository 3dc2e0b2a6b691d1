"""The scenario of this lab for `autograder explore`."""

from __future__ import annotations

import asyncio

from autograder.suites.exactly_once.harness.store import start
from autograder.testkit import Cluster, no_faults, scenario


@scenario("drop", "delay", "duplicate")
async def two_clerks(cluster: Cluster) -> None:
    """Two clerks put, append to and get the same key. The history must be linearizable."""
    store = await start(cluster, 2)
    first, second = store.clerks

    async def put_then_append() -> None:
        await first.put("x", "p")
        await first.append("x", "a")

    async def append_then_get() -> None:
        await second.append("x", "b")
        await second.get("x")

    await asyncio.gather(put_then_append(), append_then_get())
    with no_faults(cluster):
        await first.get("x")
    await store.check()
