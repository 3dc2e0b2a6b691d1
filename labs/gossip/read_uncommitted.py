"""Totally available transactions on several nodes, with read uncommitted isolation."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from labs.node import MalformedRequest, Message, Node, Request, RPCError, handler
from gossip.journal import Journal

Micro = tuple[str, int, int | None]  # ("r", key, None) or ("w", key, value)
# Your code here.


@dataclass(frozen=True)
class TxnOk(Message):
    """A committed transaction's operations in their original order, with the reads filled in."""

    txn: list[Micro]


@dataclass(frozen=True)
class Txn(Request[TxnOk]):
    """A request to execute a list of operations as one transaction."""

    txn: list[Micro]


# Clients never send the following messages, so you may change them.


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


class UncommittedStore(Node):
    """One replica of an eventually consistent key/value store. Every key starts as None."""

    def __init__(self) -> None:
        raise NotImplementedError("UncommittedStore.__init__ is not implemented")

    async def main(self) -> None:
        """Send this node's writes to every peer, retrying until the peer acknowledges them."""
        raise NotImplementedError("UncommittedStore.main is not implemented")

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction without waiting for peers, and make it durable before replying.

        If two transactions write the same keys, the same transaction must eventually win all of
        those keys, on all nodes.

        Raises:
            MalformedRequest: An operation is not a read or a write. The transaction has no effect.
        """
        raise NotImplementedError("UncommittedStore.txn is not implemented")

    @handler
    async def store(self, request: Store) -> StoreOk:
        """Apply a peer's writes. For each key, the write with the greater timestamp wins."""
        raise NotImplementedError("UncommittedStore.store is not implemented")

    # Your helper methods.
    # Your code here.


# Your code here.
