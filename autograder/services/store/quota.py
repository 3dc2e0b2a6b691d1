"""The limit on a group's data, which keeps its snapshot small enough for one message.

The leader rejects a request before it enters the log. Commands and their results are unchanged, so the
replicas agree whatever their limits are, and any existing log can be replayed.
"""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

import msgspec

from autograder.base.error_codes import WRONG_GROUP
from autograder.services.store.limits import FULL, MAX_STRING, with_reserve
from autograder.services.store.snapshot_size import MeasuredMachine, encoded_size
from labs.node import (
    Aborted,
    KeyDoesNotExist,
    Message,
    Node,
    Part,
    Request,
    RPCError,
    Unavailable,
    handler,
)
from labs.node.hosts import load


@dataclass(frozen=True)
class UsageOk(Message):
    """The size of a group's snapshot and its limit, in bytes, and whether the group is full."""

    size: int
    limit: int
    is_full: bool


@dataclass(frozen=True)
class Usage(Request[UsageOk]):
    """A request for the size of a group's data."""


async def fetch_usage(node: Node, leader: str) -> UsageOk | None:
    """Return a leader's reply to `Usage`, or None if there is none, as from an earlier release."""
    try:
        return await node.call(leader, Usage(), timeout=10.0)
    except RPCError:
        return None


def enforce_quota(rsm: Any, limit: int) -> None:
    """Add a `Quota` to each server that creates an instance of the solution's class `Rsm`."""
    original = rsm.__init__

    def initialize(self: Any, node: Node, machine: Any, *args: Any, **options: Any) -> None:
        measured = MeasuredMachine(machine)
        Quota(node, measured, limit)
        original(self, node, measured, *args, **options)

    rsm.__init__ = initialize


class Quota(Part):
    """A filter in front of the solution's handlers for the requests that change the data's size."""

    def __init__(self, node: Node, machine: MeasuredMachine, limit: int) -> None:
        self._machine = machine
        self._limit = limit
        self._server: Any = node  # a `ReplicaMixin`
        self._pending = 0  # the growth of the requests that were admitted and have no result yet
        self._term: int | None = None  # in this term, all other requests in the log are applied
        self._has_changed = True  # since the last measurement
        self._refused_at: int | None = None  # the size when a put last did not fit
        asyncio.get_running_loop().call_soon(self._intercept)  # when all handlers are registered

    def _intercept(self) -> None:
        receivers = self._server._wiring._receivers
        self._get = receivers["get"]
        for name in receivers.keys() & {"put", "install", "delete"}:
            found = receivers[name].handler
            guarded = found._replace(function=partial(self._handle, name, found.function))
            receivers[name] = receivers[name]._replace(handler=guarded)

    @handler
    async def usage(self, request: Usage) -> UsageOk:
        """See `Usage`."""
        while not self._refresh():  # noqa: ASYNC110 (no event ends the wait)
            await asyncio.sleep(0.05)
        size, margin = self._machine.size, min(MAX_STRING, self._limit // 16)
        return UsageOk(size, self._limit, size == self._refused_at or size + margin > self._limit)

    async def _handle(
        self, name: str, function: Callable[..., Awaitable[Any]], owner: object, request: Any
    ) -> Any:
        raft, growth = self._server.raft, 0
        if raft.leads and name != "delete":
            growth = await (self._admit_put if name == "put" else self._admit_shard)(request)
        self._pending += growth
        try:
            return await function(owner, request)
        except RPCError as error:
            if not error.definite:  # the command may still be applied
                self._term = None
            raise
        finally:
            self._pending -= growth
            self._has_changed = True

    async def _admit_put(self, put: Any) -> int:
        """Return the bytes that a put may add, or raise an error if there is no room for them."""
        growth = encoded_size([put.key, put.value])
        # A shard remembers each client, even after a put that it rejects.
        client = encoded_size(put.client) if hasattr(put, "client") else 0
        if self._term == self._server.raft.term and self._fits(growth + client, self._limit):
            return growth + client
        value, version = await self._read(put.key)
        if put.version < version:  # it may repeat a put that succeeded, and changes no value
            growth = 0
        elif put.version == version > 0:
            growth -= encoded_size([put.key, value])
        try:
            limit = self._limit if growth > 0 else with_reserve(self._limit)
            return self._require(growth + client, limit)
        except Aborted:
            self._refused_at = self._machine.size
            raise

    async def _admit_shard(self, install: Any) -> int:
        if not install.state:
            return 0
        shard_of, keys = load.load("shards/config.py:shard_of"), map(str, range(1_000))
        try:
            await self._read(next((key for key in keys if shard_of(key) == install.shard), ""))
        except RPCError as error:
            if error.code != WRONG_GROUP:
                raise
            return self._require(len(msgspec.json.encode(install.state)), with_reserve(self._limit))
        return 0  # the shard is here already, so this is a duplicate

    async def _read(self, key: str) -> tuple[str, int]:
        """Get a key through the log, which also waits for the commands of earlier leaders."""
        (owner, get), term = self._get, self._server.raft.term
        try:
            reply = await get.function(owner, get.form.decode(msgspec.json.encode({"key": key})))
            entry = reply.value, reply.version
        except RPCError as error:
            if error.code == WRONG_GROUP:
                raise
            if error.code != KeyDoesNotExist.code:  # a solution may raise a plain `RPCError`
                raise Unavailable(error.text) from None  # the caller's own request is in no log
            entry = "", 0
        self._has_changed |= self._term != term
        self._term = term
        return entry

    def _fits(self, growth: int, limit: int) -> bool:
        return self._machine.bound + self._pending + growth <= limit

    def _require(self, growth: int, limit: int) -> int:
        """Return the bytes to reserve. Raise `Aborted` if they do not fit, or `Unavailable` if they may."""
        if growth <= 0 or self._fits(growth, limit):
            return max(growth, 0)
        is_exact, size = self._refresh(), self._machine.size
        if is_exact and size + growth > limit:
            raise Aborted(
                f"{FULL}: the group's data takes {size:,} bytes, and {growth:,} more would exceed "
                f"the limit of {limit:,}. Replace values with shorter ones to make room"
            )
        if not is_exact or size + self._pending + growth > limit:
            raise Unavailable("the store is almost full, and other requests may fill it")
        return growth

    def _refresh(self) -> bool:
        """Measure the data if it may have changed, and return whether its size is now known."""
        if self._has_changed or self._term != self._server.raft.term:
            self._has_changed = not self._machine.measure()
        return not self._has_changed
