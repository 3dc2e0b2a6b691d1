"""Sessions: objects in a node's process whose methods a test calls directly, bypassing the network.

A test invokes one operation at a time on each session. A client process holds many sessions, so that
20,000 clerks do not need 20,000 processes. The sessions share the process's node, so its `id` does not
identify a session, and a module-level counter is not unique across processes. In a server, the only
session is the node itself.
"""

from __future__ import annotations

import inspect
from collections.abc import Sequence
from contextvars import ContextVar
from typing import Any, Protocol

import msgspec

from labs.node.errors import RPCError, UsageError, source_location
from labs.node.hosts import load
from labs.node.hosts.control import TOLD, Frame, Invocation, Response, SessionSpec
from labs.node.messages import ENCODE_ERRORS, encode_json
from labs.node.node import Node
from labs.node.type_errors import explain, type_of

_JSON_NULL = msgspec.Raw(b"null")
# The number of the invocation that the current task belongs to.
current_invocation: ContextVar[int | None] = ContextVar("invoked", default=None)


class Responder(Protocol):
    """The part of a process that its sessions use."""

    def respond(self, response: Response) -> None:
        """Send an invocation's result to the cluster."""

    def frames_of(self, error: RPCError) -> tuple[Frame, ...]:
        """Return the program's frames in the traceback of an operation's error."""


class Sessions:
    """The objects in one process on which a test can invoke operations."""

    def __init__(self, node: Node, carrier: Responder, objects: Sequence[object]) -> None:
        self._node = node
        self._responder = carrier
        self.objects = objects
        # The objects are of one class, so each method name needs only one check.
        self._checked: set[str] = set()

    def invoke(self, invocation: Invocation) -> None:
        """Start an operation. Its result is sent to the cluster when it completes."""
        self._node.spawn(self._perform(invocation))

    async def _perform(self, invocation: Invocation) -> None:
        current_invocation.set(invocation.number)
        session, name = self.objects[invocation.session], invocation.name
        method = getattr(session, name) if name in self._checked else _find_method(session, name)
        self._checked.add(name)
        try:
            value = await method(*invocation.args)
        except RPCError as error:
            frames = self._responder.frames_of(error)
            response = Response(invocation.number, _JSON_NULL, error.code, error.text, frames)
        else:
            response = Response(invocation.number, _as_json(value, method), text=type_of(value))
        self._responder.respond(response)


def create_sessions(node: Node, wanted: SessionSpec) -> list[object]:
    """Create the session objects of a client process."""
    cls = load.load(wanted.program)
    try:
        return [cls(node, **load.make_options(wanted.options)) for _ in range(wanted.number)]
    except TypeError:
        load.check_options(cls, {"node": node, **wanted.options})
        raise


def notify_test(node: Node, *words: object) -> None:
    """Send JSON-serializable values directly to the test. Do nothing if no test is running."""
    note = getattr(node._wiring.host, "note", None)
    if note is not None:
        note(TOLD, encode_json(words).decode())


def warn_student(node: Node, text: str) -> None:
    """Log a warning about the program's current line, which a failure report shows."""
    host: Any = node._wiring.host
    if hasattr(host, "advise"):
        host.advise(f"{place}: {text}" if (place := host.caller()) else text)


def _find_method(thing: object, name: str) -> Any:
    """Return an object's async method, or raise `UsageError` if it is missing or not async."""
    cls = type(thing)
    method = getattr(thing, name, None)
    if method is None:
        raise UsageError(
            f"{cls.__name__} has no method {name}. Write async def {name}", source_location(cls)
        )
    if not inspect.iscoroutinefunction(method):
        raise UsageError(
            f"{cls.__name__}.{name} is not async. Write async def {name}", source_location(cls)
        )
    return method


def _as_json(value: object, method: Any) -> msgspec.Raw:
    """Encode the return value of `method` as JSON, or raise `UsageError`."""
    try:
        return msgspec.Raw(encode_json(value))
    except ENCODE_ERRORS as error:
        function = getattr(method, "__func__", method)
        problem = (
            "a coroutine instead of its result. Put await before the call"
            if inspect.iscoroutine(value)
            else f"{value!r:.80}, which cannot be encoded: {explain(value, Any, 'result', error)}"
        )
        raise UsageError(
            f"{function.__qualname__} returned {problem}", source_location(function)
        ) from None
