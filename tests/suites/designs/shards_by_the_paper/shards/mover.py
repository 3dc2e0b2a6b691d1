"""The shard controller: a model-written solution from the paper and chapter."""

from collections.abc import Mapping, Sequence
from contextlib import suppress
from dataclasses import replace

from labs.node import CallTimeout, KeyDoesNotExist, PreconditionFailed, Request
from kv.messages import Maybe
from shards.config import KEY, NOTHING, SHARDS, Config
from shards.messages import Delete, Freeze, Install
from shards.parts import Ask, ReplyT, Store
from shards.spread import spread


class _Superseded(Exception):
    """Another controller has finished the reconfiguration."""


class Mover:
    """A shard controller, used by an administrator. Several may run concurrently."""

    def __init__(self, store: Store, ask: Ask) -> None:
        self._store = store
        self._ask = ask

    async def join(self, group: str, servers: Sequence[str]) -> None:
        """Add a group, and return once all shards have moved."""
        while True:
            config, version = await self._settle()
            if group in config.groups:
                return
            if await self._change(config, version, {**config.groups, group: tuple(servers)}):
                return

    async def leave(self, group: str) -> None:
        """Move all shards away from a group and remove it."""
        while True:
            config, version = await self._settle()
            if group not in config.groups:
                return
            others = {name: servers for name, servers in config.groups.items() if name != group}
            if await self._change(config, version, others):
                return

    async def finish(self) -> None:
        """Complete the reconfiguration that another controller has started, if there is one."""
        await self._settle()

    async def _change(
        self, old: Config, version: int, groups: Mapping[str, tuple[str, ...]]
    ) -> bool:
        """Try to replace `old`. Return False if the caller must read the store to find out."""
        new = Config(old.number + 1, spread(old.owners, groups), groups, old)
        try:
            await self._store.put(KEY, new.text(), version)
        except (PreconditionFailed, Maybe):
            return False
        await self._settle()
        return True

    async def _read(self) -> tuple[Config, int]:
        try:
            text, version = await self._store.get(KEY)
        except KeyDoesNotExist:
            return NOTHING, 0
        return Config.read(text), version

    async def _settle(self) -> tuple[Config, int]:
        """Finish any reconfiguration, and return the resulting configuration and its version."""
        while True:
            config, version = await self._read()
            if config.before is None:
                return config, version
            with suppress(_Superseded, PreconditionFailed, Maybe):
                for shard in range(SHARDS):
                    await self._move(shard, config.before, config, version)
                await self._store.put(KEY, replace(config, before=None).text(), version)

    async def _move(self, shard: int, old: Config, new: Config, version: int) -> None:
        source, target = old.owners[shard], new.owners[shard]
        if source == target:
            return
        state = ""
        if source:
            state = (await self._send(old.groups[source], Freeze(shard, new.number), version)).state
        await self._send(new.groups[target], Install(shard, new.number, state), version)
        if source:
            await self._send(old.groups[source], Delete(shard, new.number), version)

    async def _send(self, servers: Sequence[str], request: Request[ReplyT], version: int) -> ReplyT:
        """Retry a request while the configuration has this version. After that, it is obsolete."""
        while True:
            with suppress(CallTimeout):
                return await self._ask(servers, request)
            _, current = await self._read()
            if current != version:
                raise _Superseded
