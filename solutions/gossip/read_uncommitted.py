"""Totally available transactions on several nodes, with read uncommitted isolation."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from labs.node import MalformedRequest, Message, Node, Request, RPCError, handler
from gossip.journal import Journal

Micro = tuple[str, int, int | None]  # ("r", key, None) or ("w", key, value)
# BEGIN SOLUTION
# Design: last-write-wins registers, ordered by Lamport timestamps.
#
# A node commits a transaction locally and replicates its writes in the background. All writes of a
# transaction share one timestamp, so two transactions are ordered the same way on every key and at
# every node, in whatever order their writes arrive. That rules out dirty writes (G0).

_TIMEOUT = 0.4  # seconds to wait for a peer's acknowledgment
_RETRY_DELAY = 0.1  # seconds between attempts
_MAX_BATCH = 100  # maximum number of writes per message
# END SOLUTION


@dataclass(frozen=True)
class TxnOk(Message):
    """A committed transaction's operations in their original order, with the reads filled in."""

    txn: list[Micro]


@dataclass(frozen=True)
class Txn(Request[TxnOk]):
    """A request to execute a list of operations as one transaction."""

    txn: list[Micro]


# BEGIN SOLUTION AND INTERFACE: The messages between your nodes.
@dataclass(frozen=True)
class Write:
    """A write, with its transaction's timestamp: a logical time and a node id."""

    key: int
    value: int | None
    stamp: tuple[int, str]


@dataclass(frozen=True)
class StoreOk(Message):
    """The acknowledgment that the writes are durable."""


@dataclass(frozen=True)
class Store(Request[StoreOk]):
    """A request to replicate writes, which may be duplicates."""

    writes: list[Write]


# END SOLUTION


class UncommittedStore(Node):
    """One replica of an eventually consistent key/value store. Every key starts as None."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._clock = 0  # a Lamport clock: the highest logical time seen so far
        self._latest: dict[int, Write] = {}
        self._outboxes = {peer: _Outbox() for peer in self.peers if peer != self.id}
        self._journal = Journal(self.disk)
        for entry in self._journal.entries():
            self._recover([Write(key, value, (time, node)) for key, value, [time, node] in entry])
        # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        await asyncio.gather(*(self._replicate_to(peer) for peer in self._outboxes))
        await super().main()  # for a node without peers
        # END SOLUTION

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction without waiting for peers, and make it durable before replying.

        If two transactions write the same keys, the same transaction must eventually win all of
        those keys, on all nodes.
        """
        # BEGIN SOLUTION
        # Validate first, because the loop below writes in place and cannot be undone.
        if unknown := [verb for verb, _, _ in request.txn if verb not in ("r", "w")]:
            raise MalformedRequest(f"{unknown[0]!r:.80} is neither a read nor a write")
        self._clock += 1
        stamp = self._clock, self.id
        results: list[Micro] = []
        written: dict[int, Write] = {}  # the last write to each key
        for verb, key, value in request.txn:
            if verb == "w":
                self._latest[key] = written[key] = Write(key, value, stamp)
                results.append((verb, key, value))
            else:
                latest = self._latest.get(key)
                results.append((verb, key, latest.value if latest else None))
        if written:
            self._publish(list(written.values()))
        return TxnOk(results)
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: Handlers for your messages, and helper methods.
    @handler
    async def store(self, request: Store) -> StoreOk:
        """Apply a peer's writes. For each key, the write with the greater timestamp wins."""
        fresh = [write for write in request.writes if self._is_newer(write)]
        if fresh:
            self._persist(fresh)
            self._merge(fresh)
        return StoreOk()

    def _publish(self, writes: list[Write]) -> None:
        """Write to the journal, then queue the writes for every peer."""
        self._persist(writes)
        for outbox in self._outboxes.values():
            outbox.add(writes)

    def _persist(self, writes: list[Write]) -> None:
        self._journal.add([(write.key, write.value, write.stamp) for write in writes])

    def _merge(self, writes: list[Write]) -> None:
        for write in writes:
            time, _ = write.stamp
            # Later local writes must outrank this one, or peers would discard them.
            self._clock = max(self._clock, time)
            if self._is_newer(write):
                self._latest[write.key] = write

    def _is_newer(self, write: Write) -> bool:
        latest = self._latest.get(write.key)
        # The node id breaks ties between equal times, so every replica picks the same winner.
        return latest is None or latest.stamp < write.stamp

    def _is_local(self, write: Write) -> bool:
        _, origin = write.stamp
        return origin == self.id

    def _recover(self, writes: list[Write]) -> None:
        """Replay a journal entry. Local writes are resent, because acknowledgments are not stored."""
        self._merge(writes)
        local = [write for write in writes if self._is_local(write)]
        for outbox in self._outboxes.values():
            outbox.add(local)

    async def _replicate_to(self, peer: str) -> None:
        outbox = self._outboxes[peer]
        while True:
            writes = await outbox.next_batch()
            try:
                await self.call(peer, Store(writes), _TIMEOUT)
            except RPCError:
                await asyncio.sleep(_RETRY_DELAY)
                continue
            outbox.remove(len(writes))

    # END SOLUTION


# BEGIN SOLUTION
class _Outbox:
    """Writes that a peer has not acknowledged."""

    def __init__(self) -> None:
        self._writes: list[Write] = []
        self._filled = asyncio.Event()

    def add(self, writes: list[Write]) -> None:
        self._writes += writes
        if self._writes:
            self._filled.set()

    async def next_batch(self) -> list[Write]:
        """Wait until the outbox is not empty, then return the oldest batch."""
        await self._filled.wait()
        return self._writes[:_MAX_BATCH]

    def remove(self, count: int) -> None:
        """Remove an acknowledged batch, but nothing that was added while it was in flight."""
        del self._writes[:count]
        if not self._writes:
            self._filled.clear()


# END SOLUTION
