"""The model of a key/value store with append, in which each request is applied exactly once."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from autograder.base.wording import quote_key, short
from autograder.checkers.calls import is_open
from autograder.checkers.explanations import describe_outcome
from autograder.checkers.fast_paths import chains
from autograder.checkers.fast_paths.chains import Effect
from autograder.checkers.history import Operation
from autograder.checkers.model import Model, Outcome


def apply(state: str, operation: Operation) -> Outcome:
    """Apply an operation to one key. A missing key reads as the empty string."""
    if operation.name == "get":
        return state, state
    if operation.name == "put":
        return operation.args[1], None
    return state + operation.args[1], state


def effect(operation: Operation) -> Effect | None:
    """Return the values that an operation observed and wrote, or None if its result is impossible."""
    name, result = operation.name, operation.result
    if is_open(operation):
        value = "" if name == "get" else operation.args[1]
        return Effect(left=value) if name == "put" else Effect(adds=value)
    if operation.error is not None:
        return Effect()
    if name == "put":
        return Effect(left=operation.args[1]) if result is None else None
    if not isinstance(result, str):
        return None
    if name == "get" or not operation.args[1]:
        return Effect(found=result)
    return Effect(result, result + operation.args[1])


def _describe(operation: Operation) -> str:
    client, key = operation.client, operation.args[0]
    if operation.name == "get":
        return f"{client} read {short(operation.result)} from {quote_key(key)}"
    update = f"{client}'s {operation.name} of {short(operation.args[1])} to {quote_key(key)}"
    outcome = f"returned {short(operation.result)}" if operation.name == "append" else ""
    return f"{update} {describe_outcome(operation, outcome)}"


def _why_impossible(operation: Operation) -> str:
    if operation.name == "put":
        return "but a put must not return a value"
    return "but no client could have written that value"


def _observable_writes(operations: Sequence[Operation]) -> Callable[[Operation], bool]:
    """Return a test for whether the history could reveal that a put or append took effect.

    It could if the written value is a substring of some result. See `Model.noticed`.
    """
    read = {op.result for op in operations if isinstance(op.result, str)}
    return lambda operation: any(operation.args[1] in value for value in read)


def _can_lead_to(state: Any, result: Any) -> bool:
    """Return whether appends alone can turn the state into the value that was read.

    A recorded history may also put numbers, and append to lists.
    """
    if isinstance(state, str):
        return isinstance(result, str) and result.startswith(state)
    if isinstance(state, tuple):
        return isinstance(result, tuple) and result[: len(state)] == state
    return bool(state == result)


KeyValue = Model(
    name="key/value store",
    operations={"get": 1, "put": 2, "append": 2},
    reads=frozenset({"get"}),
    initial="",
    apply=apply,
    tell=_describe,
    alone=_why_impossible,
    noticed=_observable_writes,
    leads=_can_lead_to,
    anew={"put": 1},
    decide=lambda part, initial: chains.decide(part, initial, effect),
)
"""A key/value store of strings, in which a missing key reads as "".

`get(key)` returns the value, `put(key, value)` returns None, and `append(key, value)` returns the
value before the append.
"""
