"""An application that uses the student's leases and sends their fencing tokens to a resource."""

import asyncio
from collections.abc import Awaitable
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from labs.node import Message, Node, PreconditionFailed, Request
from labs.node.hosts.load import load

Contender: Any = load(f"{Path(__file__).parents[2]}/support/apps/contender.py:Contender")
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


class Leases(Contender):  # type: ignore[misc]
    """A client whose leases last `seconds`, and protect the node with the address `resource`."""

    def __init__(self, node: Node, store: str, clerk: str, resource: str, seconds: float) -> None:
        super().__init__(node, store, clerk, share=True)
        self._resource = resource
        # One process passes an int and the others a float, because callers may write 10 or 10.0.
        self._seconds = int(seconds) if seconds == int(seconds) and node.id == "p1" else seconds

    def _create(self, name: str) -> Any:
        return Lease(self._clerk, name, self._seconds)

    async def acquire(self, name: str) -> Any:
        """Acquire the named lease and return its token, or return "canceled"."""
        return await super().acquire(name) or self._tokens[name]

    async def set_duration(self, seconds: str) -> None:
        """Set the duration of the leases whose objects are created from now on."""
        self._seconds = float(seconds)

    async def acquire_in_vain(self, name: str) -> None:
        """Start an `acquire` and cancel it after 50 ms."""
        await cancel_soon(self._object(name).acquire())

    async def use(self, name: str) -> bool:
        """Send the latest token to the resource, and return whether it was accepted."""
        try:
            await self._node.call(self._resource, Use(name, self._tokens[name]), TIMEOUT)
        except PreconditionFailed:
            return False
        return True
