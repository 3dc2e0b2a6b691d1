"""A broken lock: a client that sees the flag down raises it and enters."""

import asyncio
from contextlib import suppress
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed


class Flag:
    """A lock with a race condition between checking the flag and raising it."""

    def __init__(self, node: Node, store: str, clerk: Any, pause: float = 0.02) -> None:
        self.clerk = clerk(node, store)
        self.pause = pause  # seconds between polls

    async def acquire(self, name: str) -> None:
        while (await self.read(name))[0] == "up":
            await asyncio.sleep(self.pause)
        await self.set(name, "up")

    async def release(self, name: str) -> None:
        await self.set(name, "down")

    async def read(self, name: str) -> tuple[str, int]:
        """Return the flag and its version."""
        with suppress(KeyDoesNotExist):
            found: tuple[str, int] = await self.clerk.get(name)
            return found
        return "down", 0

    async def set(self, name: str, flag: str) -> None:
        """Write the flag, retrying until the put succeeds."""
        while True:
            _, version = await self.read(name)
            with suppress(PreconditionFailed):
                await self.clerk.put(name, flag, version)
                return
