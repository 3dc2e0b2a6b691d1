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
        raise NotImplementedError("Group.__init__ is not implemented")

    async def ask(self, request: Request[_ReplyT], doubts: list[RPCError]) -> _ReplyT:
        """Send `request` to the group's leader, however long it takes, and return the reply.

        If the leader rejects the request, raise its error. For each attempt whose outcome is
        unknown (it may have been executed, or may be executed later), append the error to `doubts`.
        """
        # Which errors guarantee that the attempt was not executed?
        raise NotImplementedError("Group.ask is not implemented")


class Clerk:
    """The clerk of lab `kv`, for a replica group instead of a single server."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        raise NotImplementedError("Clerk.__init__ is not implemented")

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        raise NotImplementedError("Clerk.get is not implemented")

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if its version is `version` (0 creates the key), at most once.

        Raises:
            KeyDoesNotExist, PreconditionFailed: The put was rejected and changed nothing.
            Maybe: A retry was rejected, but an earlier attempt may have been applied.
        """
        # Which replies leave the outcome of an attempt unknown?
        raise NotImplementedError("Clerk.put is not implemented")
