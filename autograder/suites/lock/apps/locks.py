"""An application that uses the student's locks."""

import asyncio
import gc
from collections.abc import Awaitable
from contextlib import suppress
from typing import Any

from labs.node import Node
from labs.node.hosts.load import load

Lock = load("lock/lock.py:Lock")


class Locks:
    """A client with one clerk, and one of the student's `Lock` objects for each name.

    `clerk` names the clerk's class and `store` is the store's address. If `share` is true, all
    clients in a process use the same clerk.
    """

    def __init__(self, node: Node, store: str, clerk: str, share: bool = False) -> None:
        shared = vars(node).get("clerk") if share else None
        self._clerk = shared or load(clerk)(node, store)
        if share:
            vars(node)["clerk"] = self._clerk
        self._node = node
        self._locks: dict[str, Any] = {}
        self._calls: dict[str, Any] = {}  # the tasks that `cancel` can still cancel

    async def acquire(self, name: str) -> str | None:
        """Acquire the named lock, or return "canceled"."""
        return await self._call(name, self._lock(name).acquire())

    async def switch_store(self, store: str) -> None:
        """Give the objects that are created from now on a clerk for another store."""
        self._clerk = type(self._clerk)(self._node, store)

    async def cancel(self, name: str) -> None:
        """Cancel the pending call on the named lock."""
        if task := self._calls.pop(name, None):
            task.cancel()

    async def discard(self, name: str) -> None:
        """Drop the reference to the named lock, so that the next call creates a new object."""
        self._locks.pop(name, None)

    async def wait_in_vain(self, name: str) -> None:
        """Start an `acquire` and cancel it after 0.1 s. If it succeeds before then, release the lock."""
        with suppress(asyncio.TimeoutError):
            await asyncio.wait_for(self._lock(name).acquire(), 0.1)
            await self._lock(name).release()

    async def release(self, name: str) -> str | None:
        """Release the named lock, or return "canceled"."""
        return await self._call(name, self._lock(name).release())

    async def forget(self, name: str) -> None:
        """Drop the reference to the named lock, so that Python deletes the object."""
        del self._locks[name]
        gc.collect()

    async def _call(self, name: str, call: Awaitable[None]) -> str | None:
        self._calls[name] = asyncio.current_task()
        try:
            await call
        except asyncio.CancelledError:
            if name in self._calls:
                raise
            return "canceled"
        finally:
            self._calls.pop(name, None)
        return None

    def _lock(self, name: str) -> Any:
        if name not in self._locks:
            self._locks[name] = Lock(self._clerk, name)
        return self._locks[name]
