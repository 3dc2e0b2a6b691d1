"""The versioned store's clerk: a model-written solution from the paper and chapter."""

import asyncio

from labs.node import CallTimeout, KeyDoesNotExist, Node, PreconditionFailed
from kv.messages import Get, Maybe, Put

PAUSE = 0.1  # seconds between a timeout and the retry


class Clerk:
    """A client of the server with the ID `server`. It retries until the server replies."""

    def __init__(self, node: Node, server: str) -> None:
        self._node = node
        self._server = server

    async def get(self, key: str) -> tuple[str, int]:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        while True:
            try:
                reply = await self._node.call(self._server, Get(key))
                return reply.value, reply.version
            except CallTimeout:
                await asyncio.sleep(PAUSE)

    async def put(self, key: str, value: str, version: int) -> None:
        """Set the key's value if it has this version. Raise `Maybe` if a retry is rejected."""
        retrying = False
        while True:
            try:
                await self._node.call(self._server, Put(key, value, version))
                return
            except CallTimeout:
                retrying = True
                await asyncio.sleep(PAUSE)
            except (KeyDoesNotExist, PreconditionFailed):
                if retrying:
                    raise Maybe("an earlier attempt may have been applied") from None
                raise
