"""The replicated versioned store: a model-written solution from the paper and chapter."""

import json
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk
from replicated.rsm import Rsm


class Store:
    """A `StateMachine` that holds values and their versions."""

    def __init__(self) -> None:
        self._data: dict[str, tuple[str, int]] = {}

    def do(self, command: Any) -> Any:
        """Execute `["get", key]` or `["put", key, value, version]`."""
        operation, *arguments = command
        return self._get(*arguments) if operation == "get" else self._put(*arguments)

    def _get(self, key: str) -> tuple[str, int]:
        if key not in self._data:
            raise KeyDoesNotExist(key)
        return self._data[key]

    def _put(self, key: str, value: str, version: int) -> None:
        if key not in self._data:
            if version != 0:
                raise KeyDoesNotExist(key)
        elif self._data[key][1] != version:
            raise PreconditionFailed(f"{key} does not have version {version}")
        self._data[key] = value, version + 1

    def snapshot(self) -> str:
        return json.dumps(self._data)

    def restore(self, snapshot: str) -> None:
        self._data = {key: tuple(pair) for key, pair in json.loads(snapshot).items()}


class KVServer(Node):
    """One server of the replica group. Every request goes through the log."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, Store(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        value, version = await self._rsm.submit(["get", request.key])
        return GetOk(value, version)

    @handler
    async def put(self, request: Put) -> PutOk:
        await self._rsm.submit(["put", request.key, request.value, request.version])
        return PutOk()
