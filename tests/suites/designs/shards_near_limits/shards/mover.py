"""Moves one shard after another, and looks at the store before each thing that it does there."""

import asyncio
from dataclasses import replace

from labs.node import CallTimeout, KeyDoesNotExist, RPCError
from shards.config import KEY, SHARDS, Config
from shards.messages import Delete, Freeze, Install
from shards.spread import spread

PAUSE = 3.8  # rule 7 allows 5 s, which includes a timeout and the remaining steps


class Mover:
    def __init__(self, store, ask):
        self.store, self.ask = store, ask

    async def look(self):
        try:
            text, version = await self.store.get(KEY)
        except KeyDoesNotExist:
            return Config(0, ("",) * SHARDS, {}), 0
        return Config.read(text), version

    async def write(self, config, version):
        try:
            await self.store.put(KEY, config.text(), version)
        except RPCError:
            return False  # the next look tells
        return True

    async def surely(self, version, servers, request):
        """The answer of a group; None if the configuration is an old one by then."""
        while (await self.look())[1] == version:
            try:
                return await self.ask(servers, request)
            except CallTimeout:
                await asyncio.sleep(PAUSE)
        return None

    async def carry(self, config, version, shard):
        """Move one shard; whether that was still to be done."""
        state, step, was = "", (shard, config.number), config.before
        old, new = was.groups.get(was.owners[shard]), config.groups[config.owners[shard]]
        if old:
            found = await self.surely(version, old, Freeze(*step))
            if found is None:
                return False
            state = found.state
        if not await self.surely(version, new, Install(*step, state)):
            return False
        return not old or bool(await self.surely(version, old, Delete(*step)))

    async def finish(self):
        while True:
            config, version = await self.look()
            if config.before is None:
                return config, version
            for shard in range(SHARDS):
                if config.before.owners[shard] != config.owners[shard] and not await self.carry(
                    config, version, shard
                ):
                    break
            else:
                await self.write(replace(config, before=None), version)

    async def join(self, group, servers):
        while True:
            config, version = await self.finish()
            if group in config.groups:
                return
            if await self.begin(config, version, {**config.groups, group: tuple(servers)}):
                return await self.finish()

    async def leave(self, group):
        while True:
            config, version = await self.finish()
            if group not in config.groups:
                return
            groups = {name: each for name, each in config.groups.items() if name != group}
            if await self.begin(config, version, groups):
                return await self.finish()

    async def begin(self, config, version, groups):
        owners = tuple(spread(config.owners, list(groups)))
        return await self.write(Config(config.number + 1, owners, groups, config), version)
