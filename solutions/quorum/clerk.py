"""The clerk of the quorum store. There is no leader, so each clerk runs the protocol itself."""

# BEGIN SOLUTION
import asyncio
from contextlib import suppress
from typing import TypeVar

# END SOLUTION
from labs.node import CallTimeout, Node, Request
from quorum.messages import Query, QueryOk, Store, Timestamp

TIMEOUT = 0.25  # seconds to wait for a replica's reply before sending the request again

# BEGIN SOLUTION
_ReplyT = TypeVar("_ReplyT")
# END SOLUTION


class Clerk:
    """A client of the replicas with the IDs `replicas`, with read quorum `r` and write quorum `w`."""

    def __init__(self, node: Node, replicas: list[str], r: int, w: int) -> None:
        # BEGIN SOLUTION
        self._node = node
        self._replicas = replicas
        self._r = r
        self._w = w
        # END SOLUTION

    async def get(self, key: str) -> str:
        """Return the key's value, or "" if it has never been written."""
        # BEGIN SOLUTION
        latest = await self._query(key)
        # The put of this value may be unfinished. Finish it, or a later get could miss the value.
        await self._store(key, latest.timestamp, latest.value)
        return latest.value
        # END SOLUTION

    async def put(self, key: str, value: str) -> None:
        """Set the key's value."""
        # BEGIN SOLUTION
        latest = await self._query(key)
        # Any concurrent or abandoned put may have the same counter, even one of this clerk.
        tag = f"{self._node.random.getrandbits(64):016x}"
        await self._store(key, Timestamp(latest.timestamp.counter + 1, tag), value)
        # END SOLUTION

    # BEGIN SOLUTION
    async def _query(self, key: str) -> QueryOk:
        """Return the entry with the highest timestamp in a read quorum."""
        replies = await self._broadcast(Query(key), self._r)
        return max(replies, key=lambda reply: reply.timestamp)

    async def _store(self, key: str, timestamp: Timestamp, value: str) -> None:
        """Return once a write quorum has this entry or a later one."""
        await self._broadcast(Store(key, timestamp, value), self._w)

    async def _broadcast(self, request: Request[_ReplyT], quorum: int) -> list[_ReplyT]:
        """Send a request to all replicas, and return the first `quorum` replies.

        Each call has its own queue and one task per replica, so it counts no replica twice and no
        reply to another request.
        """
        replies: asyncio.Queue[_ReplyT] = asyncio.Queue()

        async def ask(replica: str) -> None:
            replies.put_nowait(await self._call(replica, request))

        tasks = [self._node.spawn(ask(replica)) for replica in self._replicas]
        try:
            return [await replies.get() for _ in range(quorum)]
        finally:
            for task in tasks:
                task.cancel()

    async def _call(self, replica: str, request: Request[_ReplyT]) -> _ReplyT:
        """Send a request to one replica until it replies. Both requests are idempotent."""
        while True:
            with suppress(CallTimeout):
                return await self._node.call(replica, request, TIMEOUT)

    # END SOLUTION
