"""The exactly-once store (§8): a model-written solution from the paper and chapter."""

import json
from collections.abc import Sequence
from dataclasses import asdict
from typing import Any
from uuid import uuid4

from labs.node import Node, handler
from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk
from replicated.clerk import Group
from replicated.rsm import Rsm


class OnceStore:
    """A `StateMachine` with values, and each client's latest request number and result."""

    def __init__(self) -> None:
        self._values: dict[str, str] = {}
        self._latest: dict[str, tuple[int, str | None]] = {}

    def do(self, command: Any) -> Any:
        """Execute a command and return its result. For a duplicate, return the original result."""
        client, number = command["client"], command["number"]
        latest, result = self._latest.get(client, (0, None))
        if number < latest:
            raise OldRequest(f"{client} has already sent request {latest}")
        if number > latest:
            result = self._execute(command)
            self._latest[client] = number, result
        return result

    def _execute(self, command: Any) -> str | None:
        key = command["key"]
        if command["op"] == "put":
            self._values[key] = command["value"]
            return None
        old = self._values.get(key, "")
        if command["op"] == "append":
            self._values[key] = old + command["value"]
        return old

    def snapshot(self) -> str:
        return json.dumps([self._values, self._latest])

    def restore(self, snapshot: str) -> None:
        self._values, latest = json.loads(snapshot)
        self._latest = {client: tuple(pair) for client, pair in latest.items()}


class OnceServer(Node):
    """One server of the replica group. Every request goes through the log."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, OnceStore(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        return GetOk(await self._rsm.submit({"op": "get", **asdict(request)}))

    @handler
    async def put(self, request: Put) -> PutOk:
        await self._rsm.submit({"op": "put", **asdict(request)})
        return PutOk()

    @handler
    async def append(self, request: Append) -> AppendOk:
        return AppendOk(await self._rsm.submit({"op": "append", **asdict(request)}))


class OnceClerk:
    """A clerk that numbers its requests, and retries each until the group replies."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        self._group = Group(node, servers)
        self._client = uuid4().hex
        self._number = 0

    async def get(self, key: str) -> str:
        """Return the value of a key, or the empty string if the key doesn't exist."""
        reply = await self._group.ask(Get(key, self._client, self._next_number()), [])
        return reply.value

    async def put(self, key: str, value: str) -> None:
        """Set a key to a value."""
        await self._group.ask(Put(key, value, self._client, self._next_number()), [])

    async def append(self, key: str, value: str) -> str:
        """Append `value` to the value of a key, and return the previous value."""
        reply = await self._group.ask(Append(key, value, self._client, self._next_number()), [])
        return reply.old

    def _next_number(self) -> int:
        self._number += 1
        return self._number
