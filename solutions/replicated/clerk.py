"""The client library of the replicated store: it finds the leader and retries across failovers."""

import asyncio
from collections.abc import Sequence
from typing import TypeVar

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, Request, RPCError, Unavailable
from kv.messages import Get, Maybe, Put

FIRST_TIMEOUT = 0.2  # seconds; a suggested timeout for an operation's first attempts
LONGEST_TIMEOUT = 3.2  # seconds; a suggested limit for any timeout
PAUSE = 0.05  # seconds; a suggested pause while no server is the leader

_ReplyT = TypeVar("_ReplyT")


class Group:
    """A client's connection to a replica group. `Clerk` and `OnceClerk` both use it."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        # BEGIN SOLUTION
        self._node = node
        self._servers = servers
        self._current = 0  # the server to try first: the last known leader
        # END SOLUTION

    async def ask(self, request: Request[_ReplyT], doubts: list[RPCError]) -> _ReplyT:
        """Send `request` to the group's leader, however long it takes, and return the reply.

        If the leader rejects the request, raise its error. For each attempt whose outcome is
        unknown (it may have been executed, or may be executed later), append the error to `doubts`.
        """
        # BEGIN SOLUTION: Which errors guarantee that the attempt was not executed?
        timeout = FIRST_TIMEOUT
        while True:
            for _ in self._servers:
                server = self._servers[self._current % len(self._servers)]
                try:
                    return await self._node.call(server, request, timeout)
                except Unavailable:  # not the leader, so this attempt had no effect
                    pass
                except RPCError as error:
                    # A definite error is the state machine's result. After a timeout or `Deposed`,
                    # the request may be in a log and may still be committed.
                    if error.definite:
                        raise
                    doubts.append(error)
                self._current += 1
            timeout = min(2 * timeout, LONGEST_TIMEOUT)
            await asyncio.sleep(PAUSE)
        # END SOLUTION


class Clerk:
    """The clerk of lab `kv`, for a replica group instead of a single server."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        # BEGIN SOLUTION
        self._group = Group(node, servers)
        # END SOLUTION

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        # BEGIN SOLUTION
        entry = await self._group.ask(Get(key), doubts=[])  # a repeated get changes nothing
        return entry.value, entry.version
        # END SOLUTION

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if its version is `version` (0 creates the key), at most once.

        Raises:
            KeyDoesNotExist, PreconditionFailed: The put was rejected and changed nothing.
            Maybe: A retry was rejected, but an earlier attempt may have been applied.
        """
        # BEGIN SOLUTION: Which replies leave the outcome of an attempt unknown?
        doubts: list[RPCError] = []
        try:
            await self._group.ask(Put(key, value, version), doubts)
        except (KeyDoesNotExist, PreconditionFailed) as rejection:
            # An earlier attempt may have been applied, or may still be.
            if doubts:
                raise Maybe(f"a retry was rejected: {rejection}") from None
            raise
        # END SOLUTION
