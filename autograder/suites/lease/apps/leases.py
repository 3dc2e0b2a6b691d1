"""An application that uses the student's leases and sends their fencing tokens to a resource."""

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, PreconditionFailed, Request
from labs.node.hosts.load import load

Lease = load("lease/lease.py:Lease")
TIMEOUT = 3_600.0  # seconds; the resource replies to every request


@dataclass(frozen=True)
class Used(Message):
    """The reply to a request that the resource has accepted."""


@dataclass(frozen=True)
class Use(Request[Used]):
    """A request to use the resource, with the sender's fencing token."""

    name: str
    token: int


async def cancel_soon(operation: Awaitable[Any]) -> None:
    """Cancel an operation unless it finishes within 50 ms."""
    with suppress(asyncio.TimeoutError):
        await asyncio.wait_for(operation, 0.05)


class Leases:
    """A client with one clerk, and one of the student's `Lease` objects for each name.

    `clerk` names the clerk's class, `store` and `resource` are addresses, and every lease lasts
    `seconds`.
    """

    def __init__(self, node: Node, store: str, clerk: str, resource: str, seconds: float) -> None:
        self._node = node
        self._clerk = load(clerk)(node, store)
        self._resource = resource
        # One process passes an int and the others a float, because callers may write 10 or 10.0.
        self._seconds = int(seconds) if seconds == int(seconds) and node.id == "p1" else seconds
        self._leases: dict[str, Any] = {}
        self._tokens: dict[str, int] = {}
        self._calls: dict[str, Any] = {}  # the tasks that `cancel` can still cancel

    async def acquire(self, name: str) -> int | str:
        """Acquire the named lease and return its token, or return "canceled"."""
        self._calls[name] = asyncio.current_task()
        try:
            self._tokens[name] = await self._lease(name).acquire()
        except asyncio.CancelledError:
            if name in self._calls:
                raise
            return "canceled"
        finally:
            self._calls.pop(name, None)
        return self._tokens[name]

    async def cancel(self, name: str) -> None:
        """Cancel the pending `acquire` of the named lease."""
        if task := self._calls.pop(name, None):
            task.cancel()

    async def discard(self, name: str) -> None:
        """Drop the reference to the named lease, so that the next call creates a new object."""
        self._leases.pop(name, None)

    async def set_duration(self, seconds: str) -> None:
        """Set the duration of the leases whose objects are created from now on."""
        self._seconds = float(seconds)

    async def release(self, name: str) -> None:
        """Release the named lease."""
        await self._lease(name).release()

    async def acquire_in_vain(self, name: str) -> None:
        """Start an `acquire` and cancel it after 50 ms."""
        await cancel_soon(self._lease(name).acquire())

    async def use(self, name: str) -> bool:
        """Send the latest token to the resource, and return whether it was accepted."""
        try:
            await self._node.call(self._resource, Use(name, self._tokens[name]), TIMEOUT)
        except PreconditionFailed:
            return False
        return True

    def _lease(self, name: str) -> Any:
        if name not in self._leases:
            self._leases[name] = Lease(self._clerk, name, self._seconds)
        return self._leases[name]
