"""The client library of the sharded store: it routes each request to the key's replica group."""

# BEGIN SOLUTION
import asyncio
import contextlib

# END SOLUTION
from labs.node import CallTimeout, KeyDoesNotExist, Node, Request
from shards.config import KEY, Config, shard_of
from shards.messages import Get, Put, WrongGroup
from shards.parts import Ask, ReplyT, Store

# BEGIN SOLUTION
_PAUSE = 0.05  # seconds to sleep when no group serves the shard
# END SOLUTION


class Clerk:
    """The clerk of lab `kv`, for a sharded store. It never raises `Maybe`."""

    def __init__(self, node: Node, store: Store, ask: Ask) -> None:
        # BEGIN SOLUTION
        self._store = store
        self._ask = ask
        self._config: Config | None = None
        # The random part distinguishes the clerks of one node, even across restarts.
        self._name = f"{node.id}-{node.random.getrandbits(64):016x}"
        self._number = 0
        # END SOLUTION

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        # BEGIN SOLUTION
        entry = await self._route(key, Get(key))
        return entry.value, entry.version
        # END SOLUTION

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if its version is `version` (0 creates the key), exactly once.

        Raises:
            KeyDoesNotExist, PreconditionFailed: The put was rejected and changed nothing.
        """
        # BEGIN SOLUTION: From step 8 on, a retry may reach another group than the first attempt.
        self._number += 1
        await self._route(key, Put(key, value, version, self._name, self._number))
        # END SOLUTION

    # BEGIN SOLUTION
    async def _route(self, key: str, request: Request[ReplyT]) -> ReplyT:
        """Retry a request until the group that serves the key's shard replies."""
        shard = shard_of(key)
        while True:
            config = self._config
            if reply := await self._ask_owner(config, shard, request):
                return reply
            if config and config.before:  # during a move, the old owner may still serve the shard
                # Reload first. If that move has ended and the shard has since gone back to its old
                # owner, every later operation would otherwise try the wrong group first.
                await self._refresh()
                if reply := await self._ask_owner(config.before, shard, request):
                    return reply
            await self._refresh_or_wait()

    async def _ask_owner(
        self, config: Config | None, shard: int, request: Request[ReplyT]
    ) -> ReplyT | None:
        """Return the reply of the shard's owner in `config`, or None if the search must go on."""
        if config is None or config.number == 0:  # no owner is known
            return None
        try:
            return await self._ask(config.groups[config.owners[shard]], request)
        except (WrongGroup, CallTimeout):
            # A put is safe to retry at any group: the deduplication table moves with the shard.
            return None

    async def _refresh_or_wait(self) -> None:
        """Reload the configuration, and sleep briefly if it is unchanged."""
        known = self._config
        await self._refresh()
        if self._config == known:
            await asyncio.sleep(_PAUSE)

    async def _refresh(self) -> None:
        with contextlib.suppress(KeyDoesNotExist):  # no group has joined yet
            text, _ = await self._store.get(KEY)
            self._config = Config.read(text)

    # END SOLUTION
