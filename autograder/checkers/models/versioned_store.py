"""The model of a versioned key/value store with conditional puts."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from autograder.base.error_codes import MAYBE
from autograder.base.wording import quote_key, short
from autograder.checkers.explanations import describe_outcome
from autograder.checkers.fast_paths import versioned_store
from autograder.checkers.history import Operation
from autograder.checkers.model import MISMATCH, MISSING, Model, Outcome


def apply(state: tuple[Any, int], operation: Operation) -> Outcome:
    """Apply an operation to one key. The state is (value, version), with version 0 for a missing key."""
    version = state[1]
    if operation.name == "get":
        return state, state if version else MISSING
    _, value, expected = operation.args
    if expected == version:
        return (value, version + 1), None
    return state, MISMATCH if version else MISSING


def response(operation: Operation) -> Any:
    """Convert a get's value and version to a tuple."""
    return tuple(operation.result) if isinstance(operation.result, list) else operation.result


def _describe(operation: Operation) -> str:
    """Describe an operation and its outcome. A put's version is the version that it expects to replace."""
    key, error = quote_key(operation.args[0]), operation.error
    if operation.name == "get":
        if error == MISSING.code:
            return f"{operation.client} found that {key} did not exist"
        result = response(operation)
        if isinstance(result, tuple) and len(result) == 2:
            return f"{operation.client} read {short(result[0])} at version {result[1]} from {key}"
        return f"{operation.client} read {short(result)} from {key}"
    _, value, version = operation.args
    put = f"{operation.client}'s put of {short(value)} to {key} with version {version}"
    if error == MISMATCH.code:
        return f"{put} was rejected because {key} had a different version"
    if error == MISSING.code:
        return f"{put} was rejected because {key} did not exist"
    return f"{put} ended with Maybe" if error == MAYBE else f"{put} {describe_outcome(operation)}"


def _why_impossible(operation: Operation) -> str:
    if operation.name == "get":
        return "but no put could have produced that pair of value and version"
    key, version = operation.args[0], operation.args[2]
    if operation.error == MISSING.code:
        return "but a put with version 0 must create a missing key"
    if operation.error is not None:
        return f"but {quote_key(key)} could not have had any other version"
    if operation.result is not None:
        return "but a put must not return a value"
    return f"but {quote_key(key)} could never have had version {version}"


def _summarize(evidence: Sequence[Operation]) -> str:
    """Report two successful puts that replaced the same version, if they are the counterexample."""
    replaced = {put.args[2] for put in evidence if put.name == "put" and put.error is None}
    if len(evidence) != 2 or len(replaced) != 1 or any(one.name != "put" for one in evidence):
        return ""
    if any(put.returned is None or put.error is not None for put in evidence):
        return ""
    one, other = (put.client for put in evidence)
    clients, times = (one, " twice") if one == other else (f"{one} and {other} both", "")
    return f"{clients} replaced version {replaced.pop()} of {evidence[0].args[0]!r}{times}"


def _describe_rejected_put(get: Operation, history: Sequence[Operation]) -> str:
    """Report that a get returned a value that only rejected puts tried to write."""
    result = response(get)
    if get.name != "get" or not isinstance(result, tuple) or not result:
        return ""
    puts = [
        one for one in history if one.name == "put" and one.args[:2] == (get.args[0], result[0])
    ]
    if not puts or any(put.error not in (MISMATCH.code, MISSING.code) for put in puts):
        return ""
    key, value = get.args[0], short(result[0])
    return f"{puts[0].client}'s put of {value} to {quote_key(key)} was rejected"


VersionedStore = Model(
    name="versioned store",
    operations={"get": 1, "put": 3},
    reads=frozenset({"get"}),
    initial=(None, 0),
    apply=apply,
    refusals={"get": frozenset({MISSING.code}), "put": frozenset({MISSING.code, MISMATCH.code})},
    response=response,
    doubts=frozenset({MAYBE}),
    tell=_describe,
    alone=_why_impossible,
    claim=_summarize,
    denied=_describe_rejected_put,
    decide=versioned_store.decide,
)
"""A key/value store in which each key has a version, which is 0 while the key is missing.

`get(key)` returns `(value, version)`. `put(key, value, version)` stores the value and increments the
version if `version` is the current one, and otherwise fails with `PreconditionFailed`. On a missing
key, a get or a put with a nonzero version fails with `KeyDoesNotExist`. A put may also end with the
error code `MAYBE`.
"""
