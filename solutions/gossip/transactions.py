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
        # BEGIN SOLUTION
        self._journal = Journal(self.disk)
        self._values: dict[int, Any] = {}
        for changed in self._journal.entries():
            self._values.update(changed)  # pairs of key and value
        # END SOLUTION

    @handler
    async def txn(self, request: Txn) -> TxnOk:
        """Execute a transaction in isolation, and make it durable before replying.

        Raises:
            MalformedRequest: An operation is unknown, or appends to a value that is not a list. The
                transaction has no effect.
        """
        # BEGIN SOLUTION
        # Expose no write until the transaction is valid and durable.
        # This handler never awaits, so transactions run one at a time and need no locks.
        changed: dict[int, Any] = {}
        # A ChainMap writes only to `changed`, and reads from there first.
        values = ChainMap(changed, self._values)
        results = [_execute(values, micro) for micro in request.txn]
        if changed:
            # One entry holds all the writes, so a crash keeps all of them or none.
            self._journal.add(list(changed.items()))
        self._values.update(changed)
        return TxnOk(results)
        # END SOLUTION


# BEGIN SOLUTION
def _execute(values: MutableMapping[int, Any], micro: Micro) -> Micro:
    """Execute one operation and return it as it appears in the reply."""
    verb, key, value = micro
    match verb:
        case "r":
            return verb, key, values.get(key)
        case "w":
            values[key] = value
        case "append" if isinstance(before := values.get(key, []), list):
            # Copy the list, because the committed state or an earlier read may share it.
            values[key] = [*before, value]
        case _:
            raise MalformedRequest(f"cannot apply {verb!r:.80} to key {key}")
    return micro


# END SOLUTION
