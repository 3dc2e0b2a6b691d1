"""Models: the sequential specifications against which histories are checked."""

from __future__ import annotations

from collections.abc import Callable, Hashable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any, NamedTuple

import msgspec

from autograder.base import error_codes
from autograder.checkers.conflict import FastPath
from autograder.checkers.history import Operation


class Refused(msgspec.Struct, frozen=True):
    """A model's response when it rejects an operation with an error code and keeps its state."""

    code: int


class AnyRefusal:
    """A wildcard equal to every `Refused`, for a retry that was rejected with an unknown error."""

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Refused)

    __hash__ = None  # type: ignore[assignment]


class Anything:
    """A wildcard equal to every response, for an operation whose response is missing or irrelevant."""

    def __eq__(self, other: object) -> bool:
        return True

    __hash__ = object.__hash__


ANY, REFUSED = Anything(), AnyRefusal()
VARIADIC = -1  # in `Model.operations`: any number of arguments
MISSING = Refused(error_codes.KEY_DOES_NOT_EXIST)
MISMATCH = Refused(error_codes.PRECONDITION_FAILED)
ABORTED = error_codes.ABORTED  # a definite failure that no model treats as a response

State = Hashable
Outcome = tuple[State, Any]  # the new state and the response


def result_of(operation: Operation) -> Any:
    """Return the operation's recorded result, for a `Model.response` that needs no conversion."""
    return operation.result


def membership_test(values: Iterable[Any]) -> Callable[[Any], bool]:
    """Return a membership test for `values`, which takes constant time if they are all hashable."""
    hashable: set[Any] = set()
    unhashable: list[Any] = []
    for value in values:
        try:
            hashable.add(value)
        except TypeError:
            unhashable.append(value)
    return lambda value: value in hashable or value in unhashable


class TaggedHook(NamedTuple):
    """A `Model`'s optional speed-up function, stored with the values of the fields that it relies on.

    A copy of the model that changes one of those fields, such as `apply`, drops the function.
    """

    function: Callable[..., Any]
    specification: tuple[Any, ...]

    def __call__(self, *args: Any) -> Any:
        return self.function(*args)


@dataclass(frozen=True)
class Model:
    """The sequential specification of a data type: how it behaves with one operation at a time.

    The first seven fields are required. `noticed`, `leads`, `anew` and `decide` only speed up the
    check. A copy made with `dataclasses.replace` drops `noticed`, `leads` and `decide` if it changes a
    field that they rely on, such as `apply`.

    Attributes:
        name: The name of the data type in messages, such as "register".
        operations: The number of arguments of each operation, by name, or -1 for any number.
        reads: The names of the operations that never change the state.
        initial: The initial state. All states must be hashable.
        apply: The transition function. `apply(state, operation)` returns the new state and the expected
            response, or None if the operation blocks in this state.
        tell: Describes an operation and its outcome for a message, such as "alice read 3".
        alone: Explains why an operation is impossible regardless of the others. The clause follows the
            text from `tell`, as in "but no client could have written that value".
        refusals: For each operation, the error codes that reveal something about the state. `apply`
            returns them as `autograder.checkers.model.Refused(code)`.
        response: Converts an operation's recorded result to the form that `apply` returns.
        keyed: Whether the first argument is a key that selects one of many independent objects.
        personal: Whether `apply` depends on the client, as it does for a lock.
        doubts: The error codes, such as `MAYBE`, that mean that a retry was rejected while an earlier
            attempt may have taken effect.
        claim: Summarizes a counterexample with several operations, or returns "" for the default
            message.
        denied: Given an impossible read and the history, describes the rejected write whose value the
            read returned, or returns "" if there is none.
        noticed: Given all operations, returns a predicate for whether the history could reveal that an
            operation with an unknown outcome took effect. The search omits it otherwise.
        leads: `leads(state, result)` returns whether a read can still return `result` after operations
            that are not in `anew`.
        anew: The operations that overwrite the whole state, each with the index of the argument that
            holds the new state.
        decide: A fast path that is tried before the general search.
    """

    name: str
    operations: Mapping[str, int]
    reads: frozenset[str]
    initial: State
    apply: Callable[[Any, Operation], tuple[State, Any] | None]
    tell: Callable[[Operation], str]
    alone: Callable[[Operation], str]
    refusals: Mapping[str, frozenset[int]] = field(default_factory=dict)
    response: Callable[[Operation], Any] = result_of
    keyed: bool = True
    personal: bool = False
    doubts: frozenset[int] = frozenset()
    claim: Callable[[Sequence[Operation]], str] | None = None
    denied: Callable[[Operation, Sequence[Operation]], str] | None = None
    noticed: Callable[[Sequence[Operation]], Callable[[Operation], bool]] | None = None
    leads: Callable[[Any, Any], bool] | None = None
    anew: Mapping[str, int] = field(default_factory=dict)
    decide: FastPath | None = None

    def __post_init__(self) -> None:
        """Drop `leads`, `noticed` and `decide` if a copy has changed a field that they rely on."""
        states = (self.apply, self.reads)
        responses = (self.response, self.refusals, self.doubts, self.keyed)
        for name, specification in {
            "leads": states,
            "noticed": states + responses,
            "decide": states + responses,
        }.items():
            hook = getattr(self, name)
            if hook is not None:
                tagged = hook if isinstance(hook, TaggedHook) else TaggedHook(hook, specification)
                object.__setattr__(
                    self, name, tagged if tagged.specification == specification else None
                )
