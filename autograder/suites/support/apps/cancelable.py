"""An application that calls a clerk, and cancels a call when the test orders it."""

import asyncio
from typing import Any

from labs.node import Node, RPCError
from labs.node.hosts.load import load
from labs.node.hosts.sessions import current_invocation

_CANCELED = 1099  # an indefinite error that no clerk raises
_timeouts: dict[int | None, asyncio.Timeout] = {}  # by the operation's index in the history


class Clerk:
    """A wrapper around the class `clerk`. A canceled call raises an indefinite error."""

    def __init__(self, node: Node, clerk: str, **options: Any) -> None:
        self._clerk = load(clerk)(node, **options)

    async def get(self, *args: Any) -> Any:
        """Call the clerk's `get`."""
        return await _run(self._clerk.get(*args))

    async def put(self, *args: Any) -> Any:
        """Call the clerk's `put`."""
        return await _run(self._clerk.put(*args))

    async def append(self, *args: Any) -> Any:
        """Call the clerk's `append`."""
        return await _run(self._clerk.append(*args))

    async def cancel(self, operation: int) -> None:
        """Cancel an operation of any clerk in this process, unless it has ended."""
        if operation in _timeouts:
            _timeouts[operation].reschedule(0)


async def _run(call: Any) -> Any:
    operation = current_invocation.get()
    timeout = _timeouts[operation] = asyncio.timeout(None)
    try:
        async with timeout:
            return await call
    except TimeoutError:
        if timeout.expired():
            raise RPCError.from_code(_CANCELED, "the application canceled the call") from None
        raise
    finally:
        _timeouts.pop(operation, None)
