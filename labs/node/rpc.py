"""The RPC layer, which matches replies to calls and dispatches incoming messages to handlers."""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine
from random import Random
from typing import Any, NamedTuple, Protocol, TypeVar

import msgspec

from labs.node import messages
from labs.node.disk import Disk
from labs.node.errors import (
    CallTimeout,
    Crashed,
    MalformedRequest,
    NotSupported,
    RPCError,
    UsageError,
    source_location,
)
from labs.node.handlers import Handler, handlers_of
from labs.node.messages import Codec, Envelope, Header, Message, Request, name_of

ReplyT = TypeVar("ReplyT")
ResultT = TypeVar("ResultT")


class Host(Protocol):
    """The environment that runs a node and carries its messages, such as a cluster or TCP."""

    id: str
    peers: tuple[str, ...]
    random: Random
    disk: Disk
    last_msg_id: int  # this incarnation numbers its requests from `last_msg_id + 1`

    def transmit(self, line: bytes) -> None:
        """Send one message as a line of JSON. It may be lost."""

    def report(self, problem: BaseException) -> None:
        """Report an exception: an `RPCError` as a warning, and any other as a bug."""


class PendingCall(NamedTuple):
    """A request that is waiting for its reply."""

    reply: asyncio.Future[Any]
    request: type[Request[Any]]


class Receiver(NamedTuple):
    """A handler and the node or part that it belongs to."""

    owner: object
    handler: Handler


class Wiring:
    """One node's pending calls, handlers and background tasks."""

    def __init__(self, node: object, host: Host) -> None:
        self.host = host
        self._receivers: dict[str, Receiver] = {}
        self._owners: list[str] = []
        self.attach(node)
        self._calls: dict[int, PendingCall] = {}
        self._last_msg_id = host.last_msg_id
        self.tasks: set[asyncio.Task[Any]] = set()

    def attach(self, owner: object) -> None:
        """Register the handlers of `owner`, which is the node or one of its parts."""
        cls = type(owner)
        for name, handler in handlers_of(cls).items():
            first = self._receivers.setdefault(name, Receiver(owner, handler))
            if first.owner is not owner:
                raise _duplicate_handler_error(first, handler)
        self._owners.append(cls.__name__)

    # ---- outgoing messages -----------------------------------------------------------------------

    async def call(self, dest: str, body: Request[ReplyT], timeout: float) -> ReplyT:
        """Implement `Node.call`."""
        if not isinstance(body, Request):
            raise UsageError(f"call({dest!r}, {body!r:.80}) {_explain_bad_request(body)}")
        if not timeout > 0:
            raise UsageError(
                f"call(..., timeout={timeout!r}): the timeout must be a positive number of seconds"
            )
        loop = asyncio.get_running_loop()
        reply: asyncio.Future[ReplyT] = loop.create_future()
        self._last_msg_id = msg_id = self._last_msg_id + 1
        line = messages.encode(self.host.id, dest, body, msg_id=msg_id)
        timer = loop.call_later(timeout, _expire, reply, dest, body, timeout)
        self._calls[msg_id] = PendingCall(reply, type(body))
        try:
            self.host.transmit(line)
            return await reply
        finally:
            timer.cancel()
            del self._calls[msg_id]

    def send(self, dest: str, body: Message) -> None:
        """Implement `Node.send`."""
        self.host.transmit(messages.encode(self.host.id, dest, body))

    def spawn(self, coroutine: Coroutine[Any, Any, ResultT]) -> asyncio.Task[ResultT]:
        """Implement `Node.spawn`."""
        # `create_task` would make a node's loop watch the task, which `_finish` already does.
        task = asyncio.Task(coroutine, loop=asyncio.get_running_loop())
        self.tasks.add(task)
        task.add_done_callback(self._finish)
        return task

    def _finish(self, task: asyncio.Task[Any]) -> None:
        self.tasks.discard(task)
        if not task.cancelled() and (problem := task.exception()):
            self.host.report(problem)

    # ---- incoming messages -----------------------------------------------------------------------

    def receive(self, line: bytes | msgspec.Raw) -> None:
        """Process an incoming message: complete its call if it is a reply, or start its handler."""
        envelope = messages.decode_envelope(line)
        header = messages.decode_header(envelope.body)
        if header.in_reply_to is not None:
            self._resolve(header.in_reply_to, header, envelope)
        else:
            self.spawn(self._serve(header, envelope))

    def _resolve(self, msg_id: int, header: Header, envelope: Envelope) -> None:
        """Complete the call that a reply belongs to. Ignore duplicate and late replies."""
        call = self._calls.get(msg_id)
        if call is None or call.reply.done():
            return
        try:
            call.reply.set_result(_decode_reply(call.request, header, envelope, self.host))
        except RPCError as error:
            call.reply.set_exception(error)

    async def _serve(self, header: Header, envelope: Envelope) -> None:
        """Run a message's handler and send its result or error as the reply."""
        try:
            reply = await self._handle(header, envelope)
        except RPCError as error:
            reply = self._error_reply(header, envelope, error)
        except asyncio.CancelledError as error:
            _warn_of_canceled_future(self.host, header, error)
            raise
        except Exception as problem:
            self.host.report(problem)
            crashed = Crashed(f"{type(problem).__name__} in {self.host.id}")
            reply = self._error_reply(header, envelope, crashed)
        if header.msg_id is not None and reply is not None:
            self.host.transmit(reply)

    async def _handle(self, header: Header, envelope: Envelope) -> bytes | None:
        """Call a message's handler and return the encoded reply, or None if there is none."""
        receiver = self._receivers.get(header.type)
        if receiver is None:
            raise self._warn(no_handler_error(self._owners, header.type))
        handler = receiver.handler
        try:
            request = handler.form.decode(envelope.body)
        except messages.DECODE_ERRORS as error:
            _warn_of_malformed(self.host, envelope, handler.form, error)
            raise _malformed_error(envelope.src, handler.form.name, error) from None
        reply: Message | None = await handler.function(receiver.owner, request)
        if not isinstance(reply, handler.replies):
            raise wrong_reply_error(handler, reply)
        if reply is None or header.msg_id is None:
            return None
        try:
            return messages.encode(self.host.id, envelope.src, reply, in_reply_to=header.msg_id)
        except UsageError as usage_error:
            raise UsageError(str(usage_error), source_location(handler.function)) from None

    def _warn(self, error: RPCError) -> RPCError:
        self.host.report(error)
        return error

    def _error_reply(self, header: Header, envelope: Envelope, error: RPCError) -> bytes | None:
        """Encode an error reply, or return None if the message expects no reply."""
        if header.msg_id is None:
            return None
        return messages.encode_error(
            self.host.id, envelope.src, error.code, error.text, header.msg_id
        )


