"""The clerk: the client library, which retries each request until the server replies."""

# BEGIN SOLUTION
from typing import TypeVar

# END SOLUTION
from labs.node import CallTimeout, Node, Request
from exactly_once.messages import Append, Get, Put

FIRST_TIMEOUT = 0.1  # seconds to wait for the reply to the first attempt
LONGEST_TIMEOUT = 3.2  # seconds; from step 4 on, the longest wait for the reply to a retry

# BEGIN SOLUTION
_ReplyT = TypeVar("_ReplyT")
# END SOLUTION


class Clerk:
    """A client of the server with the ID `server`. It sends RPCs with `node.call`.

    A clerk runs one operation at a time. It retries for as long as necessary, and each operation
    is applied exactly once.
    """

    def __init__(self, node: Node, server: str) -> None:
        # BEGIN SOLUTION: Other clerks may share this node, and more may run on other nodes.
        self._node = node
        self._server = server
        # Random, because the node's ID and any counter would repeat after a restart.
        self._client_id = f"{node.id}-{node.random.getrandbits(64):016x}"
        self._number = 0
        # END SOLUTION

    async def get(self, key: str) -> str:
        """Return the key's value, or the empty string if the key is missing."""
        # BEGIN SOLUTION
        reply = await self._call(Get(key, self._client_id, self._next_number()))
        return reply.value
        # END SOLUTION

    async def put(self, key: str, value: str) -> None:
        """Set the key's value."""
        # BEGIN SOLUTION
        await self._call(Put(key, value, self._client_id, self._next_number()))
        # END SOLUTION

    async def append(self, key: str, value: str) -> str:
        """Append `value` to the key's value and return the previous value."""
        # BEGIN SOLUTION
        reply = await self._call(Append(key, value, self._client_id, self._next_number()))
        return reply.old
        # END SOLUTION

    # BEGIN SOLUTION
    def _next_number(self) -> int:
        """Return the sequence number for a new operation. All its attempts share that number."""
        self._number += 1
        return self._number

    async def _call(self, request: Request[_ReplyT]) -> _ReplyT:
        """Send a request and return the reply, retrying with exponential backoff."""
        timeout = FIRST_TIMEOUT
        while True:
            try:
                return await self._node.call(self._server, request, timeout)
            except CallTimeout:  # the request or reply was lost, or the server is slow
                timeout = min(2 * timeout, LONGEST_TIMEOUT)

    # END SOLUTION
