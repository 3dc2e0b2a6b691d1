"""Totally available transactions on several nodes, with read committed isolation."""

from __future__ import annotations

import asyncio
from collections import ChainMap
from dataclasses import dataclass

from labs.node import MalformedRequest, Message, Node, Request, RPCError, handler
from gossip.journal import Journal

Micro = tuple[str, int, int | None]  # ("r", key, None) or ("w", key, value)
# BEGIN SOLUTION
# Design: last-write-wins registers, ordered by Lamport timestamps, with buffered writes.
#
# A node commits a transaction locally and replicates it in the background. Only the final writes of
# a committed transaction leave its buffer, which rules out aborted and intermediate reads (G1a,
# G1b). A transaction has a greater timestamp than every value that it reads or overwrites, so these
# dependencies cannot form a cycle (G0, G1c).

_TIMEOUT = 0.4  # seconds to wait for a peer's acknowledgment
_RETRY_DELAY = 0.1  # seconds between attempts
_MAX_BATCH = 50  # maximum number of transactions per message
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
class Commit:
    """A transaction's final value for each key, and its timestamp: a logical time and a node id."""

    stamp: tuple[int, str]
    values: list[tuple[int, int | None]]


@dataclass(frozen=True)
class ApplyOk(Message):
    """The acknowledgment that the transactions are durable."""


@dataclass(frozen=True)
class Apply(Request[ApplyOk]):
    """A request to replicate whole transactions, which may be duplicates."""

    commits: list[Commit]


# END SOLUTION


class CommittedStore(Node):
    """One replica of an eventually consistent key/value store. Every key starts as None."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._clock = 0  # a Lamport clock: the highest logical time seen so far
        self._values: dict[int, int | None] = {}
        self._stamps: dict[int, tuple[int, str]] = {}  # the timestamp of each key's value
        self._outboxes = {peer: _Outbox() for peer in self.peers if peer != self.id}
        self._journal = Journal(self.disk)
        for [time, node], values in self._journal.entries():
            self._recover(Commit((time, node), values))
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

        A transaction reads only its own writes and the final writes of committed transactions.
        There must be no cycle of transactions in which each reads or overwrites a write of the
        previous one.

        Raises:
            MalformedRequest: An operation is not a read or a write. The transaction has no effect.
        """
        # BEGIN SOLUTION
        # Expose no write until the whole transaction has committed.
        if unknown := [verb for verb, _, _ in request.txn if verb not in ("r", "w")]:
            raise MalformedRequest(f"{unknown[0]!r:.80} is neither a read nor a write")
        written: dict[int, int | None] = {}
        # A ChainMap writes only to `written`, and reads from there first.
        values = ChainMap(written, self._values)
        results: list[Micro] = []
        for verb, key, value in request.txn:
            if verb == "w":
                values[key] = value
            results.append((verb, key, values.get(key)))
        if written:
            # The timestamp is greater than that of every value the transaction read.
            self._commit(Commit((self._clock + 1, self.id), list(written.items())))
        return TxnOk(results)
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: Handlers for your messages, and helper methods.
    @handler
    async def apply(self, request: Apply) -> ApplyOk:
        """Apply a peer's transactions."""
        for commit in request.commits:
            if any(self._is_newer(key, commit.stamp) for key, _ in commit.values):
                self._persist_and_apply(commit)
        return ApplyOk()

    def _commit(self, commit: Commit) -> None:
        """Commit a local transaction and queue it for every peer."""
        self._persist_and_apply(commit)
        for outbox in self._outboxes.values():
            outbox.add(commit)

    def _persist_and_apply(self, commit: Commit) -> None:
        """Write a transaction to the journal, then make all its writes visible atomically."""
        self._journal.add([commit.stamp, commit.values])
        self._make_visible(commit)

    def _make_visible(self, commit: Commit) -> None:
        time, _ = commit.stamp
        # Later local transactions must outrank this one, because they may read or overwrite it.
        self._clock = max(self._clock, time)
        for key, value in commit.values:
            if self._is_newer(key, commit.stamp):
                self._values[key], self._stamps[key] = value, commit.stamp

    def _is_newer(self, key: int, stamp: tuple[int, str]) -> bool:
        # The node id breaks ties between equal times, so every replica picks the same winner.
        return key not in self._stamps or self._stamps[key] < stamp

    def _recover(self, commit: Commit) -> None:
        """Replay a journal entry. Local writes are resent, because acknowledgments are not stored."""
        self._make_visible(commit)
        _, origin = commit.stamp
        if origin == self.id:
            for outbox in self._outboxes.values():
                outbox.add(commit)

    async def _replicate_to(self, peer: str) -> None:
        outbox = self._outboxes[peer]
        while True:
            commits = await outbox.next_batch()
            try:
                await self.call(peer, Apply(commits), _TIMEOUT)
            except RPCError:
                await asyncio.sleep(_RETRY_DELAY)
                continue
            outbox.remove(len(commits))

    # END SOLUTION


# BEGIN SOLUTION
class _Outbox:
    """Transactions that a peer has not acknowledged."""

    def __init__(self) -> None:
        self._commits: list[Commit] = []
        self._filled = asyncio.Event()

    def add(self, commit: Commit) -> None:
        self._commits.append(commit)
        self._filled.set()

    async def next_batch(self) -> list[Commit]:
        """Wait until the outbox is not empty, then return the oldest batch."""
        await self._filled.wait()
        return self._commits[:_MAX_BATCH]

    def remove(self, count: int) -> None:
        """Remove an acknowledged batch, but nothing that was added while it was in flight."""
        del self._commits[:count]
        if not self._commits:
            self._filled.clear()


# END SOLUTION
