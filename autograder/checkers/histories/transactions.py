"""Checking of recorded transactions against a consistency model."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import msgspec

from autograder.base.verdict import Verdict
from autograder.checkers import Operation
from autograder.checkers.histories.adapters import exact_operation, reject_independent_keys
from autograder.checkers.histories.edn import Atom
from autograder.checkers.histories.entries import BadHistory
from autograder.checkers.histories.recording import Record, Recording
from autograder.checkers.histories.result import Judged
from autograder.checkers.histories.values import Notation, render
from autograder.checkers.transactions.execution_search import find_witness
from autograder.checkers.transactions.judge import judge_transactions
from autograder.checkers.transactions.levels import LEVELS


def adapt_transactions(recording: Recording, level: str) -> list[Operation]:
    """Return one operation for each record, or raise `BadHistory` if dependencies cannot be inferred."""
    reject_independent_keys(recording, level)
    if LEVELS[level].order == "process" and not recording.has_processes:
        raise BadHistory(f"{level} needs a process in each event")
    lists = _uses_lists(recording)
    operations = []
    writers: dict[tuple[Any, Any], Record] = {}
    for record in recording.records:
        operation = exact_operation(record, recording.notation)
        args = tuple(_step(step, lists, recording.notation) for step in operation.args)
        for verb, key, value in args:
            if verb != "r":
                _check_write(record, (verb, key, value), lists, writers.get((key, value)))
                writers[key, value] = record
        result = None
        if operation.returned is not None and operation.error is None:
            result = [_step(step, lists, recording.notation) for step in operation.result]
        operations.append(msgspec.structs.replace(operation, args=args, result=result))
    return operations


def _uses_lists(recording: Recording) -> bool:
    operations = [record.operation for record in recording.records]
    verbs = {step[0] for operation in operations for step in operation.args}
    if verbs - {"r"}:
        return "append" in verbs
    results = (
        each.result for each in operations if each.returned is not None and each.error is None
    )
    return any(isinstance(step[2], list | tuple) for result in results for step in result)


def _step(step: tuple[str, Any, Any], lists: bool, notation: Notation) -> tuple[str, Any, Any]:
    """Convert one read or write of a transaction to the form that the isolation checker expects.

    A sequence stored in a register becomes an opaque `Atom`, because the checker would otherwise
    mistake it for a list of appends.
    """
    verb, key, value = step
    if not isinstance(value, tuple) or verb == "append":
        return verb, key, value
    return verb, key, list(value) if lists and verb == "r" else Atom(render(value, notation), value)


def _check_write(
    record: Record, step: tuple[str, Any, Any], lists: bool, other: Record | None
) -> None:
    entry, (verb, key, value) = record.start, step
    hint = "" if lists else "; --model multi-register accepts values that repeat"
    if lists and verb == "w":
        raise entry.bad("this transaction writes a register, but the history also appends to lists")
    if other is not None:
        raise entry.bad(
            f"{entry.show(value)} is written to the key {entry.show(key)} here and in "
            f"{other.start.where}, but consistency models need unique writes{hint}"
        )
    if value is None and not lists:
        raise entry.bad(f"a write of {entry.show(None)} repeats the initial value{hint}")


def check_transactions(
    recording: Recording, operations: list[Operation], name: str, budget: int
) -> Judged:
    """Look for anomalies and, where the model allows it, for an execution that proves there are none."""
    level, lists = LEVELS[name], _uses_lists(recording)
    finding, figures = judge_transactions(operations, name, lists)
    if level.order != "realtime" and "garbage-read" in figures["anomaly-types"]:
        finding, figures = judge_transactions(operations, name, lists, future_reads=True)
        if "garbage-read" not in figures["anomaly-types"]:
            recording.notes.append(
                "a transaction read a value before its writer was invoked; only models that respect "
                "real time, such as strict-serializable, forbid this"
            )
    judged = Judged(operations, f"{name} database", finding, recording, proven=False)
    if finding.verdict is not Verdict.PASS or "G-nonadjacent" not in level.forbids:
        return judged
    finding, order = find_witness(
        operations, level, lists, budget * (1 + len(operations) // 10_000)
    )
    return replace(judged, finding=finding, order=order, proven=True)
