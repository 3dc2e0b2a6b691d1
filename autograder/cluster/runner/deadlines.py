"""Deadlines for operations, in virtual time."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from contextlib import suppress
from typing import TypeVar

ResultT = TypeVar("ResultT")


async def within(
    seconds: float, operation: Awaitable[ResultT], what: str | Callable[[], str]
) -> ResultT:
    """Await an operation that must finish within `seconds` of virtual time.

    Args:
        seconds: The time limit.
        operation: The operation. It is canceled at the time limit.
        what: The expected event, as a clause such as "c1 acquires
            the lock". It may be a function that returns this text, called only after a timeout.

    Returns:
        The operation's result.

    Raises:
        AssertionError: If the operation does not finish in time.
    """
    try:
        async with asyncio.timeout(seconds):
            return await operation
    except TimeoutError:
        text = what if isinstance(what, str) else what()
        raise AssertionError(f"timed out after {seconds:g} s; expected: {text}") from None


async def wait_at_most(event: asyncio.Event, seconds: float) -> None:
    """Wait for an event that some correct programs never trigger, and give up after `seconds`."""
    with suppress(TimeoutError):
        async with asyncio.timeout(seconds):
            await event.wait()
