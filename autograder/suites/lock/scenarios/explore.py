"""The scenario of this lab for `autograder explore`. It does not need the student's `kv`."""

from __future__ import annotations

import asyncio

from autograder.suites.lock import requirements as req
from autograder.suites.lock.harness.critical_sections import start_resending
from autograder.testkit import Cluster, scenario, within

_LIMIT = 60.0  # seconds; rule 2 allows 5 s for each acquire, and each fault may cost another try


@scenario("drop", "delay", faults=1)
async def two_clients(cluster: Cluster) -> None:
    """Two clients each acquire and release a lock. Only one may hold it at a time.

    A put raises Maybe if the store receives it a second time and rejects it.
    """
    _, sections = await start_resending(cluster, 2)
    visits = asyncio.gather(*(sections.visit(client, "a") for client in sections.clients))
    with req.ACQUIRES.checking():
        await within(_LIMIT, visits, sections.describe_waiters)
    sections.check()
