"""Atomic, durable and strictly serializable transactions on a single node."""

from __future__ import annotations

from collections import ChainMap
from collections.abc import MutableMapping
from dataclasses import dataclass
from typing import Any

from labs.node import MalformedRequest, Message, Node, Request, handler
from gossip.journal import Journal

Micro = tuple[str, int, Any]  # ("r", key, None), ("w", key, value) or ("append", key, value)


@dataclass(frozen=True)
class TxnOk(Message):
    """A committed transaction's operations in their original order, with the reads filled in."""

    txn: list[Micro]


@dataclass(frozen=True)
class Txn(Request[TxnOk]):
    """A request to execute a list of operations as one transaction."""

    txn: list[Micro]


class TransactionStore(Node):
    """A key/value store. A key holds None at first, then its last write or its appended values."""

    def __init__(self) -> None:
        raise NotImplementedError("TransactionStore.__init__ is not implemented")

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction in isolation, and make it durable before replying.

        Raises:
            MalformedRequest: An operation is unknown, or appends to a value that is not a list. The
                transaction has no effect.
        """
        raise NotImplementedError("TransactionStore.txn is not implemented")


# Your code here.
