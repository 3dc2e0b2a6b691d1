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


# The messages between your nodes.
# Your code here.


class UncommittedStore(Node):
    """One replica of an eventually consistent key/value store. Every key starts as None."""

    def __init__(self) -> None:
        raise NotImplementedError("UncommittedStore.__init__ is not implemented")

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        raise NotImplementedError("UncommittedStore.main is not implemented")

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction without waiting for peers, and make it durable before replying.

        If two transactions write the same keys, the same transaction must eventually win all of
        those keys, on all nodes.
        """
        raise NotImplementedError("UncommittedStore.txn is not implemented")

    # Handlers for your messages, and helper methods.
    # Your code here.


# Your code here.
