"""The part that the applications of the labs `lock` and `lease` share."""

import asyncio
from collections.abc import Callable
from contextvars import copy_context
from typing import Any

from labs.node import Node
from labs.node.hosts import sessions
from labs.node.hosts.load import load


class Contender:
    """A client with one clerk, and one of the student's objects for each name.

    `clerk` names the clerk's class and `store` is the store's address. If `share` is true, all
    clients in a process use the same clerk.
    """

    _create: Callable[[str], Any]

    def __init__(self, node: Node, store: str, clerk: str, share: bool = False) -> None:
        shared = vars(node).get("clerk") if share else None
        self._clerk = vars(node)["clerk"] = shared or load(clerk)(node, store)
        self._node = node
        self._objects: dict[str, Any] = {}
        self._calls: dict[str, Any] = {}  # the tasks that `cancel` can still cancel
        self._tokens: dict[str, Any] = {}  # the latest result of each object's `acquire`
        self._ignored: set[str] = set()

    async def acquire(self, name: str) -> str | None:
        """Call `acquire` as if the process's latest holder had started this task; see `_call`."""
        for variable, value in vars(self._node).get("holder_context", {}).items():
            if variable is not sessions.current_invocation:
                variable.set(value)
        return await self._call(name, self._acquire(name))

    async def release(self, name: str) -> str | None:
        """Call `release`; see `_call`."""
        try:
            return await self._call(name, self._object(name).release())
        except Exception:
            if name not in self._ignored:
                raise
            return None

    async def ignore_errors(self, name: str) -> None:
        """Ignore the exceptions of the named object's `release` from now on."""
        self._ignored.add(name)

    async def cancel(self, name: str) -> None:
        """Cancel the pending call on the named object."""
        if task := self._calls.pop(name, None):
            task.cancel()

    async def discard(self, name: str) -> None:
        """Drop the reference to the named object, so that the next call creates a new one."""
        self._objects.pop(name, None)

    async def _acquire(self, name: str) -> None:
        self._tokens[name] = await self._object(name).acquire()
        vars(self._node)["holder_context"] = copy_context()

    async def _call(self, name: str, call: Any) -> str | None:
        """Await a call, and return "canceled" if `cancel` has ended it."""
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

    def _object(self, name: str) -> Any:
        if name not in self._objects:
            self._objects[name] = self._create(name)
        return self._objects[name]
