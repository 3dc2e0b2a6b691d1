"""The output of `autograder check`: text and JSON."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import Any

from msgspec.structs import replace

from autograder.base.error_codes import error_name
from autograder.base.sanitize import MAX_EVIDENCE, line
from autograder.base.verdict import Verdict
from autograder.base.wording import counted
from autograder.checkers import Operation
from autograder.checkers.explanations import duration, explain_counterexample
from autograder.checkers.histories.edn import Atom
from autograder.checkers.histories.entries import ParsedEntry
from autograder.checkers.histories.hints import hints
from autograder.checkers.histories.recording import Record
from autograder.checkers.histories.result import Judged
from autograder.checkers.histories.steps import TXN
from autograder.checkers.histories.values import brief, render
from autograder.checkers.model import ABORTED, MISSING

_MAX_LISTED = 20  # the maximum number of operations listed for an order or a counterexample
_MAX_VALUE_LENGTH = 200  # the maximum length of a value, in characters
VERDICT_LABELS = {Verdict.PASS: "RIGHT", Verdict.FAIL: "WRONG", Verdict.UNKNOWN: "UNDECIDED"}


def verdict_line(judged: Judged) -> str:
    """Return the first line of the output: the verdict, with a short summary."""
    finding, number = judged.finding, counted(len(judged.operations), "operation")
    if finding.verdict is Verdict.FAIL:
        summary = f"{number}, not {_guarantee(judged)}"
    elif finding.verdict is Verdict.UNKNOWN:
        summary = finding.sentence + ("; a greater --budget may help" if finding.states else "")
    elif judged.proven:
        summary = f"{number}, {_guarantee(judged)}"
    else:
        level = judged.what.removesuffix(" database")
        summary = f"{number}, and no anomaly that {level} forbids was found (this is not a proof)"
    return f"{VERDICT_LABELS[finding.verdict]}: {summary}"


def _guarantee(judged: Judged) -> str:
    if judged.model is None:
        return f"valid for a {judged.what}"
    return f"linearizable as a {judged.what}"


def detail_lines(judged: Judged, whole: bool = False) -> Iterator[str]:
    """Yield the lines after the verdict: the conflicting operations or a valid order, then notes.

    A long order is truncated unless `whole` is true.
    """
    if judged.finding.verdict is Verdict.FAIL:
        yield line(explanation(judged), MAX_EVIDENCE)
        yield from _rows(judged, judged.evidence, _MAX_LISTED)
        if judged.related:
            yield "Related operations:"
            yield from _rows(judged, judged.related, _MAX_LISTED)
    elif judged.order:
        yield "A valid commit order:" if judged.model is None else "A linearization:"
        yield from _rows(judged, judged.order, len(judged.order) if whole else _MAX_LISTED)
    for note in _notes(judged):
        yield line(f"note: {note}", MAX_EVIDENCE)


def as_json(judged: Judged) -> dict[str, Any]:
    """Return the result in the form that book/own_system.md describes."""
    wrong = judged.finding.verdict is Verdict.FAIL

    def located(operations: Sequence[Operation]) -> list[dict[str, Any]]:
        return [
            {
                "client": record.operation.client,
                "operation": _describe(record),
                "lines": [entry.line for entry in _entries(record)],
            }
            for record in map(judged.record, operations)
        ]

    return {
        "verdict": VERDICT_LABELS[judged.finding.verdict].lower(),
        "message": explanation(judged) if wrong else verdict_line(judged).partition(": ")[2],
        "proven": wrong or (judged.proven and judged.finding.verdict is Verdict.PASS),
        "operations": len(judged.operations),
        "evidence": located(judged.evidence),
        "related": located(judged.related),
        "order": located(judged.order),
        "notes": _notes(judged),
    }


def explanation(judged: Judged) -> str:
    """Describe the violation in one sentence that refers to lines of the file."""
    finding, model = judged.finding, judged.model
    if judged.first is not None:
        where = judged.record(judged.first).last.where
        return f"the history is linearizable up to the result in {where}, which is impossible at that point"
    if model is None:
        return finding.sentence
    wording = FileWording(judged)
    evidence = tuple(wording.display(each) for each in finding.evidence)
    history = [_with_client_label(each) for each in judged.operations] if model.denied else ()
    return explain_counterexample(evidence, model, history, wording)


class FileWording:
    """The wording for explaining a violation in terms of the user's history file.

    It refers to operations by line number, and mentions only times that the file contains.
    """

    def __init__(self, judged: Judged) -> None:
        self._judged = judged
        self._records: dict[int, Record] = {}

    def display(self, operation: Operation) -> Operation:
        """Return a copy of an operation that prints in the notation of the history file."""
        record = self._judged.record(operation)
        shown = _with_client_label(operation)
        nil = Atom(render(None, record.start.notation), None)
        if shown.name == "read" and shown.result is None and shown.error in (None, MISSING.code):
            shown = replace(shown, result=nil, error=None)
        if shown.name in ("acquire", "release") and shown.args == (None,):
            shown = replace(shown, args=(Atom("the lock", None),))
        self._records[id(shown)] = record
        return shown

    def when(self, operation: Operation) -> str:
        return self._records[id(operation)].last.where

    def after(self, first: Operation, second: Operation) -> str:
        end, start = self._records[id(first)].returned, self._records[id(second)].invoked
        gap = (start.nanoseconds - end.nanoseconds + 500) // 1_000 if start and end else 0
        return f"{duration(gap)} after" if gap > 0 else "after"


def _with_client_label(operation: Operation) -> Operation:
    return replace(operation, client=_label(operation.client))


def _label(client: str) -> str:
    return f"process {client}" if client.isdigit() else client


def _notes(judged: Judged) -> list[str]:
    wrong = judged.finding.verdict is Verdict.FAIL
    return list(dict.fromkeys([*judged.recording.notes, *(hints(judged) if wrong else ())]))


def _rows(judged: Judged, operations: Sequence[Operation], most: int) -> Iterator[str]:
    for operation in operations[:most]:
        record = judged.record(operation)
        where = " to ".join(map(_locate, _entries(record)))
        who = line(_label(operation.client), 40)
        if judged.model is None:
            who = f"T{judged.position(operation)} of {who}"
        yield line(f"  {where}: {who}: {_describe(record)}{_times(record)}", MAX_EVIDENCE)
    if len(operations) > most:
        yield f"  and {len(operations) - most:,} more"


def _entries(record: Record) -> list[ParsedEntry]:
    return [record.start] if record.last is record.start else [record.start, record.last]


def _locate(entry: ParsedEntry) -> str:
    return f"{entry.where} (index {entry.index})" if type(entry.index) is int else entry.where


def _times(record: Record) -> str:
    if record.invoked and record.returned:
        return f"  ({record.invoked} to {record.returned})"
    if record.invoked or record.returned:
        return f"  (from {record.invoked})" if record.invoked else f"  (until {record.returned})"
    return ""


def _describe(record: Record) -> str:
    """Describe an operation and its outcome with the values as the file has them."""
    operation, notation = record.operation, record.start.notation
    succeeded = operation.returned is not None and operation.error is None
    result = operation.result
    if operation.name == TXN:
        steps = (
            f"{verb} {brief(key, notation)}"
            + (f" {brief(value, notation, _MAX_VALUE_LENGTH)}" if succeeded or verb != "r" else "")
            for verb, key, value in (result if succeeded else operation.args)
        )
        request, result = ", ".join(steps), None
    else:
        args = () if operation.args == (None,) and operation.name != "write" else operation.args
        request = " ".join(
            [operation.name, *(brief(arg, notation, _MAX_VALUE_LENGTH) for arg in args)]
        )
    if operation.returned is None:
        return f"{request} -> unknown outcome"
    if operation.error is not None:
        reason = "" if operation.error == ABORTED else f" with {error_name(operation.error)}"
        return f"{request} -> failed{reason}"
    has_value = result is not None or operation.name in ("read", "get")
    return f"{request} -> {brief(result, notation, _MAX_VALUE_LENGTH) if has_value else 'ok'}"
