"""The replicated store's clerk: a model-written solution from the paper and chapter."""

import asyncio
from collections.abc import Sequence
from typing import TypeVar

from labs.node import (
    CallTimeout,
    KeyDoesNotExist,
    Node,
    PreconditionFailed,
    Request,
    RPCError,
    Unavailable,
)
from kv.messages import Get, Maybe, Put
from replicated.state import Deposed

FIRST_TIMEOUT = 0.2  # seconds; doubled after every round of the servers
LONGEST_TIMEOUT = 3.2  # seconds
PAUSE = 0.05  # seconds between rounds

_ReplyT = TypeVar("_ReplyT")


class Group:
    """A client's connection to a replica group. It remembers the last leader."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        self._node = node
        self._servers = list(servers)
        self._leader = 0

    async def ask(self, request: Request[_ReplyT], doubts: list[RPCError]) -> _ReplyT:
        """Try the servers in turn until the leader replies. Add each failure to `doubts`."""
        timeout = FIRST_TIMEOUT
        while True:
            for _ in self._servers:
                try:
                    return await self._node.call(self._servers[self._leader], request, timeout)
                except (CallTimeout, Unavailable, Deposed) as error:
                    doubts.append(error)
                    self._leader = (self._leader + 1) % len(self._servers)
            timeout = min(2 * timeout, LONGEST_TIMEOUT)
            await asyncio.sleep(PAUSE)


class Clerk:
    """The clerk of lab `kv`, for a replica group instead of a single server."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        self._group = Group(node, servers)

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        reply = await self._group.ask(Get(key), [])
        return reply.value, reply.version

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if it has this version. Raise `Maybe` if a retry is rejected."""
        doubts: list[RPCError] = []
        try:
            await self._group.ask(Put(key, value, version), doubts)
        except (KeyDoesNotExist, PreconditionFailed):
            if doubts:
                raise Maybe("an earlier attempt may have been applied") from None
            raise
