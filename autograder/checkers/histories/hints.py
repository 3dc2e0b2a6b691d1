"""Hints for a history that may be invalid because of the recording or the options, not the system."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import islice, permutations
from typing import Any

from msgspec import UNSET

from autograder.checkers import Operation
from autograder.checkers.calls import is_definite
from autograder.checkers.histories import edn
from autograder.checkers.histories.entries import ParsedEntry
from autograder.checkers.histories.result import Judged
from autograder.checkers.model import ABORTED

READS = ("read", "get")
EXAMINED = 20  # the maximum number of operations of the evidence to examine


def hints(judged: Judged) -> Iterator[str]:
    """Yield the hints for an invalid history."""
    model = judged.model
    yield from islice(_equal_times(judged), 1)
    if model is None:
        return
    if not judged.finding.fewest:
        yield "a greater --effort may find a minimal counterexample"
    if not model.keyed and _writes_only_pairs(judged):
        advice = (
            "pass --model cas-store" if "write" in model.operations else "check each key separately"
        )
        yield f"every written value is a pair; if it is [key value], {advice}"
    for operation in (*judged.evidence[:EXAMINED], *judged.related):
        entry = judged.record(operation).last
        if operation.error == ABORTED and _is_indefinite(entry.error, entry):
            yield (
                f"{entry.where} is a fail event, which means that the operation had no effect, but its "
                f"error is {entry.show(entry.error)}; use info if the outcome is unknown"
            )
    for read in (each for each in judged.evidence[:EXAMINED] if each.name in READS):
        entry = judged.record(read).last
        if entry.result is UNSET and entry.value is UNSET and entry.error is None:
            yield f"{entry.where} has neither 'result' nor 'value', so it counts as null"
        if len(judged.evidence) == 1 and (write := _write_of_lookalike(read, judged)):
            yield (
                f"{entry.notation.value} distinguishes {entry.show(read.result)} in {entry.where} from "
                f"{entry.show(write.args[-1])} in {judged.record(write).start.where}"
            )


def _equal_times(judged: Judged) -> Iterator[str]:
    for one, other in permutations(judged.evidence[:EXAMINED], 2):
        before, after = judged.record(one), judged.record(other)
        is_tie = before.returned is not None and before.returned == after.invoked
        if is_tie and one.client != other.client and (one.returned or 0) < other.invoked:
            yield (
                f"{before.last.where} and {after.start.where} have the same time, so the file decided "
                "their order; if that order is not reliable, record times with more digits"
            )


def _writes_only_pairs(judged: Judged) -> bool:
    values = [each.args[-1] for each in judged.operations if each.args and each.name != "txn"]
    return bool(values) and all(isinstance(value, tuple) and len(value) == 2 for value in values)


def _is_indefinite(error: Any, entry: ParsedEntry) -> bool:
    if type(error) is int:
        return not is_definite(error)
    return re.search(r"time.{0,2}out", entry.show(error), re.IGNORECASE) is not None


def _write_of_lookalike(read: Operation, judged: Judged) -> Operation | None:
    """Find a write whose value differs from the read's only in its type."""
    found = _scalar(read.result)
    for write in judged.operations if found is not None else ():
        if write.name in ("write", "put") and write.args and write.args[-1] != read.result:
            written = _scalar(write.args[-1])
            if written is not None and (written == found or str(written) == str(found)):
                return write
    return None


def _scalar(value: Any) -> Any:
    plain = value.source if isinstance(value, edn.Atom) else value
    return plain if isinstance(plain, str | int | float) else None
