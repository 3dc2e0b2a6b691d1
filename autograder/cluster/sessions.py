"""Sessions: instances of the submission's client class, on which a test invokes operations."""

from __future__ import annotations

import asyncio
from functools import lru_cache, partial
from typing import Any, NamedTuple, Protocol, TypeVar

import msgspec

from autograder.base.sanitize import line
from autograder.base.wording import short
from autograder.checkers.history import Operation
from autograder.cluster.context import Context
from autograder.cluster.errors import ORIGIN, NodeFault, SessionLost
from autograder.cluster.member import Member
from labs.node.errors import RPCError
from labs.node.hosts.control import Frame, Invocation, Response
from labs.node.messages import DECODE_ERRORS
from labs.node.type_errors import explain_json, format_annotation, with_article

ResultT = TypeVar("ResultT")
_MAX_TRACEBACKS = 100
RAISED_BY = "raised_by"  # the attribute of an `RPCError` that names the client and its method
_MAX_TYPE_NAME = 200  # characters; the node supplies the name

_decoder_for = lru_cache(msgspec.json.Decoder)  # analyzing a type costs more than decoding a result


class AsReturned:
    """The result type that accepts any result, and keeps a tuple from arriving as a list."""


class _SessionContext(Context, Protocol):
    @property
    def invocations(self) -> Invocations: ...


class Session:
    """One client, as returned by `Cluster.clients`. Its operations go into `Cluster.history`.

    Attributes:
        id: The client's ID, such as `c1`.
        member: The process that hosts the client, possibly together with other clients.
            Pass it to `Cluster.crash` or `Cluster.pause` to inject a client fault.
        number: The client's index within its process.
        program: The name of the client's class.
    """

    def __init__(
        self, cluster: _SessionContext, id: str, member: Member, number: int, program: str
    ) -> None:
        self.id = id
        self.member = member
        self.number = number
        self.program = program.rpartition(":")[2]
        self._cluster = cluster

    async def invoke(self, name: str, *args: Any, type: type[ResultT] | Any = Any) -> Any:
        """Call an async method of the client, and record the operation in the history.

        If the process crashes or the call is canceled, the operation stays pending in the history.

        Args:
            name: The name of the method.
            *args: The method's arguments, which must be serializable as JSON.
            type: The expected type of the result.

        Returns:
            The method's result.

        Raises:
            RPCError: If the method raises one.
            SessionLost: If the client's process is down, or crashes before the method returns.
            NodeFault: If the result is not of the expected type.
        """
        method = f"{self.program}.{name}"
        try:
            value, returned = await self._cluster.invocations.invoke(self, name, args)
        except RPCError as error:
            vars(error)[RAISED_BY] = f"{self.id}: {method}"
            raise
        if type is AsReturned:  # a named tuple's name looks like `Entry(value: str, version: int)`
            is_tuple = returned.type_name.startswith("tuple") or returned.type_name.endswith(")")
            type = tuple if is_tuple else Any
        result = decode_result(self.id, method, value, type, returned.type_name)
        self._cluster.history.end(returned.number, returned.now, result)
        return result

    @property
    def last(self) -> Operation:
        """The client's most recent operation. At least one must have been invoked."""
        return self._cluster.history.last(self.id)

    def __repr__(self) -> str:
        return self.id


def decode_result(who: str, what: str, value: msgspec.Raw, type: Any, type_name: str = "") -> Any:
    """Decode an operation's result, or raise `NodeFault` if it is not of the expected type.

    `type_name` is the result's type in the node. It is used only in the error message.
    """
    try:
        return _decoder_for(type).decode(value)
    except DECODE_ERRORS as error:
        expected = format_annotation(type)
        actual = with_article(line(type_name, _MAX_TYPE_NAME)) if type_name else _short_json(value)
        if type_name in expected.split(" | "):  # the name describes only a collection's first items
            problem = f"{actual} of the wrong form: {explain_json(value, type, 'result', error)}"
        else:
            problem = f"{actual}, but must return {expected}"
        raise NodeFault(who, f"{what} returned {problem}") from None


def _short_json(value: msgspec.Raw) -> str:
    """Abbreviate a JSON value for an error message."""
    return short(bytes(value)[:80].decode(errors="replace"))


class Pending(NamedTuple):
    """An invocation that is awaiting its response."""

    member: Member
    response: asyncio.Future[tuple[msgspec.Raw, Returned]]


class Returned(NamedTuple):
    """An operation's index in the history, its response time in microseconds, and its result's type."""

    number: int
    now: int
    type_name: str = ""


class Invocations:
    """The pending method calls from the test to node processes, which bypass the network.

    Attributes:
        frames: The tracebacks of the latest operations that raised an error, by index in the history.
    """

    def __init__(self, cluster: Context) -> None:
        self.frames: dict[int, tuple[Frame, ...]] = {}
        self._cluster = cluster
        self._pending: dict[int, Pending] = {}
        self._ask_count = 0

    async def invoke(
        self, session: Session, name: str, args: tuple[Any, ...]
    ) -> tuple[msgspec.Raw, Returned]:
        """Send an operation to a session's process and await the response."""
        cluster, member = self._cluster, session.member
        if not member.running:
            raise SessionLost(f"the process of {session.id} is down")
        number = cluster.history.begin(session.id, name, args, cluster.engine.now, member.id)
        try:
            return await self._submit(member, Invocation(number, session.number, name, list(args)))
        except RPCError as error:
            vars(error)[ORIGIN] = cluster.history[number]
            raise

    async def ask(
        self, member: Member, name: str, args: tuple[Any, ...]
    ) -> tuple[msgspec.Raw, Returned]:
        """Call a node's method and await the response; see `Cluster.ask`."""
        if not member.running:
            raise SessionLost(f"{member.id} is down")
        self._ask_count += 1
        return await self._submit(member, Invocation(-self._ask_count, 0, name, list(args)))

    async def _submit(self, member: Member, invocation: Invocation) -> tuple[msgspec.Raw, Returned]:
        response: asyncio.Future[tuple[msgspec.Raw, Returned]]
        response = asyncio.get_running_loop().create_future()
        self._pending[invocation.number] = Pending(member, response)
        if not member.invocations:  # otherwise a wake-up is already scheduled
            self._cluster.scheduler.wake_soon(member)
        member.invocations.append(invocation)
        member.call_is_last = True
        return await response

    def take(self, member: Member, response: Response) -> None:
        """Handle a response, which must come from the process that received the invocation."""
        pending = self._pending.get(response.number)
        if pending is None or pending.member is not member:
            raise NodeFault(
                member.id, "broke the control protocol: it sent an unsolicited response"
            )
        del self._pending[response.number]
        returned = Returned(response.number, member.clock, response.text)
        if response.error is not None and response.number >= 0:
            self._cluster.history.end(returned.number, returned.now, error=response.error)
            self.frames[response.number] = response.frames
            if len(self.frames) > _MAX_TRACEBACKS:
                del self.frames[next(iter(self.frames))]
        self._cluster.engine.at(member.clock, partial(settle, pending, response, returned))

    def lose(self, member: Member) -> None:
        """Fail the pending invocations of a process that has ended."""
        for number, pending in [*self._pending.items()]:
            if pending.member is member:
                del self._pending[number]
                if not pending.response.done():
                    pending.response.set_exception(SessionLost(f"{member.id} was killed"))


def settle(pending: Pending, response: Response, returned: Returned) -> None:
    """Complete the future on which the test awaits a response."""
    if pending.response.done():
        return
    if response.error is None:
        pending.response.set_result((response.value, returned))
    else:
        pending.response.set_exception(RPCError.from_code(response.error, response.text))
