"""Totally available transactions on several nodes, with read committed isolation."""

from __future__ import annotations

import asyncio
from collections import ChainMap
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


class CommittedStore(Node):
    """One replica of an eventually consistent key/value store. Every key starts as None."""

    def __init__(self) -> None:
        raise NotImplementedError("CommittedStore.__init__ is not implemented")

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        raise NotImplementedError("CommittedStore.main is not implemented")

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction without waiting for peers, and make it durable before replying.

        A transaction reads only its own writes and the final writes of committed transactions.
        There must be no cycle of transactions in which each reads or overwrites a write of the
        previous one.

        Raises:
            MalformedRequest: An operation is not a read or a write. The transaction has no effect.
        """
        raise NotImplementedError("CommittedStore.txn is not implemented")

    # Handlers for your messages, and helper methods.
    # Your code here.


# Your code here.
