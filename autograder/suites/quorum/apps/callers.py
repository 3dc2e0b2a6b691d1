"""An application whose tasks share one clerk, and may cancel their operations."""

import asyncio
from collections.abc import Awaitable
from typing import Any

from labs.node import CallTimeout, Node
from labs.node.hosts.load import load

Clerk = load("quorum/clerk.py:Clerk")
CANCELED = "canceled by the application"


class Caller:
    """A client that shares its clerk with the other clients of its process.

    The first client of each process cancels an operation after `cancel_after` seconds, if that is given,
    or when the test calls `cancel`.
    """

    def __init__(
        self, node: Node, replicas: list[str], r: int, w: int, cancel_after: float | None = None
    ) -> None:
        is_first = "_shared_clerk" not in vars(node)
        if is_first:
            vars(node)["_shared_clerk"] = Clerk(node, replicas, r, w)
        self._clerk = vars(node)["_shared_clerk"]
        self._cancel_after = cancel_after if is_first else None
        self._limit: asyncio.Timeout | None = None  # of the running operation

    async def get(self, key: str) -> Any:
        """Return the value of a key."""
        return await self._run(self._clerk.get(key))

    async def put(self, key: str, value: str) -> Any:
        """Set the value of a key."""
        return await self._run(self._clerk.put(key, value))

    async def cancel(self) -> None:
        """Cancel the running operation, if there is one."""
        if self._limit is not None and not self._limit.expired():
            self._limit.reschedule(0)

    async def _run(self, operation: Awaitable[Any]) -> Any:
        limit = self._limit = asyncio.timeout(self._cancel_after)
        try:
            async with limit:
                return await operation
        except TimeoutError:
            if limit.expired():
                raise CallTimeout(CANCELED) from None  # indefinite: the put may still take effect
            raise
        finally:
            self._limit = None
