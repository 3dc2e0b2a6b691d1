"""The scenario of this lab for `autograder explore`. It does not need the student's `kv`."""

from __future__ import annotations

import asyncio

from autograder.catalog import SUITES
from autograder.suites.lock.critical_sections import start_on_store
from autograder.suites.support.fake_store import FakeStore, HandledRequest, ReplyMode
from autograder.testing import Cluster, scenario, within

_CLERK = f"{SUITES}/support/apps/store_clerk.py:ResendingClerk"
_LIMIT = 60.0  # seconds; rule 2 allows 5 s for each acquire, and each fault may cost another try


@scenario("drop", "delay", faults=1)
async def two_clients(cluster: Cluster) -> None:
    """Two clients each acquire and release a lock. Only one may hold it at a time.

    A put raises Maybe if the store receives it a second time and rejects it.
    """

    def maybe_if_repeated(asked: HandledRequest) -> ReplyMode:
        earlier = ((each.client, each.request) for each in store.requests[:-1])
        return ReplyMode(maybe=bool(asked.error) and (asked.client, asked.request) in earlier)

    store = FakeStore(cluster, maybe_if_repeated)
    store.ends_maybes = True
    sections = await start_on_store(cluster, store.id, _CLERK, 2)
    visits = asyncio.gather(*(sections.visit(client, "a") for client in sections.clients))
    await within(_LIMIT, visits, sections.describe_waiters)
    sections.check()
