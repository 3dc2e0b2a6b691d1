"""Requests and clerk operations in flight, with assertions on their outcomes."""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any, NamedTuple, Self

from autograder.base import error_codes
from autograder.base.error_codes import error_name
from autograder.base.wording import short
from autograder.checkers import MAYBE
from autograder.cluster.client import Client
from autograder.cluster.errors import ORIGIN
from autograder.cluster.runner.rejected import ReplyTo
from autograder.suites.support.operations.pending import PendingOperation, operation_name, overdue
from autograder.suites.support.operations.symptoms import OperationFailed, Symptom
from autograder.testkit import Cluster, Event, Session, Violation
from labs.node import KeyDoesNotExist, PreconditionFailed, RPCError, Unavailable

REPLY_LIMIT = 1.0  # seconds within which a server replies once it has no reason to wait
_ROUND_TRIP = 0.002  # seconds within which a reply that was already sent arrives
_NO_TIMEOUT = 3_600.0  # seconds; the test sets its own deadlines

# An outcome is a value with its version, a string, or a status code.
Outcome = tuple[str, int] | str | int
OK, MISSING, MISMATCH = 0, KeyDoesNotExist.code, PreconditionFailed.code
UNAVAILABLE = Unavailable.code
OLD_REQUEST, DEPOSED = error_codes.OLD_REQUEST, error_codes.DEPOSED
WRONG_GROUP = error_codes.WRONG_GROUP
TIMEOUT = -1  # replaces the code of `CallTimeout`, which is 0 and would equal `OK`
_NAMES = {OK: "ok", TIMEOUT: "CallTimeout"}


class Route(NamedTuple):
    """The sender and the recipient of a scripted request, and the trace's length when it began."""

    client: str
    server: str
    position: int


def describe(outcome: Outcome) -> str:
    """Format an outcome for a failure message."""
    if isinstance(outcome, int):
        return _NAMES.get(outcome) or error_name(outcome)
    if isinstance(outcome, tuple) and isinstance(outcome[1], int):
        return f"{short(outcome[0])} at version {outcome[1]}"
    return short(outcome)


def is_result(outcome: Outcome | None) -> bool:
    """Return whether an outcome is a success, or a rejection by the store."""
    return isinstance(outcome, str | tuple) or outcome in (OK, MISSING, MISMATCH)


class RequestFailed(OperationFailed):
    """A request's wrong or missing outcome.

    Attributes:
        request: The request.
        outcome: Its outcome, or None if it was still waiting.
        allowed: The outcomes that it could have had instead. There are none if it had to wait.
    """

    def __init__(
        self,
        request: Request,
        predicate: str,
        outcome: Outcome | None = None,
        allowed: tuple[Outcome, ...] = (),
    ) -> None:
        failure = request.failure(predicate)
        super().__init__(_symptom_of(request, outcome, allowed), str(failure), failure.evidence)
        self.request, self.outcome, self.allowed = request, outcome, allowed
        vars(self)[ORIGIN] = request.response()


def _symptom_of(request: Request, outcome: Outcome | None, allowed: tuple[Outcome, ...]) -> Symptom:
    if outcome is None:
        return Symptom.NO_REPLY if request.route else Symptom.OVERDUE
    if outcome == TIMEOUT:
        return Symptom.GAVE_UP
    if outcome == MAYBE and allowed:
        return Symptom.NEEDLESS_MAYBE
    if not is_result(outcome):
        return Symptom.UNDOCUMENTED_ERROR
    if {outcome, *filter(is_result, allowed)} == {MISSING, MISMATCH}:
        return Symptom.WRONG_REJECTION
    if MAYBE in allowed:
        return Symptom.MISSING_MAYBE
    return Symptom.WRONG_VALUE if any(map(is_result, allowed)) else Symptom.PREMATURE_RESULT


