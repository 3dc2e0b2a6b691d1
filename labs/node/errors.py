"""The exceptions of the node library.

    NodeError
      RPCError                    a call failed; has a `code`, and is `definite` or not
        CallTimeout          0    no reply arrived in time                        indefinite
        NodeNotFound         1    the destination does not exist
        NotSupported        10    the node has no handler for this message
        Unavailable         11    try again later
        MalformedRequest    12    the fields do not match the message's type
        Crashed             13    the handler failed partway through              indefinite
        Aborted             14    the operation was canceled
        KeyDoesNotExist     20
        KeyAlreadyExists    21
        PreconditionFailed  22    for example, a compare-and-set found another value
        TransactionConflict 30
      UsageError                  the program uses the library incorrectly

A **definite** error guarantees that the operation did not take effect and never will. After an
**indefinite** error, the operation may have taken effect, may take effect later, or may never. The
codes are Maelstrom's. Codes from 1000 up are for your own errors, which are indefinite.
"""

from __future__ import annotations

import inspect
from types import FunctionType
from typing import Any, ClassVar

from labs.node import declared_errors


class NodeError(Exception):
    """The base class of the exceptions that the node library defines."""


class RPCError(NodeError):
    """An error reply to a request.

    Raise one in a handler to reply with an error. The caller's `Node.call` then raises it.

    To define your own error, subclass this class and set `code` to 1000 or more. The caller can
    catch it by its class. A reply carries only `code` and `text`, so the caller's copy is created without
    your `__init__`, and classes that have the same code catch each other's errors.

    Args:
        text: An explanation, which is sent to the caller.
        code: An error code to use instead of the class's.

    Attributes:
        text: The explanation.
        code: The number that identifies the error on the wire.
        definite: True if the operation did not take effect and never will. False if its outcome is
            unknown.
        no_effect: Set it to True in a lab's error class if the request that gets the error has changed
            nothing. Diagrams then draw that request as refused. The error still arrives as indefinite.
        by_code: The built-in error classes, by code.
    """

    text: str = ""
    code: int = 13
    definite: bool = False
    no_effect: ClassVar[bool] = False
    by_code: ClassVar[dict[int, type[RPCError]]] = {}

    def __init__(self, text: str = "", code: int | None = None) -> None:
        super().__init__(text)
        self.text = text
        if code is not None:
            self.code = code

    def __init_subclass__(cls) -> None:
        if cls.__module__ == __name__:
            RPCError.by_code[cls.code] = cls
        elif "code" in vars(cls):
            declared_errors.declare(cls)

    @staticmethod
    def from_code(code: int, text: str) -> RPCError:
        """Create the built-in or declared error with this code, or else a plain `RPCError`."""
        if built_in := RPCError.by_code.get(code):
            return built_in(text)
        cls: type[RPCError] = declared_errors.class_for(code) or RPCError
        error = cls.__new__(cls)
        Exception.__init__(error, text)  # its own `__init__` may take other arguments
        vars(error).update(text=text, code=code, definite=cls.definite and code < 1000)
        return error


class CallTimeout(RPCError):
    """No reply arrived in time. The request may or may not have been executed."""

    code = 0


class NodeNotFound(RPCError):
    """The destination node does not exist."""

    code, definite = 1, True


class NotSupported(RPCError):
    """The node has no handler for this type of message."""

    code, definite = 10, True


class Unavailable(RPCError):
    """The node cannot execute the request now and did not. A retry may succeed."""

    code, definite = 11, True


class MalformedRequest(RPCError):
    """The message's fields do not match its type."""

    code, definite = 12, True


class Crashed(RPCError):
    """The handler failed partway through. Changes that it had already made remain."""

    code = 13


class Aborted(RPCError):
    """The operation was canceled before it took effect."""

    code, definite = 14, True


class KeyDoesNotExist(RPCError):
    """The key does not exist."""

    code, definite = 20, True


class KeyAlreadyExists(RPCError):
    """The key already has a value."""

    code, definite = 21, True


class PreconditionFailed(RPCError):
    """The current state does not meet the request's condition, such as an expected version."""

    code, definite = 22, True


class TransactionConflict(RPCError):
    """The transaction conflicted with another one and was not executed."""

    code, definite = 30, True


class UsageError(NodeError):
    """The program uses the node library incorrectly.

    This indicates a bug, so fix the code instead of catching the exception. The message explains the
    problem and how to fix it.

    Args:
        text: The message.
        place: The location of the bug, as `file:line`. If it is empty, reports show the line of your
            program that led to the error.
    """

    def __init__(self, text: str, place: str = "") -> None:
        super().__init__(f"{place}: {text}" if place else text)
        self.place = place


def source_location(thing: Any) -> str:
    """Return `file:line` for a function or class, or "" if it has no source."""
    if isinstance(thing, FunctionType):
        return f"{thing.__code__.co_filename}:{thing.__code__.co_firstlineno}"
    try:
        return f"{inspect.getsourcefile(thing)}:{inspect.getsourcelines(thing)[1]}"
    except (OSError, TypeError):
        return ""
