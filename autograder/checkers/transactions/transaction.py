"""Parsing and indexing of the transactions in a history."""

from __future__ import annotations

import enum
from collections.abc import Iterable, Iterator, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

from autograder.base.wording import short
from autograder.checkers.calls import is_open
from autograder.checkers.finding import Dependency, InvalidHistory
from autograder.checkers.history import Operation

READ, APPEND, WRITE = "r", "append", "w"


class MicroOp(NamedTuple):
    """A micro-operation: one read, write or append of a key, with the value read or written."""

    verb: str
    key: Any
    value: Any


class Status(enum.Enum):
    """The outcome of a transaction. An open transaction may or may not have committed."""

    COMMITTED = "committed"
    ABORTED = "aborted"
    OPEN = "open"


class Anomaly(NamedTuple):
    """An anomaly's name and explanation, with the operations that demonstrate it."""

    name: str
    sentence: str
    evidence: tuple[Operation, ...]
    cycle: tuple[Dependency, ...] = ()


@dataclass(eq=False, slots=True)
class Transaction:
    """A transaction, numbered by its position in the history.

    `micros` come from the reply if the transaction committed, and from the request otherwise.
    """

    number: int
    operation: Operation
    status: Status
    micros: tuple[MicroOp, ...]

    def writes(self) -> Iterator[MicroOp]:
        """Yield the writes and appends in program order."""
        return (micro for micro in self.micros if micro.verb != READ)

    def __str__(self) -> str:
        client = self.operation.client  # Jepsen's clients are numbers
        return f"T{self.number} of {'process ' if client.isdigit() else ''}{client}"


class Write(NamedTuple):
    """The writer of a value, and whether this was its last write to the key."""

    by: Transaction
    last: bool


@dataclass(eq=False, slots=True)
class TransactionIndex:
    """All transactions of a history, with their writes indexed by key and value."""

    transactions: list[Transaction]
    writes: dict[tuple[Any, Any], Write] = field(default_factory=dict)
    members: set[int] = field(default_factory=set)  # the transactions that count as committed

    def committed(self) -> Iterator[Transaction]:
        """Yield the transactions whose commit was acknowledged."""
        return (txn for txn in self.transactions if txn.status is Status.COMMITTED)

    def writer(self, key: Any, value: Any) -> Transaction | None:
        """Return the transaction that wrote a value to a key, or None unless it counts as committed."""
        write = self.writes.get((key, value))
        return write.by if write is not None and write.by.number in self.members else None


def index_transactions(history: Iterable[Operation], open_count: bool) -> TransactionIndex:
    """Index the transactions of a history.

    If `open_count` is true, an open transaction counts as committed once a committed one reads from it.

    Raises:
        InvalidHistory: If the same value is written to a key twice.
    """
    operations = (item for item in history if item.name == "txn")
    index = TransactionIndex([parse_transaction(n, item) for n, item in enumerate(operations)])
    for item in index.transactions:
        _index_writes(index, item)
    index.members = {item.number for item in index.committed()}
    if open_count:
        index.members |= _observed_open_transactions(index)
    return index


def parse_transaction(number: int, operation: Operation) -> Transaction:
    """Convert an operation to a transaction, using its reply if it committed."""
    status = Status.COMMITTED
    if is_open(operation):
        status = Status.OPEN
    elif operation.error is not None:
        status = Status.ABORTED
    micros = operation.result if status is Status.COMMITTED else operation.args
    return Transaction(number, operation, status, tuple(MicroOp(*micro) for micro in micros))


def _index_writes(index: TransactionIndex, txn: Transaction) -> None:
    last = {micro.key: micro.value for micro in txn.writes()}
    for micro in txn.writes():
        name = micro.key, micro.value
        if name in index.writes:
            raise InvalidHistory(
                f"{txn.operation} writes a value that was already written to that key"
            )
        index.writes[name] = Write(txn, last[micro.key] == micro.value)


def _observed_open_transactions(index: TransactionIndex) -> set[int]:
    """Return the numbers of the open transactions that a committed transaction read from."""
    numbers = set()
    for txn in index.committed():
        for micro in txn.micros:
            if micro.verb == READ:
                for value in values_of(micro.value):
                    write = index.writes.get((micro.key, value))
                    if write is not None and write.by.status is Status.OPEN:
                        numbers.add(write.by.number)
    return numbers


def values_of(read: Any) -> Sequence[Any]:
    """Return a read's result as a sequence: a list's elements, a register's value, or nothing."""
    if read is None:
        return ()
    return read if isinstance(read, list | tuple) else (read,)


def format_read(read: Any) -> str:
    """Format a read's result for a message."""
    return "nothing" if read is None or read == [] else short(read)


def reply_mismatch(operation: Operation, lists: bool) -> str:
    """Explain how a reply differs from the request with its reads filled in, or return ""."""
    request, reply = operation.args, operation.result
    if not isinstance(reply, list | tuple) or len(reply) != len(request):
        count = f"{len(reply)} operations" if isinstance(reply, list | tuple) else "none"
        return f"the request has {len(request)} operations, but the reply has {count}"
    for position, (expected, actual) in enumerate(zip(request, reply, strict=True), start=1):
        if not isinstance(actual, list | tuple) or len(actual) != 3:
            return f"operation {position} of the reply is {short(actual)}"
        if tuple(actual[:2]) != tuple(expected[:2]) or (
            expected[0] != READ and actual[2] != expected[2]
        ):
            return (
                f"operation {position} was {list(expected)} in the request, "
                f"but {short(list(actual))} in the reply"
            )
        if expected[0] == READ and not _has_read_type(actual[2], lists):
            return f"operation {position} of the reply reads {short(actual[2])}"
    return ""


def _has_read_type(value: Any, lists: bool) -> bool:
    """Return whether a read's result has the right type for a list or a register."""
    return value is None or isinstance(value, list | tuple) is lists
