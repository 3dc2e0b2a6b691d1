"""A broken lease that stores its expiry as a wall-clock time."""

import asyncio
import time
from contextlib import suppress
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed

PAUSE = 1.0  # seconds between polls


class Permit:
    """A lease that uses the wall clock both for expiry and as its fencing token."""

    def __init__(self, node: Node, store: str, clerk: Any, seconds: float) -> None:
        self.clerk = clerk(node, store)
        self.seconds = seconds

    async def acquire(self, name: str) -> int:
        while not await self.try_acquire(name):
            await asyncio.sleep(PAUSE)
        return int(time.time())

    async def try_acquire(self, name: str) -> bool:
        """Acquire the lease if it has expired, and return whether that succeeded."""
        expires_at, version = await self.read(name)
        if time.time() < expires_at:
            return False
        with suppress(PreconditionFailed):
            await self.clerk.put(name, str(time.time() + self.seconds), version)
            return True
        return False

    async def release(self, name: str) -> None:
        """Make the lease expire now."""
        expires_at, version = await self.read(name)
        if time.time() < expires_at:
            await self.clerk.put(name, "0", version)

    async def read(self, name: str) -> tuple[float, int]:
        """Return the lease's expiry time and the key's version."""
        with suppress(KeyDoesNotExist):
            expires_at, version = await self.clerk.get(name)
            return float(expires_at), version
        return 0.0, 0
