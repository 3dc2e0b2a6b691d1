"""The result of checking a history."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import cached_property

import msgspec

from autograder.checkers import Finding, Model, Operation
from autograder.checkers.histories.recording import Record, Recording
from autograder.checkers.histories.values import fixed, plain


@dataclass(frozen=True)
class Judged:
    """A history with its verdict and, once they have been searched for, its evidence or its order.

    Attributes:
        operations: The operations that were checked, one for each of `recording.records`.
        what: The name of the data type or of the consistency model.
        model: The data type, or None for transactions.
        proven: False for a pass that only means that no anomaly was found.
        order: A valid order of a valid history, if one was found.
        first: The first completion that cannot be linearized. It replaces evidence that is too large.
        related: Operations that help to understand the evidence, but do not contradict each other.
    """

    operations: Sequence[Operation]
    what: str
    finding: Finding
    recording: Recording
    model: Model | None = None
    proven: bool = True
    order: Sequence[Operation] = ()
    first: Operation | None = None
    related: Sequence[Operation] = ()

    @property
    def evidence(self) -> Sequence[Operation]:
        """The operations that are shown for an invalid history."""
        return self.finding.evidence if self.first is None else (self.first,)

    @cached_property
    def _positions(self) -> dict[int, int]:
        return {id(operation): i for i, operation in enumerate(self.operations)}

    def position(self, operation: Operation) -> int:
        """Return the index of one of `operations`. Two of them may be equal, so identity decides."""
        return self._positions[id(operation)]

    def record(self, operation: Operation) -> Record:
        """Return the origin in the file of one of `operations`."""
        return self.recording.records[self.position(operation)]

    def with_plain_values(self) -> Judged:
        """Return a copy whose operations have ordinary Python values, such as `"x"` for `:x`."""
        operations = list(map(_plain_operation, self.operations))

        def copy_of(operation: Operation) -> Operation:
            return operations[self.position(operation)]

        finding = replace(
            self.finding,
            evidence=tuple(map(copy_of, self.finding.evidence)),
            cycle=tuple(
                step._replace(operation=copy_of(step.operation), key=plain(step.key))
                for step in self.finding.cycle
            ),
        )
        return replace(
            self,
            operations=operations,
            finding=finding,
            order=list(map(copy_of, self.order)),
            first=self.first and copy_of(self.first),
            related=list(map(copy_of, self.related)),
        )


def _plain_operation(operation: Operation) -> Operation:
    args, result = fixed(plain(operation.args)), operation.result
    if isinstance(result, list):  # the steps of a transaction, or a result for a user's model
        result = [plain(fixed(step)) if isinstance(step, tuple) else step for step in result]
    elif not isinstance(result, dict):
        result = fixed(plain(result))
    return msgspec.structs.replace(operation, args=args, result=result)