def _expire(reply: asyncio.Future[Any], dest: str, body: Message, timeout: float) -> None:
    """Fail a call with `CallTimeout` unless its reply has arrived."""
    if not reply.done():
        name = messages.type_name(type(body))
        reply.set_exception(CallTimeout(f"{dest} did not answer '{name}' within {timeout:g} s"))


def _decode_reply(
    request: type[Request[Any]], header: Header, envelope: Envelope, host: Host
) -> Message:
    """Decode the reply to a request, or raise `RPCError` if it is an error or is malformed."""
    codecs = {} if header.type == "error" else messages.reply_codecs(request)
    try:
        if header.type == "error":
            error = messages.decode_error(envelope.body)
            raise RPCError.from_code(error.code, error.text)
        if header.type in codecs:
            reply: Message = codecs[header.type].decode(envelope.body)
            return reply
    except messages.DECODE_ERRORS as problem:
        if header.type in codecs:
            _warn_of_malformed(host, envelope, codecs[header.type], problem)
        raise _malformed_error(envelope.src, header.type, problem) from None
    expected = " or ".join(f"'{name}'" for name in codecs)
    raise MalformedRequest(f"{envelope.src} replied with '{header.type}' instead of {expected}")


# ---- error messages------------------------------------------------------------------------------


def _explain_bad_request(body: object) -> str:
    """Explain why `body` cannot be passed to `Node.call`."""
    if isinstance(body, Message):
        return "was given a one-way message. Use send(), or subclass Request[TheReply]"
    if isinstance(body, type):
        return f"was given a class instead of an instance. Write {name_of(body)}(...)"
    return "was not given a message. Pass an instance of a Request subclass"


def _malformed_error(src: str, name: str, error: object) -> MalformedRequest:
    return MalformedRequest(f"'{name}' from {src} does not fit its type: {error}")


def _warn_of_canceled_future(host: Any, header: Header, error: BaseException) -> None:
    """Warn if a handler ends with `CancelledError` although its own task was not canceled."""
    task, advise = asyncio.current_task(), getattr(host, "advise", None)
    if advise and task and not task.cancelling() and header.msg_id is not None:
        advise(
            f"{host.error_prefix(error)}the handler for {header.type} sent no reply, because it used "
            "a canceled future or task. `wait_for` and `timeout` cancel theirs; `wait` does not"
        )


def _warn_of_malformed(host: Host, envelope: Envelope, codec: Codec, error: Exception) -> None:
    """Warn in Python's terms. The error itself keeps JSON's, because it may be sent to any program."""
    why = messages.explain_malformed(envelope.body, codec.cls, error)
    host.report(_malformed_error(envelope.src, codec.name, why))


def no_handler_error(owners: list[str], name: str) -> NotSupported:
    """Build the error for a message without a handler. `owners` names the node and its parts."""
    who = f"{owners[0]} has" if len(owners) == 1 else f"neither {' nor '.join(owners)} has"
    no = "no" if len(owners) == 1 else "a"
    return NotSupported(
        f"{who} {no} handler for '{name}': write @handler above an async def that takes it"
    )


def _duplicate_handler_error(first: Receiver, handler: Handler) -> UsageError:
    return UsageError(
        f"{handler.function.__qualname__} is a second handler for '{handler.form.name}' in this node; the "
        f"first is {first.handler.function.__qualname__}. Remove one of them",
        source_location(handler.function),
    )


def wrong_reply_error(handler: Handler, reply: object) -> UsageError:
    """Build the error for a handler whose return value does not match its annotation."""
    expected = " or ".join("None" if cls is type(None) else cls.__name__ for cls in handler.replies)
    return UsageError(
        f"the handler {handler.function.__name__} returned {reply!r:.80}, but must return {expected} "
        "or raise an RPCError",
        source_location(handler.function),
    )
