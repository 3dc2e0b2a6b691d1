"""Requests and clerk operations in flight, with assertions on their outcomes."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine
from typing import Any

from autograder.checkers import MAYBE, Operation
from autograder.checkers.history import error_name, short
from autograder.cluster.client import Client
from autograder.testing import Session, Violation
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError, Unavailable

REPLY_LIMIT = 1.0  # seconds within which a server replies once it has no reason to wait
_ROUND_TRIP = 0.002  # seconds within which a reply that was already sent arrives
_NO_TIMEOUT = 3_600.0  # seconds; the test sets its own deadlines

# An outcome is a value with its version, a string, or a status code.
Outcome = tuple[str, int] | str | int
OK, MISSING, MISMATCH = 0, KeyDoesNotExist.code, PreconditionFailed.code
UNAVAILABLE, _OLD_REQUEST, DEPOSED, WRONG_GROUP = Unavailable.code, 1002, 1004, 1005
_TIMEOUT = -1  # replaces the code of `CallTimeout`, which is 0 and would equal `OK`
_NAMES = {
    OK: "ok",
    _TIMEOUT: "CallTimeout",
    MAYBE: "Maybe",
    _OLD_REQUEST: "OldRequest",
    DEPOSED: "Deposed",
    WRONG_GROUP: "WrongGroup",
}


def describe(outcome: Outcome) -> str:
    """Format an outcome for a failure message."""
    if isinstance(outcome, int):
        return _NAMES.get(outcome) or error_name(outcome)
    if isinstance(outcome, tuple):
        return f"{short(outcome[0])} at version {outcome[1]}"
    return short(outcome)


def call_text(name: str, *args: Any) -> str:
    """Format an operation as a Python call."""
    return f"{name}({', '.join(map(short, args))})"


class Request:
    """A request to a server, or an operation of a clerk, that has been started.

    Attributes:
        name: A description for failure messages, such as "c1's get('x')".
        index: The index of its entry, if the server has appended one.
    """

    def __init__(
        self,
        name: str,
        call: Coroutine[Any, Any, Any],
        evidence: Callable[[], list[Operation]] = list,
    ) -> None:
        self.name = name
        self.index: int | None = None
        self.task = asyncio.ensure_future(call)
        self._evidence = evidence

    async def end(
        self, seconds: float = REPLY_LIMIT, wanted: str = "it to complete by then"
    ) -> Any:
        """Return the result or the `RPCError`, which must come within `seconds`."""
        if not self.task.done():
            await asyncio.wait([self.task], timeout=seconds)
        if not self.task.done():
            raise self.failure(f"was still waiting after {seconds:g} s; expected {wanted}")
        try:
            return self.task.result()
        except RPCError as error:
            return error

    async def outcome(
        self, seconds: float = REPLY_LIMIT, wanted: str = "it to complete by then"
    ) -> Outcome:
        """Wait up to `seconds`, and return a comparable outcome: the result, `OK` or an error code.

        `wanted` describes the expected outcome for the failure message.
        """
        result = await self.end(seconds, wanted)
        if isinstance(result, RPCError):
            return result.code or _TIMEOUT
        if isinstance(result, list | tuple) and len(result) == 2:
            return result[0], result[1]
        return OK if result is None else result if isinstance(result, str) else repr(result)

    async def expect(
        self, *allowed: Outcome, because: str = "", within: float = REPLY_LIMIT
    ) -> Outcome:
        """Require one of the allowed outcomes, and return it."""
        wanted = _with_reason(" or ".join(map(describe, allowed)), because)
        outcome = await self.outcome(within, wanted)
        if outcome not in allowed:
            raise self._unexpected(outcome, wanted)
        return outcome

    async def expect_error(self, *others: Outcome, because: str, definite: bool = True) -> None:
        """Require an error such as `Unavailable` or `Deposed`, or one of the `others`.

        Errors that reveal the store's contents, such as `KeyDoesNotExist`, don't count.

        Args:
            others: Outcomes that are also allowed.
            because: The reason to give in the failure message.
            definite: Whether the error may state that the request was not executed.
        """
        names = [*map(describe, others), "an error" if definite else "Deposed"]
        wanted = _with_reason(" or ".join(names), because)
        outcome = await self.outcome(REPLY_LIMIT, wanted)
        if outcome not in others and not _is_service_error(outcome, definite):
            raise self._unexpected(outcome, wanted)

    async def expect_pending(self, because: str) -> None:
        """Require that the request is still waiting after one round trip."""
        await asyncio.wait([self.task], timeout=_ROUND_TRIP)
        if self.task.done():
            raise self._unexpected(await self.outcome(), _with_reason("it to wait", because))

    def failure(self, predicate: str) -> Violation:
        """Return a failure whose message is this request's name followed by `predicate`."""
        return Violation(f"{self.name} {predicate}", self._evidence())

    def _unexpected(self, outcome: Outcome, wanted: str) -> Violation:
        return self.failure(f"ended with {describe(outcome)}; expected {wanted}")


def _with_reason(wanted: str, because: str) -> str:
    return f"{wanted}, because {because}" if because else wanted


def _is_service_error(outcome: Outcome, definite: bool) -> bool:
    """Return whether an outcome is an error such as `Unavailable`, not one about a key or version.

    An error that states that the request was not executed counts only if `definite` is true.
    """
    if not isinstance(outcome, int) or outcome == OK or 20 <= outcome < 30:
        return False
    return definite or not RPCError.from_code(outcome, "").definite


def invoke(clerk: Session, name: str, *args: Any, type: Any = Any) -> Request:
    """Start an operation of one of the student's clerks, whose result must have this type."""
    text = f"{clerk}'s {call_text(name, *args)}"
    return Request(text, clerk.invoke(name, *args, type=type), lambda: [clerk.last])


async def call(client: Client, server: str, body: dict[str, Any]) -> Any:
    """Send a request, and return the payload of the reply as a clerk would, or None if it has none."""
    reply = await client.call(server, body, _NO_TIMEOUT)
    if "version" in reply:
        return reply["value"], reply["version"]
    return next((reply[field] for field in ("value", "old", "state") if field in reply), None)
