"""A distributed lock: a model-written solution from the paper and chapter."""

import asyncio
from typing import Protocol
from uuid import uuid4

from labs.node import KeyDoesNotExist, PreconditionFailed
from kv.messages import Maybe

POLL = 0.02  # seconds between polls while another client holds the lock
FREE = ""  # the value of a free lock; a held one has its holder's ID


class Clerk(Protocol):
    """The store interface that a lock uses."""

    async def get(self, key: str) -> tuple[str, int]: ...

    async def put(self, key: str, value: str, version: int) -> None: ...


class Lock:
    """One client's handle on the lock `name`. Objects with the same name exclude each other."""

    def __init__(self, clerk: Clerk, name: str) -> None:
        self._clerk = clerk
        self._name = name
        self._id = uuid4().hex

    async def acquire(self) -> None:
        """Wait until the lock is free, then acquire it."""
        while True:
            holder, version = await self._read()
            if holder == self._id:  # a put that raised `Maybe` was applied
                return
            if holder == FREE and await self._write(self._id, version):
                return
            await asyncio.sleep(POLL)

    async def release(self) -> None:
        """Release the lock, which the caller holds."""
        _, version = await self._read()
        while not await self._write(FREE, version):
            holder, version = await self._read()
            if holder != self._id:
                return

    async def _read(self) -> tuple[str, int]:
        try:
            return await self._clerk.get(self._name)
        except KeyDoesNotExist:
            return FREE, 0

    async def _write(self, value: str, version: int) -> bool:
        """Put a value, and return whether the put is known to have been applied."""
        try:
            await self._clerk.put(self._name, value, version)
        except (PreconditionFailed, Maybe):
            return False
        return True
