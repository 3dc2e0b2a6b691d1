"""Knows for each shard who had it last, and asks everybody if that one has it no more."""

import asyncio
import uuid

from labs.node import CallTimeout, KeyDoesNotExist, RPCError
from shards.config import KEY, Config, shard_of
from shards.messages import Get, Put, WrongGroup

PAUSE = 0.95  # rule 6 allows 1 s to find a shard, or 3 s with two timeouts


class Clerk:
    def __init__(self, node, store, ask):
        self.store, self.ask = store, ask
        self.me, self.count = str(uuid.uuid4()), 0
        self.last = {}  # shard: servers

    async def get(self, key):
        found = await self.find(key, Get(key))
        return found.value, found.version

    async def put(self, key, value, version):
        self.count += 1
        await self.find(key, Put(key, value, version, self.me, self.count))

    async def find(self, key, request):
        shard = shard_of(key)
        if shard in self.last:
            try:
                return await self.ask(self.last[shard], request)
            except (CallTimeout, RPCError) as error:
                if error.code not in (CallTimeout.code, WrongGroup.code):
                    raise
        while True:
            for servers in await self.places(shard):
                try:
                    answer = await self.ask(servers, request)
                except RPCError as error:
                    if error.code in (CallTimeout.code, WrongGroup.code):
                        continue
                    self.last[shard] = servers
                    raise
                self.last[shard] = servers
                return answer
            await asyncio.sleep(PAUSE)

    async def places(self, shard):
        try:
            text, _ = await self.store.get(KEY)
        except KeyDoesNotExist:
            return []
        config = Config.read(text)
        found = [config.groups[config.owners[shard]]]
        if config.before and config.before.owners[shard] in config.before.groups:
            found.append(config.before.groups[config.before.owners[shard]])
        return found
