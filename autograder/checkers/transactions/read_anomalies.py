"""Anomalies that a single read or transaction reveals, without a dependency graph."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

from autograder.base.error_codes import error_name
from autograder.checkers.history import Operation
from autograder.checkers.transactions.transaction import (
    READ,
    Anomaly,
    MicroOp,
    Status,
    Transaction,
    TransactionIndex,
    Write,
    format_read,
    reply_mismatch,
    values_of,
)


def malformed_replies(history: list[Operation], lists: bool) -> Iterator[Anomaly]:
    """Yield an anomaly for each reply with missing, extra or altered micro-operations."""
    for op in history:
        if op.name == "txn" and op.returned is not None and op.error is None:
            why = reply_mismatch(op, lists)
            if why:
                client = f"process {op.client}" if op.client.isdigit() else op.client
                sentence = f"{op.node or 'the node'} sent {client} a malformed reply: {why}"
                yield Anomaly("malformed-reply", sentence, (op,))


def invalid_reads(index: TransactionIndex, future_reads: bool = False) -> Iterator[Anomaly]:
    """Yield an anomaly for each read that returned a value that it should not have seen.

    The kinds are garbage reads, duplicate elements, reads of an aborted transaction's write (G1a),
    and reads of a write that its own transaction later replaced (G1b).
    """
    for txn in index.committed():
        for micro in txn.micros:
            if micro.verb == READ and micro.value is not None:
                yield from _check_read(index, txn, micro, future_reads)


def _check_read(
    index: TransactionIndex, reader: Transaction, micro: MicroOp, future_reads: bool = False
) -> Iterator[Anomaly]:
    values = values_of(micro.value)
    if len(set(values)) < len(values):
        duplicate = next(value for value in values if values.count(value) > 1)
        yield _anomaly(
            "duplicate-elements",
            f"{_describe_read(micro)}, which contains {duplicate!r} twice",
            reader,
        )
    for value in values:
        write = index.writes.get((micro.key, value))
        if write is None:
            yield _anomaly(
                "garbage-read",
                f"{_describe_read(micro)}, but no transaction wrote {value!r} to that key",
                reader,
            )
        else:
            writer = write.by
            if not future_reads and writer.operation.invoked > (reader.operation.returned or 0):
                message = f"{_describe_read(micro)} before its writer, {writer}, was invoked"
                yield _anomaly("garbage-read", message, reader, writer)
            yield from _check_value(reader, micro, value, write, value == values[-1])


def _check_value(
    reader: Transaction, micro: MicroOp, value: Any, write: Write, newest: bool
) -> Iterator[Anomaly]:
    """Check one value of a read for G1a and G1b. `newest` is true for the read's last value."""
    writer = write.by
    if writer is reader:
        return
    if writer.status is Status.ABORTED:
        error = f"{writer}, which ended with {error_name(writer.operation.error or 0)}"
        yield _anomaly(
            "G1a", f"{_describe_read(micro)}: {value!r} was written by {error}", reader, writer
        )
    elif newest and not write.last:
        last = [txn.value for txn in writer.writes() if txn.key == micro.key][-1]
        message = f"{value!r} was written by {writer}, which then wrote {last!r}"
        yield _anomaly("G1b", f"{_describe_read(micro)}: {message}", reader, writer)


def internal_inconsistencies(index: TransactionIndex, lists: bool) -> Iterator[Anomaly]:
    """Yield reads that contradict the transaction's own writes or its earlier reads."""
    for txn in index.committed():
        wrote: dict[Any, list[Any]] = {}
        earlier_reads: dict[Any, Any] = {}
        later_writes = {(micro.key, micro.value) for micro in txn.writes()}
        for micro in txn.micros:
            key = micro.key
            if micro.verb != READ:
                wrote.setdefault(key, []).append(micro.value)
                later_writes.discard((key, micro.value))
                continue
            mine = wrote.get(key, [])
            values = list(values_of(micro.value))
            if any((key, value) in later_writes for value in values):
                yield _anomaly(
                    "garbage-read", f"{_describe_read(micro)} before writing that value itself", txn
                )
            if mine and not _sees_own_writes(values, mine, lists):
                message = f"{_describe_read(micro)} after writing {mine[-1]!r} to that key itself"
                yield _anomaly("own-write-unseen", message, txn)
                continue
            base = values[: len(values) - len(mine)] if lists else values
            if key in earlier_reads and (lists or not mine) and earlier_reads[key] != base:
                message = (
                    f"{_describe_read(micro)} after it had read {format_read(earlier_reads[key])}"
                )
                yield _anomaly("unrepeatable-read", message, txn)
            earlier_reads[key] = base


def _sees_own_writes(values: list[Any], mine: list[Any], lists: bool) -> bool:
    """Return whether a read reflects its transaction's earlier writes (for a list: all, in order)."""
    if not lists:
        return values == mine[-1:]
    own = set(mine)
    return [value for value in values if value in own] == mine


def _describe_read(micro: MicroOp) -> str:
    return f"read {format_read(micro.value)} from key {micro.key}"


def _anomaly(name: str, message: str, reader: Transaction, *others: Transaction) -> Anomaly:
    """Build an anomaly whose message has `reader` as its subject."""
    by_number = sorted({txn.number: txn.operation for txn in (reader, *others)}.items())
    return Anomaly(name, f"{reader} {message}", tuple(operation for _, operation in by_number))
