"""A grow-only counter stored in `seq-kv`, whose reads may be stale."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TypeVar

from labs.node import (
    CallTimeout,
    KeyDoesNotExist,
    Message,
    Node,
    PreconditionFailed,
    Request,
    handler,
)
from gossip.services import KV


@dataclass(frozen=True)
class AddOk(Message):
    """The acknowledgment of an addition, which now survives any crash of this node."""


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A request to add `delta`, which is never negative, to the counter."""

    delta: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The value of the counter."""

    value: int


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A request for the value of the counter."""


class Counter(Node):
    """One node of the counter. All state that must survive a crash is in `seq-kv`.

    Some time after the last addition, every node reads the sum of all additions.
    """

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # Each node writes its total to a key of its own, and a read adds up all the keys.
        self._kv = KV(self, "seq-kv")
        self._storing = asyncio.Lock()
        self._requested = 0  # the sum of the additions since the last start
        self._stored = 0  # the part of that sum that is in the store
        self._baseline: int | None = None  # the total from before the last start, once it is read
        # END SOLUTION

    @handler
    async def add(self, request: Add) -> AddOk:
        """Apply an addition, and acknowledge it once it is durable."""
        # BEGIN SOLUTION: More additions arrive during a write. Does each need its own write?
        self._requested += request.delta
        target = self._requested
        async with self._storing:
            # Group commit: a write covers all waiting additions, so ours may be stored already.
            while self._stored < target:
                await self._store(self._requested)
        return AddOk()
        # END SOLUTION

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return the sum of all nodes' additions, from the store's latest state."""
        # BEGIN SOLUTION: How can this node make sure that it does not read a stale state?
        # Only a write that changes the store brings our view up to date, hence the random value.
        await self._kv.write(f"{self.id} reads", self.random.getrandbits(64))
        nodes = sorted({*self.peers, self.id})
        return ReadOk(sum(await asyncio.gather(*map(self._count_of, nodes))))
        # END SOLUTION

    # BEGIN SOLUTION
    async def _count_of(self, node: str) -> int:
        """Return the total that a node has stored."""
        try:
            count: int = await self._kv.read(node)
        except KeyDoesNotExist:
            return 0
        return count

    async def _store(self, total: int) -> None:
        """Store the additions since the last start, up to the sum `total`, or refresh the baseline.

        A request that timed out may have been applied, or may be applied later. Compare-and-set
        ensures that it is never applied twice or after a newer one. The same request is retried
        until its outcome is known.
        """
        if self._baseline is None:
            self._baseline = await _retry(lambda: self._count_of(self.id))
        old, new = self._baseline + self._stored, self._baseline + total
        try:
            await _retry(lambda: self._kv.cas(self.id, old, new, create=True))
        except PreconditionFailed:
            found = await _retry(lambda: self._count_of(self.id))
            # Only this node writes the key, so if it holds `new`, the total is already correct.
            if found != new:  # a delayed request from before the crash was applied
                self._baseline = found - self._stored
                return
        self._stored = total

    # END SOLUTION


# BEGIN SOLUTION
_ResultT = TypeVar("_ResultT")


async def _retry(call: Callable[[], Awaitable[_ResultT]]) -> _ResultT:
    """Retry a call until it does not time out."""
    while True:
        try:
            return await call()
        except CallTimeout:
            continue


# END SOLUTION
