"""The model of a key/value store with compare-and-set, as in Maelstrom's lin-kv workload."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from msgspec.structs import replace

from autograder.base.wording import quote_key
from autograder.checkers.fast_paths import chains
from autograder.checkers.fast_paths.chains import Effect
from autograder.checkers.history import Operation
from autograder.checkers.model import MISMATCH, MISSING, Model, Outcome, State
from autograder.checkers.models import registers


def as_register_operation(operation: Operation) -> Operation:
    """Convert an operation to a register operation, in which a read of a missing key returns None."""
    args = operation.args[1:]
    if operation.name == "read" and operation.error == MISSING.code:
        return replace(operation, args=args, error=None, result=None)
    return replace(operation, args=args)


def apply(state: State, operation: Operation) -> Outcome:
    """Apply an operation to one key. The state is None if the key was never written."""
    if operation.name == "read" and state is None:
        return state, MISSING
    return registers.apply_cas(state, as_register_operation(operation))


def _effect(operation: Operation) -> Effect | None:
    return registers.effect(as_register_operation(operation))


def _describe(operation: Operation) -> str:
    key = quote_key(operation.args[0])
    return f"on key {key}, {registers.describe(as_register_operation(operation))}"


def _why_impossible(operation: Operation) -> str:
    return registers.why_impossible(as_register_operation(operation))


def _observable_writes(operations: Sequence[Operation]) -> Callable[[Operation], bool]:
    is_observable = registers.observable_writes(list(map(as_register_operation, operations)))
    return lambda operation: is_observable(as_register_operation(operation))


def _can_lead_to(state: State, result: Any) -> bool:
    return state is None if result == MISSING else registers.can_lead_to(state, result)


CasStore = Model(
    name="store with compare-and-set",
    operations={"read": 1, "write": 2, "cas": 3},
    reads=frozenset({"read"}),
    initial=None,
    apply=apply,
    tell=_describe,
    alone=_why_impossible,
    noticed=_observable_writes,
    leads=_can_lead_to,
    anew={"write": 1, "cas": 2},
    decide=lambda part, initial: chains.decide(part, initial, _effect),
    refusals={"read": frozenset({MISSING.code}), "cas": frozenset({MISSING.code, MISMATCH.code})},
)
"""A key/value store in which each key is an independent `CasRegister`.

The operations are `read(key)`, `write(key, value)` and `cas(key, old, new)`. A read or a `cas` of a
key that was never written fails with `KeyDoesNotExist`.
"""
