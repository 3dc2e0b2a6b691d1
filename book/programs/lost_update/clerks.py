"""Two incorrect clerks for the versioned store. Both guess the outcome of a retried put."""

from contextlib import suppress

from kv.messages import Get, Put
from labs.node import CallTimeout, Node, PreconditionFailed


class Denying:
    """A clerk that retries until it gets a reply, and treats every rejection as final."""

    def __init__(self, node: Node, server: str) -> None:
        self.node, self.server = node, server

    async def get(self, key: str) -> tuple[str, int]:
        while True:
            try:
                reply = await self.node.call(self.server, Get(key), timeout=0.01)
                return reply.value, reply.version
            except CallTimeout:
                continue

    async def put(self, key: str, value: str, version: int) -> None:
        while True:
            try:
                return await self.put_once(key, value, version)
            except CallTimeout:
                continue

    async def put_once(self, key: str, value: str, version: int) -> None:
        await self.node.call(self.server, Put(key, value, version), timeout=0.01)


class Claiming(Denying):
    """A clerk that assumes its first attempt succeeded if a retry is rejected."""

    async def put(self, key: str, value: str, version: int) -> None:
        try:
            await self.put_once(key, value, version)
        except CallTimeout:
            with suppress(PreconditionFailed):  # ignore a rejection of the retry
                await super().put(key, value, version)
