"""Measurement of the growth of the server's memory."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from functools import partial
from random import Random

from autograder.suites.exactly_once import requirements as req
from autograder.suites.exactly_once.harness import Clerk, Store
from autograder.suites.exactly_once.server_walks import DuplicateWalk, walk_server
from autograder.suites.support.memory_walk import LeakMonitor, long_string
from autograder.testing import Requirement

_BURST = 500  # clerks whose requests arrive together
_LONG_KEY = long_string("key")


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


class _MemoryWalk(DuplicateWalk):
    """A walk with long strings, none of which the server needs in the end."""

    def __init__(self, system: Store, number: int, monitor: LeakMonitor) -> None:
        super().__init__(system, number)
        self._monitor = monitor

    async def start(self, random: Random) -> None:
        await super().start(random)
        self._id = "{walk:_>24}/{clerk:_>5}"  # 30 characters, as the handout promises
        self.values = "", "a", long_string(f"a{self.number}")
        await self.run(self.new("c6", ("append", self.keys[0], long_string(f"b{self.number}"))))

    async def verify(self) -> None:
        random, key, new_key = Random(self.number), self.keys[0], f"new{self.number}"
        for client in self.clients[1:]:
            await self.run(self.new(client, ("append", key, ".")))
        for each in [*self.model.contents]:
            await self.run(self.new("c7", ("put", each, "")))
        endings = (
            *(("get", each) for each in (key, new_key, _LONG_KEY)),
            *(("put", each, "") for each in (key, _LONG_KEY)),
            *(("append", each, "") for each in (key, new_key)),
        )
        for client, last in {sent.client: sent for sent in self.outcomes}.items():
            if last.command[0] == "append" and self.outcomes[last]:  # the server may keep the reply
                await self.run(self.new(client, random.choice(endings)))
                if random.random() < 0.5:
                    await self._deliver(last)
        await self._monitor.check()


class _CrowdedWalk(DuplicateWalk):
    """A walk whose last duplicates arrive while the server has to keep over 64 MiB of replies."""

    async def verify(self) -> None:
        await self.run(self.new("c6", ("put", "large", "-" * 2**20)))
        await self.run(self.new("c7", ("append", "large", ".")))
        self.log("65 other clerks each append '' to that key")  # which spares copies of the value
        with self.system.lose_replies(65):
            for n in range(65):
                request = await self.send(self.new(f"c{200 + n}", ("append", "large", "")))
                await request.ends_within(0.1)
        await self.run(self.new("c8", ("append", "large", ".")))
        await super().verify()


async def walk_memory(store: Store, walks: int) -> None:
    """Run walks that detect a key, value or reply that is freed too late, or a reply freed too early.

    The server must be `TIDY`.
    """
    store.cluster.count_rounds()  # a leak adds up over the walks
    monitor = LeakMonitor(partial(_idle_memory, store), req.BOUNDED_MEMORY)
    await walk_server(store, partial(_MemoryWalk, monitor=monitor), walks, steps=4)
    await walk_server(store, lambda system, n: _CrowdedWalk(system, walks + n), 1, steps=2)
