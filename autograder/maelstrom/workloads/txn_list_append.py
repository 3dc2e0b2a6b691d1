"""The txn-list-append workload: transactions append unique elements to lists and read whole lists."""

from __future__ import annotations

from typing import ClassVar, Literal

from autograder.maelstrom.rpc import Reply
from autograder.maelstrom.workloads.transactions import Transactions, rpc


class TxnOk(Reply, frozen=True):
    """The requested operations in order, with the results of the reads filled in."""

    may_be_empty: ClassVar[bool] = False
    txn: list[tuple[Literal["r", "append"], int, list[int] | int | None]]


class TxnListAppend(Transactions):
    """A `Workload` of transactions that read and append to lists, checked against the level `model`."""

    name = "txn-list-append"
    verb = "append"
    rpc = rpc(TxnOk, '[["r", 3, [1, 2]], ["append", 3, 5]]', "txn-list-append")
