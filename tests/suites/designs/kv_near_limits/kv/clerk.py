"""A clerk whose timers are all near the limits of rule 3."""

import asyncio

from kv.messages import Get, Maybe, Put
from labs.node import CallTimeout, PreconditionFailed, Unavailable

FIRST_TIMEOUT = 2.2  # 3 operations in 2 s, if every fourth one loses a message
RETRY = 4.95  # at most 5 s between attempts
LINGER = 0.0035  # 200 operations per second


class Clerk:
    def __init__(self, node, server):
        self.node, self.server = node, server

    async def call(self, request):
        await asyncio.sleep(LINGER)
        lost = False
        while True:
            try:
                return await self.node.call(self.server, request, RETRY if lost else FIRST_TIMEOUT)
            except CallTimeout:
                lost = True
            except Unavailable:
                await asyncio.sleep(RETRY)
            except PreconditionFailed:
                if lost:
                    raise Maybe("a retry was rejected") from None
                raise

    async def get(self, key):
        reply = await self.call(Get(key))
        return reply.value, reply.version

    async def put(self, key, value, version):
        await self.call(Put(key, value, version))
