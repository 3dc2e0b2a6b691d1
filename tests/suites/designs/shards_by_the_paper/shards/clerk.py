"""The sharded store's clerk: a model-written solution from the paper and chapter."""

import asyncio
from contextlib import suppress
from uuid import uuid4

from labs.node import CallTimeout, KeyDoesNotExist, Node, Request
from shards.config import KEY, Config, shard_of
from shards.messages import Get, Put, WrongGroup
from shards.parts import Ask, ReplyT, Store

PAUSE = 0.1  # seconds between attempts


class Clerk:
    """The clerk of lab `kv`, for a sharded store. It never raises `Maybe`."""

    def __init__(self, node: Node, store: Store, ask: Ask) -> None:
        self._store = store
        self._ask = ask
        self._client = uuid4().hex
        self._number = 0

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        reply = await self._send(key, Get(key))
        return reply.value, reply.version

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if its version is `version` (0 creates the key), exactly once."""
        self._number += 1
        await self._send(key, Put(key, value, version, self._client, self._number))

    async def _send(self, key: str, request: Request[ReplyT]) -> ReplyT:
        """Send a request to the key's current owner, until a group executes it."""
        while True:
            config = await self._fetch_config()
            with suppress(WrongGroup, CallTimeout):
                return await self._ask(config.groups[config.owners[shard_of(key)]], request)
            await asyncio.sleep(PAUSE)

    async def _fetch_config(self) -> Config:
        while True:
            with suppress(KeyDoesNotExist):  # no group has joined yet
                text, _ = await self._store.get(KEY)
                return Config.read(text)
            await asyncio.sleep(PAUSE)
