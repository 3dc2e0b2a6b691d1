"""Histories: the invocations and responses of client operations, with their times."""

from __future__ import annotations

from collections.abc import Iterator
from typing import Any

import msgspec

from autograder.base.error_codes import TIMEOUT, error_name
from autograder.base.wording import format_call


class Operation(msgspec.Struct, frozen=True, gc=False):
    """One client operation, from its invocation to its response.

    Attributes:
        client: The name of the client. A client runs one operation at a time.
        name: The name of the operation, such as "read" or "put".
        args: The arguments.
        invoked: The time of the invocation, in microseconds.
        returned: The time of the response, in microseconds. None means that there was no response, so
            the operation may have taken effect at any time after `invoked`, or never.
        result: The returned value, if the operation succeeded.
        error: The error code of the response (see `labs.node.errors`), or None if there was no error.
        node: The node on which the client runs, or to which a Maelstrom client sent the request.
    """

    client: str
    name: str
    args: tuple[Any, ...]
    invoked: int
    returned: int | None = None
    result: Any = None
    error: int | None = None
    node: str = ""

    def __str__(self) -> str:
        return format_call(self.name, *self.args)


def no_answer(operation: Operation, what: str) -> str:
    """Describe how a node failed to reply successfully to the request that `what` names."""
    if operation.error is None:
        return f"did not reply to {what}"
    if operation.error == TIMEOUT:
        return f"did not reply to {what} in time"
    return f"replied to {what} with {error_name(operation.error)}"


class History:
    """A recorder for the operations of a run.

    Call `begin` when a client invokes an operation and `end` when it gets the response. A history
    supports `len`, indexing and iteration in invocation order, so it can be passed to `check`.
    """

    def __init__(self) -> None:
        self._operations: list[Operation] = []

    def begin(self, client: str, name: str, args: tuple[Any, ...], now: int, node: str = "") -> int:
        """Record an invocation.

        Args:
            client: The name of the client.
            name: The name of the operation.
            args: The arguments of the operation.
            now: The time of the invocation, in microseconds.
            node: The value for `Operation.node`.

        Returns:
            The index of the operation, to be passed to `end`.
        """
        self._operations.append(Operation(client, name, args, now, node=node))
        return len(self._operations) - 1

    def end(self, number: int, now: int, result: Any = None, error: int | None = None) -> None:
        """Record a response.

        Args:
            number: The index that `begin` returned.
            now: The time of the response, in microseconds.
            result: The returned value, if the operation succeeded.
            error: The error code, if it failed.
        """
        self._operations[number] = msgspec.structs.replace(
            self._operations[number], returned=now, result=result, error=error
        )

    def last(
        self, client: str, name: str | None = None, args: tuple[Any, ...] | None = None
    ) -> Operation:
        """Return a client's most recent operation.

        Args:
            client: The name of the client.
            name: If given, consider only operations with this name.
            args: If given, consider only operations with these arguments.

        Raises:
            StopIteration: If no operation matches.
        """
        return next(
            operation
            for operation in reversed(self._operations)
            if operation.client == client
            and name in (None, operation.name)
            and args in (None, operation.args)
        )

    def __iter__(self) -> Iterator[Operation]:
        return iter(self._operations)

    def __len__(self) -> int:
        return len(self._operations)

    def __getitem__(self, number: int) -> Operation:
        return self._operations[number]
