"""A clerk whose timers are all near the limits of rules 7 and 9."""

import asyncio

from kv.messages import Get, Maybe, Put
from labs.node import PreconditionFailed, RPCError, Unavailable

TIMEOUT = 1.2  # 3 s to find the leader if two servers are silent
NEXT_SERVER = 0.22  # 1 s to find it among five
NEXT_ROUND = 2.8  # with one timeout and the four other servers, 5 s after an election
LINGER = 0.005  # 100 puts per second


class Group:
    def __init__(self, node, servers):
        self.node, self.servers, self.leader = node, list(servers), 0

    async def ask(self, request, doubts):
        await asyncio.sleep(LINGER)
        while True:
            first = self.leader
            for step in range(len(self.servers)):
                index = (first + step) % len(self.servers)
                try:
                    reply = await self.node.call(self.servers[index], request, TIMEOUT)
                    self.leader = index
                    return reply
                except Unavailable:
                    await asyncio.sleep(NEXT_SERVER)
                except RPCError as error:
                    if error.definite:
                        self.leader = index
                        raise
                    doubts.append(error)
            await asyncio.sleep(NEXT_ROUND)


class Clerk:
    def __init__(self, node, servers):
        self.group = Group(node, servers)

    async def get(self, key):
        reply = await self.group.ask(Get(key), [])
        return reply.value, reply.version

    async def put(self, key, value, version):
        doubts = []
        try:
            await self.group.ask(Put(key, value, version), doubts)
        except PreconditionFailed:
            if doubts:
                raise Maybe("a retry was rejected") from None
            raise
