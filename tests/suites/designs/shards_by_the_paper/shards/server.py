"""A group that serves shards: a model-written solution from the paper and chapter."""

import json
from collections.abc import Callable
from dataclasses import asdict, dataclass, field
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from exactly_once.messages import OldRequest
from replicated.state import StateMachine
from shards.config import SHARDS, shard_of
from shards.messages import (
    Delete,
    DeleteOk,
    Freeze,
    FreezeOk,
    Get,
    GetOk,
    Install,
    InstallOk,
    Put,
    PutOk,
    WrongGroup,
)
from shards.parts import Log

OK, NO_KEY, WRONG_VERSION = "ok", "no key", "wrong version"  # the outcomes of a put


@dataclass
class Shard:
    """What a group knows about one shard."""

    config: int = 0  # the latest configuration that moved it here or away
    serving: bool = False
    data: dict[str, list[Any]] = field(default_factory=dict)  # key: [value, version]
    latest: dict[str, list[Any]] = field(default_factory=dict)  # client: [number, outcome]

    def put(self, key: str, value: str, version: int) -> str:
        if key not in self.data:
            if version != 0:
                return NO_KEY
        elif self.data[key][1] != version:
            return WRONG_VERSION
        self.data[key] = [value, version + 1]
        return OK


class ShardStore:
    """A `StateMachine` that holds a group's shards."""

    def __init__(self) -> None:
        self._shards = [Shard() for _ in range(SHARDS)]

    def do(self, command: Any) -> Any:
        """Execute a command, which is the name of an operation and its request's fields."""
        name, fields = command
        operations = {
            "get": self._get,
            "put": self._put,
            "freeze": self._freeze,
            "install": self._install,
            "delete": self._delete,
        }
        return operations[name](**fields)

    def _served_shard(self, key: str) -> Shard:
        shard = self._shards[shard_of(key)]
        if not shard.serving:
            raise WrongGroup(f"this group does not serve shard {shard_of(key)}")
        return shard

    def _get(self, key: str) -> list[Any]:
        shard = self._served_shard(key)
        if key not in shard.data:
            raise KeyDoesNotExist(key)
        return shard.data[key]

    def _put(self, key: str, value: str, version: int, client: str, number: int) -> None:
        shard = self._served_shard(key)
        if client not in shard.latest or number > shard.latest[client][0]:
            shard.latest[client] = [number, shard.put(key, value, version)]
        latest, outcome = shard.latest[client]
        if number < latest:
            raise OldRequest(f"{client} has already sent put {latest}")
        if outcome == NO_KEY:
            raise KeyDoesNotExist(key)
        if outcome == WRONG_VERSION:
            raise PreconditionFailed(f"{key} does not have version {version}")

    def _freeze(self, shard: int, config: int) -> str:
        held = self._shards[shard]
        if config < held.config:
            return ""
        held.config, held.serving = config, False
        return json.dumps([held.data, held.latest])

    def _install(self, shard: int, config: int, state: str) -> None:
        if config > self._shards[shard].config:
            data, latest = json.loads(state) if state else ({}, {})
            self._shards[shard] = Shard(config, True, data, latest)

    def _delete(self, shard: int, config: int) -> None:
        if config >= self._shards[shard].config:
            self._shards[shard] = Shard(config)

    def snapshot(self) -> str:
        return json.dumps([vars(shard) for shard in self._shards])

    def restore(self, snapshot: str) -> None:
        self._shards = [Shard(**fields) for fields in json.loads(snapshot)]


class ShardServer(Node):
    """One server of a replica group. Its handlers submit each request to the group's log."""

    def __init__(self, log: Callable[[Node, StateMachine], Log]) -> None:
        self._log = log(self, ShardStore())

    @handler
    async def get(self, request: Get) -> GetOk:
        value, version = await self._log.submit(["get", asdict(request)])
        return GetOk(value, version)

    @handler
    async def put(self, request: Put) -> PutOk:
        await self._log.submit(["put", asdict(request)])
        return PutOk()

    @handler
    async def freeze(self, request: Freeze) -> FreezeOk:
        return FreezeOk(await self._log.submit(["freeze", asdict(request)]))

    @handler
    async def install(self, request: Install) -> InstallOk:
        await self._log.submit(["install", asdict(request)])
        return InstallOk()

    @handler
    async def delete(self, request: Delete) -> DeleteOk:
        await self._log.submit(["delete", asdict(request)])
        return DeleteOk()
