"""The models of a counter, a grow-only set and an append-only log."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from autograder.base.wording import short
from autograder.checkers.explanations import describe_outcome
from autograder.checkers.fast_paths import counter, log
from autograder.checkers.history import Operation
from autograder.checkers.model import ANY, Model, Outcome, membership_test


def _apply_counter(state: int, operation: Operation) -> Outcome:
    return (state, state) if operation.name == "read" else (state + operation.args[0], None)


def _apply_set(state: frozenset[Any], operation: Operation) -> Outcome:
    return (state, state) if operation.name == "read" else (state | {operation.args[0]}, None)


def _apply_log(state: tuple[Any, ...], operation: Operation) -> Outcome:
    if operation.name == "read":
        return state, state
    return (*state, operation.args[0]), len(state)


def _set_response(operation: Operation) -> Any:
    """Convert a read's result to a set. A list with duplicates is kept, so it matches no state."""
    result = operation.result
    if operation.name != "read" or not isinstance(result, list | tuple):
        return result
    try:
        distinct = frozenset(result)
    except TypeError:  # an unhashable member cannot have been added
        return result
    return distinct if len(distinct) == len(result) else result


def _log_response(operation: Operation) -> Any:
    """Return a read's entries as a tuple, or an append's index (`ANY` if it returned none)."""
    if operation.name == "read":
        return tuple(operation.result) if isinstance(operation.result, list) else operation.result
    return ANY if operation.result is None else operation.result


def _describe(operation: Operation) -> str:
    if operation.name == "read":
        return f"{operation.client} read {short(operation.result)}"
    noun = "add" if operation.name == "add" else "append"
    update = f"{operation.client}'s {noun} of {short(operation.args[0])}"
    has_index = operation.name == "append" and operation.result is not None
    success = f"returned index {operation.result}" if has_index else ""
    return f"{update} {describe_outcome(operation, success)}"


def _why_impossible(operation: Operation) -> str:
    if operation.name == "read":
        return "but no combination of the updates produces that result"
    return "but no combination of the other operations produces that result"


def _observable_writes(operations: Sequence[Operation]) -> Callable[[Operation], bool]:
    """Return a test for whether the history could reveal that an add or append took effect.

    It could if the element was read, or if any append returned an index. See `Model.noticed`.
    """
    was_read = membership_test(
        item for op in operations if isinstance(op.result, list | tuple) for item in op.result
    )
    has_indexes = any(op.name == "append" and op.result is not None for op in operations)
    return lambda operation: has_indexes or was_read(operation.args[0])


def _is_subset(state: frozenset[Any], result: Any) -> bool:
    return isinstance(result, frozenset) and state <= result


def _is_prefix(state: tuple[Any, ...], result: Any) -> bool:
    return isinstance(result, tuple) and result[: len(state)] == state


Counter = Model(
    name="counter",
    operations={"add": 1, "read": 0},
    reads=frozenset({"read"}),
    initial=0,
    tell=_describe,
    alone=_why_impossible,
    apply=_apply_counter,
    decide=counter.decide,
    keyed=False,
)
"""A counter that starts at 0. `add(number)` returns None, and `read()` returns the sum."""

Set = Model(
    name="set",
    operations={"add": 1, "read": 0},
    reads=frozenset({"read"}),
    initial=frozenset(),
    tell=_describe,
    alone=_why_impossible,
    apply=_apply_set,
    noticed=_observable_writes,
    leads=_is_subset,
    response=_set_response,
    keyed=False,
)
"""A grow-only set. `add(member)` returns None, and `read()` returns all members in any order."""

Log = Model(
    name="log",
    operations={"append": 1, "read": 0},
    reads=frozenset({"read"}),
    initial=(),
    tell=_describe,
    alone=_why_impossible,
    apply=_apply_log,
    decide=log.decide,
    noticed=_observable_writes,
    leads=_is_prefix,
    response=_log_response,
    keyed=False,
)
"""An append-only log.

`append(entry)` returns the entry's index (from 0) or None, and `read()` returns all entries in order.
"""
