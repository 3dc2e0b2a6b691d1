"""A lock near the handout's limits. It polls every 4.9 s, and repeats a put until the answer is definite."""

import asyncio
from uuid import uuid4

from kv.messages import Maybe
from labs.node import KeyDoesNotExist, PreconditionFailed

POLL = 4.9  # rule 2 allows 5 s
RETRY = 4.7  # and 5 s more after a Maybe
LINGER = 0.16  # hardening allows 0.2 s for a whole turn


class Lock:
    def __init__(self, clerk, name):
        self.clerk, self.name, self.me, self.held = clerk, name, uuid4().hex, 0

    async def read(self):
        try:
            return await self.clerk.get(self.name)
        except KeyDoesNotExist:
            return "", 0

    async def write(self, value, version):
        while True:
            try:
                return await self.clerk.put(self.name, value, version)
            except PreconditionFailed:
                return
            except Maybe:
                await asyncio.sleep(RETRY)

    async def acquire(self):
        while True:
            holder, version = await self.read()
            if holder == self.me:
                self.held = version
                return
            if holder:
                await asyncio.sleep(POLL)
            else:
                await self.write(self.me, version)

    async def release(self):
        if self.held:
            await asyncio.sleep(LINGER)
            await self.write("", self.held)
            self.held = 0