class Request(PendingOperation):
    """A request to a server, or an operation of a clerk, that has been started.

    Attributes:
        name: A description for failure messages, such as "c1's get('x')".
        index: The index of its entry, if the server has appended one.
        route: Its sender and its recipient, if the test has sent it itself.
    """

    index: int | None = None
    route: Route | None = None
    _events: Sequence[Event] = ()

    def between(self, cluster: Cluster, client: str, server: str) -> Self:
        """Record the route of a request that has just been started, and return the request."""
        self.route = Route(client, server, len(cluster.trace.events))
        self._events = cluster.trace.events
        return self

    def response(self) -> ReplyTo | None:
        """Return the server's response to the request, if the test has sent it itself."""
        if (route := self.route) is None:
            return None
        sent = (event.message for event in self._events[route.position :] if event.kind == "send")
        own = (each for each in sent if each and (each.src, each.dest) == route[:2])
        return next(map(ReplyTo, own), None)

    async def end(
        self, seconds: float = REPLY_LIMIT, wanted: str = "it to complete by then"
    ) -> Any:
        """Return the result or the `RPCError`, which must come within `seconds`."""
        if not (self.task.done() or await self.ends_within(seconds)):
            raise RequestFailed(self, overdue(seconds, wanted))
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
        match await self.end(seconds, wanted):
            case RPCError(code=code):
                return code or TIMEOUT
            case [value, version]:
                return value, version
            case None:
                return OK
            case str(text):
                return text
            case other:
                return repr(other)

    async def expect(
        self, *allowed: Outcome, because: str = "", within: float = REPLY_LIMIT
    ) -> Outcome:
        """Require one of the allowed outcomes, and return it."""
        expected = _with_reason(" or ".join(map(describe, allowed)), because)
        outcome = await self.outcome(within, expected)
        if outcome not in allowed:
            raise self._unexpected(outcome, expected, *allowed)
        return outcome

    async def expect_error(
        self, *others: Outcome, because: str, definite: bool = True, within: float = REPLY_LIMIT
    ) -> None:
        """Require an error such as `Unavailable` or `Deposed`, or one of the `others`.

        Errors that reveal the store's contents, such as `KeyDoesNotExist`, don't count.

        Args:
            others: Outcomes that are also allowed.
            because: The reason to give in the failure message.
            definite: Whether the error may state that the request was not executed.
            within: The seconds to wait for the outcome.
        """
        names = [*map(describe, others), "an error" if definite else "Deposed"]
        expected = _with_reason(" or ".join(names), because)
        outcome = await self.outcome(within, expected)
        if outcome not in others and not _is_service_error(outcome, definite):
            errors = (DEPOSED, UNAVAILABLE) if definite else (DEPOSED,)
            raise self._unexpected(outcome, expected, *others, *errors)

    async def expect_pending(self, because: str, *others: Outcome) -> None:
        """Require that the request still waits after one round trip, or has one of the `others`."""
        if await self.ends_within(_ROUND_TRIP) and await self.outcome() not in others:
            raise self._unexpected(await self.outcome(), _with_reason("it to wait", because))

    def _unexpected(self, outcome: Outcome, expected: str, *allowed: Outcome) -> Violation:
        predicate = f"ended with {describe(outcome)}; expected {expected}"
        return RequestFailed(self, predicate, outcome, allowed)


def _with_reason(expected: str, because: str) -> str:
    return f"{expected}, because {because}" if because else expected


def _is_service_error(outcome: Outcome, definite: bool) -> bool:
    """Return whether an outcome is an error such as `Unavailable`, not one about a key or version.

    An error that states that the request was not executed counts only if `definite` is true.
    """
    if not isinstance(outcome, int) or outcome == OK or 20 <= outcome < 30:
        return False
    return definite or not RPCError.from_code(outcome, "").definite


def invoke(clerk: Session, name: str, *args: Any, type: Any = Any) -> Request:
    """Start an operation of one of the student's clerks, whose result must have this type."""
    text = operation_name(clerk.id, name, *args)
    return Request(text, clerk.invoke(name, *args, type=type), lambda: [clerk.last])


async def call(client: Client, server: str, body: dict[str, Any]) -> Any:
    """Send a request, and return the payload of the reply as a clerk would, or None if it has none."""
    reply = await client.call(server, body, _NO_TIMEOUT)
    if "version" in reply:
        return reply["value"], reply["version"]
    return next((reply[field] for field in ("value", "old", "state") if field in reply), None)
