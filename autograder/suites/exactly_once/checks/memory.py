"""The checks of the growth of the server's memory."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from functools import partial

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness.store import Clerk, Store
from autograder.suites.support.scenarios.scripts import log_step
from autograder.suites.support.stores.leaks import check_no_leak, long_string
from autograder.testkit import Requirement

_BURST = 500  # clerks whose requests arrive together


@asynccontextmanager
async def limit_growth(
    store: Store,
    at_most: int,
    burst: int = _BURST,
    requirement: Requirement = req.BOUNDED_MEMORY,
    emptied: str | None = None,
) -> AsyncIterator[None]:
    """Check that the server's memory grows by at most `at_most` bytes during the block.

    Before measuring, it warms up the server with batches of `burst` simultaneous requests, so that
    the heap space for handling such a batch doesn't count as growth. If the limit is exceeded, it
    first checks that the key `emptied` is empty, because a wrong current value is not a leak.
    """
    first = store.clerks[:burst]
    for _ in range(3):
        await store.at_once(clerk.get("") for clerk in first)
    before = await _idle_memory(store)
    yield
    grown = await _idle_memory(store) - before
    if grown > at_most and emptied is not None:
        await store.clerks[0].must_get(emptied, "")
    requirement.check(
        grown <= at_most, f"the server's memory grew by {grown:,} bytes; the limit is {at_most:,}"
    )


async def _idle_memory(store: Store) -> int:
    """Return the server's memory use in bytes, after it has handled all requests."""
    # A process retains its last message until the next one arrives, so send a small one that
    # belongs to no clerk.
    body = {"type": "get", "key": "", "client": "test", "number": 1}
    await store.cluster.call(store.server, body)
    return store.cluster.memory(store.server)


def batches(clerks: list[Clerk], size: int = _BURST) -> Iterator[list[Clerk]]:
    """Split the clerks into batches of at most `size`."""
    for first in range(0, len(clerks), size):
        yield clerks[first : first + size]


async def check_freed_by_next_request(store: Store) -> None:
    """Check that a request of any type frees a long reply, and that its own long key is not kept."""
    long_key = long_string("key")

    async def append_and_proceed(n: int) -> None:
        for type in ("get", "put", "append"):
            client = f"{type} {n}".rjust(30, "_")
            log_step(
                store.cluster,
                f"a new clerk appends to a long value, and calls {type} with a long key",
            )
            await store.send(client, 1, "put", "long", long_string(client))
            await store.send(client, 2, "append", "long", ".")
            await store.send(client, 3, type, long_key)

    await check_no_leak(
        store.cluster, append_and_proceed, partial(_idle_memory, store), req.FREES_REPLIES
    )
