"""The client's side of a full store. The labs have no such error, so a clerk may retry it forever."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Iterator
from contextlib import contextmanager, suppress
from contextvars import ContextVar
from dataclasses import dataclass
from typing import TypeVar

from autograder.base.error_codes import MAYBE, WRONG_GROUP
from autograder.services.store.limits import FULL
from labs.node import Aborted, RPCError, messages

ResultT = TypeVar("ResultT")


@dataclass
class _Operation:
    deadline: asyncio.Timeout
    doubts: int = 0  # the attempts at a put that may have been applied
    refusal: str = ""


_current: ContextVar[_Operation] = ContextVar("operation")


async def unless_full(work: Awaitable[ResultT]) -> ResultT:
    """Await an operation of a clerk or a shard controller, and cancel it if the store is full.

    Raises:
        RPCError: `Aborted`, or `Maybe` if another attempt at a put may have been applied.
    """
    operation = _Operation(asyncio.timeout(None))
    token = _current.set(operation)
    try:
        async with operation.deadline:
            return await work
    except (TimeoutError, RPCError):
        if not operation.refusal:
            raise
        if operation.doubts:
            text = f"{operation.refusal}. An earlier attempt may have been applied"
            raise RPCError.from_code(MAYBE, text) from None
        raise Aborted(operation.refusal) from None
    finally:
        _current.reset(token)


@contextmanager
def attempt(request: object) -> Iterator[None]:
    """Record the outcome of one call for `unless_full`."""
    if (operation := _current.get(None)) is None:
        yield
        return
    is_put = messages.type_name(type(request)) == "put"
    operation.doubts += is_put
    try:
        yield
    except RPCError as error:
        operation.doubts -= is_put and (error.definite or error.code == WRONG_GROUP)
        if isinstance(error, Aborted) and error.text.startswith(FULL):
            operation.refusal = error.text
            with suppress(RuntimeError):  # the operation has ended
                operation.deadline.reschedule(0)
        raise
