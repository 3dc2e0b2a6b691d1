"""A client program that cancels its clerk's operations."""

import asyncio
from collections.abc import Sequence
from contextlib import suppress

from labs.node import Node
from labs.node.hosts.load import load

Clerk = load("replicated/once.py:OnceClerk")
CANCEL_AFTER = 1.0  # seconds


class Caller:
    """A wrapper around one of the student's exactly-once clerks."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        self._clerk = Clerk(node, servers)

    async def get(self, key: str) -> str:
        """Return the value of a key."""
        return str(await self._clerk.get(key))

    async def put(self, key: str, value: str) -> None:
        """Set a key to a value."""
        await self._clerk.put(key, value)

    async def append(self, key: str, value: str) -> str:
        """Append to the value of a key, and return the previous value."""
        return str(await self._clerk.append(key, value))

    async def write_in_vain(self, name: str, key: str, value: str) -> None:
        """Start a put or an append, and cancel it after a second."""
        with suppress(asyncio.TimeoutError):
            await asyncio.wait_for(getattr(self._clerk, name)(key, value), CANCEL_AFTER)
