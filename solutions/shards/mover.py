"""The shard controller: it moves shards when a group joins or leaves, and recovers from crashes."""

# BEGIN SOLUTION
import asyncio
import contextlib
import dataclasses

# END SOLUTION
from collections.abc import Sequence

from labs.node import CallTimeout, KeyDoesNotExist, PreconditionFailed, Request
from kv.messages import Maybe
from shards.config import KEY, NOTHING, SHARDS, Config
from shards.messages import Delete, Freeze, Install
from shards.parts import Ask, ReplyT, Store
from shards.spread import spread


class Mover:
    """A shard controller, used by an administrator. Several may run concurrently."""

    def __init__(self, store: Store, ask: Ask) -> None:
        # BEGIN SOLUTION
        self._store = store
        self._ask = ask
        # END SOLUTION

    async def join(self, group: str, servers: Sequence[str]) -> None:
        """Add a group unless it is already a member, and return once all shards have moved.

        The first group to join gets all shards, and they are empty.
        """
        # BEGIN SOLUTION
        await self._change(added={group: tuple(servers)}, removed=set())
        # END SOLUTION

    async def leave(self, group: str) -> None:
        """Move all shards away from a group and remove it. The last group never leaves."""
        # BEGIN SOLUTION
        await self._change(added={}, removed={group})
        # END SOLUTION

    async def finish(self) -> None:
        """Complete the reconfiguration that another controller has started, if there is one."""
        # BEGIN SOLUTION
        await self._finish_pending()
        # END SOLUTION

    # BEGIN SOLUTION
    async def _change(self, added: dict[str, tuple[str, ...]], removed: set[str]) -> None:
        """Write a configuration with groups added or removed, then move the shards."""
        while True:
            prev, version = await self._finish_pending()
            members = {**prev.groups, **added}
            groups = {name: servers for name, servers in members.items() if name not in removed}
            # The change may be in place already, for example after a put that raised `Maybe`.
            if groups.keys() == prev.groups.keys():
                return
            owners = spread(prev.owners, groups)
            if await self._write(Config(prev.number + 1, owners, groups, before=prev), version):
                await self._finish_pending()
                return  # never redo the change, even if another controller has undone it

    async def _write(self, config: Config, version: int) -> bool:
        """Try to write a configuration, and return whether the write is known to have succeeded.

        Only one put of `version` can succeed, so controllers never disagree on a configuration.
        """
        with contextlib.suppress(KeyDoesNotExist, PreconditionFailed, Maybe):
            await self._store.put(KEY, config.text(), version)
            return True
        return False

    async def _finish_pending(self) -> tuple[Config, int]:
        """Complete any reconfiguration, and return the configuration and its store version."""
        while True:
            try:
                text, version = await self._store.get(KEY)
            except KeyDoesNotExist:
                return NOTHING, 0
            config = Config.read(text)
            if config.before is None:
                return config, version
            with contextlib.suppress(PreconditionFailed):  # another controller finished first
                moves = (self._move(config, version, shard) for shard in range(SHARDS))
                await asyncio.gather(*moves)
                await self._write(dataclasses.replace(config, before=None), version)

    async def _move(self, config: Config, version: int, shard: int) -> None:
        """Freeze, install and delete one shard, unless its owner is unchanged.

        In this order, at most one group serves the shard and at least one stores it. Groups ignore
        duplicates, so any controller may start again from the freeze.
        """
        assert config.before is not None
        old, new = config.before.owners[shard], config.owners[shard]
        if old == new:
            return
        state = ""
        source = config.before.groups.get(old)  # None if the shard has never had an owner
        if source:
            state = (await self._retry(version, source, Freeze(shard, config.number))).state
        await self._retry(version, config.groups[new], Install(shard, config.number, state))
        if source:
            await self._retry(version, source, Delete(shard, config.number))

    async def _retry(
        self, version: int, servers: Sequence[str], request: Request[ReplyT]
    ) -> ReplyT:
        """Send a request until the group replies, however long it is down.

        Raises:
            PreconditionFailed: The stored configuration has changed, so the group may have left
                and been shut down.
        """
        while True:
            with contextlib.suppress(CallTimeout):
                return await self._ask(servers, request)
            _, current = await self._store.get(KEY)
            if current != version:
                raise PreconditionFailed("another controller has finished this reconfiguration")

    # END SOLUTION
