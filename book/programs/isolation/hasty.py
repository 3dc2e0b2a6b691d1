"""A database without isolation: the operations of concurrent transactions interleave."""

import asyncio
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, Request, handler

Micro = tuple[str, int, Any]


@dataclass(frozen=True)
class TxnOk(Message):
    """A transaction's operations, including the results of its reads."""

    txn: list[Micro]


@dataclass(frozen=True)
class Txn(Request[TxnOk]):
    """A request to execute list operations: `["r", key, null]` and `["append", key, value]`."""

    txn: list[Micro]


class Hasty(Node):
    """A database that executes each operation after a 1 ms disk access, without locking."""

    def __init__(self) -> None:
        self.lists: dict[int, list[Any]] = {}

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        results: list[Micro] = []
        for op, key, value in request.txn:
            await asyncio.sleep(0.001)
            items = self.lists.setdefault(key, [])
            if op == "append":
                items.append(value)
            results.append((op, key, value if op == "append" else list(items)))
        return TxnOk(results)
