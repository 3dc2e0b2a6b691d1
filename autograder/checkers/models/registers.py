"""The models of a read/write register and a compare-and-set register."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

from autograder.base.wording import short
from autograder.checkers.calls import is_open
from autograder.checkers.conflict import DoesNotApply
from autograder.checkers.explanations import describe_outcome
from autograder.checkers.fast_paths import chains
from autograder.checkers.fast_paths.chains import Effect
from autograder.checkers.history import Operation
from autograder.checkers.model import MISMATCH, MISSING, Model, Outcome, State, membership_test


def apply(state: State, operation: Operation) -> Outcome:
    """Return the new state and the response. The state is None until the first write."""
    if operation.name == "read":
        return state, state
    return operation.args[0], None


def apply_cas(state: State, operation: Operation) -> Outcome:
    """Apply a read, a write or a compare-and-set."""
    if operation.name != "cas":
        return apply(state, operation)
    old, new = operation.args
    if state is None:
        return state, MISSING
    return (new, None) if state == old else (state, MISMATCH)


def effect(operation: Operation) -> Effect | None:
    """Return the values that an operation observed and wrote, or None if its result is impossible.

    Raises:
        DoesNotApply: For a rejected compare-and-set, which does not reveal the value that it observed.
    """
    if operation.error is not None and not is_open(operation):
        if operation.name == "cas" and operation.error in (MISSING.code, MISMATCH.code):
            raise DoesNotApply
        return Effect()
    if operation.name == "read":
        return Effect() if is_open(operation) else Effect(found=operation.result)
    if operation.result is not None:
        return None
    if operation.name == "write":
        return Effect(left=operation.args[0])
    old, new = operation.args
    if old is None:
        return Effect() if is_open(operation) else None
    return Effect(old, new) if old != new else Effect(found=old)


def describe(operation: Operation) -> str:
    """Describe an operation and its outcome."""
    client, error = operation.client, operation.error
    if operation.name == "read":
        return f"{client} read {short(operation.result)}"
    if operation.name == "write":
        return f"{client}'s write of {short(operation.args[0])} {describe_outcome(operation)}"
    old, new = map(short, operation.args)
    change = f"{client}'s compare-and-set from {old} to {new}"
    if error == MISMATCH.code:
        return f"{change} was rejected because the value did not match"
    if error == MISSING.code:
        return f"{change} was rejected because there was no value"
    return f"{change} {describe_outcome(operation)}"


def why_impossible(operation: Operation) -> str:
    """Explain why an operation is impossible regardless of the others."""
    if operation.name == "read":
        return "but no client could have written that value"
    if operation.name == "write" or operation.result is not None:
        return "but a write must not return a value"
    if operation.error is not None:
        return "but the register could not have held any other value"
    return f"but no client could have written {short(operation.args[0])}"


def observable_writes(operations: Sequence[Operation]) -> Callable[[Operation], bool]:
    """Return a test for whether the history could reveal that a write or cas took effect.

    It could if the value was read or was expected by a cas, or if any cas failed its comparison.
    See `Model.noticed`.
    """
    read = [op.result for op in operations if op.name == "read"]
    was_observed = membership_test(read + [op.args[0] for op in operations if op.name == "cas"])
    any_mismatch = any(op.error == MISMATCH.code for op in operations)
    return lambda operation: any_mismatch or was_observed(operation.args[-1])


def can_lead_to(state: State, found: Any) -> bool:
    """Return whether a read can return `found` unless the register is overwritten (`Model.leads`)."""
    return bool(state == found)


Register = Model(
    name="register",
    operations={"read": 0, "write": 1},
    reads=frozenset({"read"}),
    initial=None,
    apply=apply,
    tell=describe,
    alone=why_impossible,
    noticed=observable_writes,
    leads=can_lead_to,
    anew={"write": 0},
    decide=lambda part, initial: chains.decide(part, initial, effect),
    keyed=False,
)
"""A single value. `write(value)` returns None, and `read()` returns the value, initially None."""

CasRegister = Model(
    name="compare-and-set register",
    operations={"read": 0, "write": 1, "cas": 2},
    reads=frozenset({"read"}),
    initial=None,
    apply=apply_cas,
    tell=describe,
    alone=why_impossible,
    noticed=observable_writes,
    leads=can_lead_to,
    anew={"write": 0, "cas": 1},
    decide=lambda part, initial: chains.decide(part, initial, effect),
    refusals={"cas": frozenset({MISSING.code, MISMATCH.code})},
    keyed=False,
)
"""A `Register` with compare-and-set.

`cas(old, new)` writes `new` if the value is `old`. Otherwise it fails with `PreconditionFailed`, or
with `KeyDoesNotExist` if the register was never written.
"""
