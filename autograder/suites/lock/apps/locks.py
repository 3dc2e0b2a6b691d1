"""An application that uses the student's locks."""

import asyncio
import gc
from contextlib import suppress
from pathlib import Path
from typing import Any

from labs.node.hosts.load import load

Contender: Any = load(f"{Path(__file__).parents[2]}/support/apps/contender.py:Contender")
Lock = load("lock/lock.py:Lock")


class Locks(Contender):  # type: ignore[misc]
    """A client with one of the student's `Lock` objects for each name."""

    _clerk: Any

    def _create(self, name: str) -> Any:
        return Lock(self._clerk, name)

    async def acquire_two_objects(self, name: str) -> None:
        """Acquire two new objects with the same name in one task, which must never return."""
        for lock in [self._create(name), self._create(name)]:
            await lock.acquire()

    async def wait_in_vain(self, name: str) -> None:
        """Start an `acquire` and cancel it after 0.1 s. If it succeeds before then, release the lock."""
        with suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._object(name).acquire(), 0.1)
            await self._object(name).release()

    async def forget(self, name: str) -> None:
        """Drop the reference to the named lock, so that Python deletes the object."""
        del self._objects[name]
        gc.collect()
