"""The txn-rw-register workload: transactions read registers and write unique values to them."""

from __future__ import annotations

from typing import ClassVar, Literal

from autograder.maelstrom.rpc import Reply
from autograder.maelstrom.workloads.transactions import Transactions, rpc


class TxnOk(Reply, frozen=True):
    """The requested operations in order, with the results of the reads filled in."""

    may_be_empty: ClassVar[bool] = False
    txn: list[tuple[Literal["r", "w"], int, int | None]]


class TxnRwRegister(Transactions):
    """A `Workload` of transactions that read and write registers, checked against the level `model`."""

    name = "txn-rw-register"
    verb = "w"
    rpc = rpc(TxnOk, '[["r", 3, 1], ["w", 3, 5]]', "txn-rw-register")
