"""The checker for globally unique IDs."""

from __future__ import annotations

from collections.abc import Hashable, Iterable
from typing import Any

from autograder.base.verdict import Verdict
from autograder.base.wording import at, short
from autograder.checkers.calls import succeeded
from autograder.checkers.finding import Finding, Judgement, fail
from autograder.checkers.history import History, Operation

_MAX_LISTED = 10  # the maximum number of duplicate IDs listed in the statistics


def judge_unique(history: History, name: str = "generate") -> Judgement:
    """Check that every successful operation called `name` returned a distinct, non-null ID."""
    attempts = [op for op in history if op.name == name]
    done = [op for op in attempts if succeeded(op)]
    by_id: dict[Hashable, list[Operation]] = {}
    for op in done:
        by_id.setdefault(json_key(op.result), []).append(op)
    duplicates = [group for group in by_id.values() if len(group) > 1]
    figures = {
        "attempted-count": len(attempts),
        "acknowledged-count": len(done),
        "duplicated-count": len(duplicates),
        "duplicated": {short(group[0].result): len(group) for group in duplicates[:_MAX_LISTED]},
    }
    return Judgement(
        _find_null_id(done) or _find_duplicate(duplicates) or Finding(Verdict.PASS), figures
    )


def json_key(value: Any) -> Hashable:
    """Return a key that is equal for equal JSON values: `1` equals `1.0`, but not `true`."""
    if isinstance(value, dict):
        return "object", frozenset((name, json_key(item)) for name, item in value.items())
    if isinstance(value, list):
        return "array", tuple(map(json_key, value))
    if value is None or isinstance(value, bool | str):
        return type(value).__name__, value
    return "number", value


def _find_null_id(done: Iterable[Operation]) -> Finding | None:
    for op in done:
        if op.result is None:
            return fail(
                f"{op.node} returned null instead of an ID to {op.client} {at(op.returned)}",
                op,
                anomaly="null-id",
            )
    return None


def _find_duplicate(twice: Iterable[list[Operation]]) -> Finding | None:
    """Report the earliest response that repeated an ID."""
    pairs = (sorted(group, key=lambda op: op.returned or 0)[:2] for group in twice)
    first = min(pairs, key=lambda pair: pair[1].returned or 0, default=None)
    if first is None:
        return None
    one, other = first
    return fail(
        f"{other.node} returned ID {short(other.result)} to {other.client} {at(other.returned)}, but "
        f"{one.node} had already returned it to {one.client} {at(one.returned)}",
        one,
        other,
        anomaly="duplicate-id",
    )
