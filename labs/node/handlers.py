"""The `@handler` decorator, and the validation of handlers before a node starts."""

from __future__ import annotations

import inspect
import typing
from collections.abc import Callable
from types import FunctionType
from typing import Any, NamedTuple, TypeVar

from labs.node.errors import UsageError, source_location
from labs.node.messages import (
    Codec,
    Message,
    Request,
    cached,
    check_message_class,
    codec_for,
    declared_reply,
    name_of,
    union_members,
)

FunctionT = TypeVar("FunctionT", bound=Callable[..., Any])

# Handlers are marked on the function itself, so that the mark survives when a class is pickled by value.
_HANDLER_ATTRIBUTE = "is_handler"

_unclaimed: list[FunctionType] = []  # decorated functions that no class has registered yet


class Handler(NamedTuple):
    """A handler method, the codec of its message type, and the reply types that it may return."""

    function: FunctionType
    form: Codec
    replies: tuple[type, ...]


def handler(function: FunctionT) -> FunctionT:
    """Mark a method of a `Node` or `Part` as the handler for one type of message.

    The method must be an `async def` that takes `self` and the message. The parameter's annotation
    selects the message type, and the method's name does not matter. The return annotation is also
    required: it is the reply type for a `Request`, and `None` for any other `Message`::

        @handler
        async def get(self, request: Get) -> GetOk: ...

    Each incoming message runs its handler in a new task, so handlers interleave at `await`. The
    return value is sent as the reply. If the handler raises an `RPCError`, that error is sent
    instead. Any other exception is reported as a bug, and the caller receives `Crashed`.

    Raises:
        UsageError: If the signature is invalid, or a message type has two handlers. Most of these
            checks run when the node starts.
    """
    if not isinstance(function, FunctionType):
        raise UsageError(f"@handler must be directly above an async def, not {function!r:.80}")
    _unclaimed.append(function)
    setattr(function, _HANDLER_ATTRIBUTE, True)
    return function


def register_handlers(cls: type) -> None:
    """Register the handlers of a new class, and reject any that a later definition overwrote."""
    methods = _handler_methods(cls)
    body = cls.__module__, cls.__qualname__
    for function in list(_unclaimed):
        if function in methods:
            _unclaimed.remove(function)
        elif (function.__module__, function.__qualname__.rpartition(".")[0]) == body:
            _unclaimed.remove(function)
            raise _unreachable_handler_error(
                function, f"{cls.__name__} redefines that name further down. Rename one of them"
            )


@cached
def handlers_of(cls: type) -> dict[str, Handler]:
    """Return a class's handlers by message type name, or raise `UsageError` if one is invalid."""
    _reject_stray_handlers(cls)
    handlers: dict[str, Handler] = {}
    for function in _handler_methods(cls):
        parsed = _parse_handler(function)
        first = handlers.setdefault(parsed.form.name, parsed)
        if first is not parsed:
            raise UsageError(
                f"{function.__name__} is a second handler for '{parsed.form.name}'; the first is "
                f"{first.function.__name__} at {source_location(first.function)}. Remove one of them",
                source_location(function),
            )
    return handlers


def _handler_methods(cls: type) -> list[FunctionType]:
    """Return a class's own and inherited `@handler` methods, in source order."""
    attributes = {name: value for base in cls.__mro__[::-1] for name, value in vars(base).items()}
    methods = [
        m
        for m in attributes.values()
        if isinstance(m, FunctionType) and hasattr(m, _HANDLER_ATTRIBUTE)
    ]
    return sorted(methods, key=lambda m: (m.__code__.co_filename, m.__code__.co_firstlineno))


def _reject_stray_handlers(cls: type) -> None:
    """Raise `UsageError` if the module of `cls` has a handler outside any node or part."""
    for function in _unclaimed:
        if function.__module__ == cls.__module__:
            _unclaimed.remove(function)  # report it once, because notebooks keep old definitions
            raise _unreachable_handler_error(
                function,
                f"it is not in a Node class. Move it into the body of {cls.__name__}",
            )


def _unreachable_handler_error(function: FunctionType, why: str) -> UsageError:
    return UsageError(
        f"the handler {function.__name__} can never be called, because {why}",
        source_location(function),
    )


def _parse_handler(function: FunctionType) -> Handler:
    """Validate a handler's signature and read its message and reply types."""
    name = function.__name__
    if inspect.isasyncgenfunction(function):
        raise _signature_error(function, "uses yield. Send the reply with return instead")
    if not inspect.iscoroutinefunction(function):
        raise _signature_error(function, f"is not async. Write async def {name}")
    parameters = _parameter_names(function)
    if len(parameters) != 2:
        raise _signature_error(
            function,
            f"must take self and one message. Write async def {name}(self, request: TheMessage)",
        )
    hints, argument = _resolve_annotations(function), parameters[1]
    if argument not in hints:
        raise _signature_error(
            function, f"does not declare its message type. Write {argument}: TheMessage"
        )
    request = _require_message_class(function, hints[argument])
    declared = (
        union_members(declared_reply(request)) if issubclass(request, Request) else (type(None),)
    )
    if "return" not in hints:
        raise _signature_error(
            function, f"has no return annotation. Write -> {_format_union(declared)}"
        )
    return Handler(
        function, codec_for(request), _parse_reply_types(function, hints["return"], declared)
    )


def _parameter_names(function: FunctionType) -> list[str]:
    """Return the names that `inspect.signature` would, but avoid its cost for a plain method."""
    code = function.__code__
    is_variadic = code.co_flags & (inspect.CO_VARARGS | inspect.CO_VARKEYWORDS)
    if is_variadic or code.co_kwonlyargcount or vars(function).keys() != {_HANDLER_ATTRIBUTE}:
        return list(inspect.signature(function).parameters)
    return list(code.co_varnames[: code.co_argcount])


def _resolve_annotations(function: FunctionType) -> dict[str, Any]:
    """Evaluate a handler's annotations, or raise `UsageError` if one has an undefined name."""
    try:
        return typing.get_type_hints(function)
    except (NameError, TypeError, SyntaxError) as error:
        raise _signature_error(
            function,
            f"has an annotation that cannot be resolved: {error}. Import or define it first",
        ) from None


def _require_message_class(function: FunctionType, cls: Any) -> type[Message]:
    """Return the annotation `cls` if it is a valid message class, or raise `UsageError`."""
    problem = check_message_class(cls)
    if problem is None:
        return typing.cast(type[Message], cls)
    if isinstance(cls, type) and (
        issubclass(cls, Message) or cls.__module__ == function.__module__
    ):
        raise UsageError(problem, source_location(cls))
    raise _signature_error(function, f"has an invalid annotation: {problem}")


def _parse_reply_types(
    function: FunctionType, annotation: object, declared: tuple[Any, ...]
) -> tuple[type, ...]:
    """Return the types in a return annotation, each of which the request must declare."""
    replies = union_members(annotation)
    for reply in replies:
        if reply not in declared:
            raise _signature_error(
                function,
                f"returns {name_of(reply)}, but its message declares {_format_union(declared)}. "
                "Change one of them so that they match",
            )
        if reply is not type(None):
            _require_message_class(function, reply)
    return replies


def _signature_error(function: FunctionType, problem: str) -> UsageError:
    return UsageError(f"the handler {function.__name__} {problem}", source_location(function))


def _format_union(replies: tuple[Any, ...]) -> str:
    return " | ".join("None" if reply is type(None) else name_of(reply) for reply in replies)
