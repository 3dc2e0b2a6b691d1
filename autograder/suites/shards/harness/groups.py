"""Groups of the student's servers with automatic elections and commits, and a client for the book."""

from __future__ import annotations

import asyncio
from typing import Any

from autograder.base.wording import short
from autograder.cluster.client import Client
from autograder.suites.support.groups.fake_log import FAKE_LOG
from autograder.suites.support.groups.fake_raft import start_server
from autograder.suites.support.groups.group import Group
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.suites.support.operations.endpoints import attach_client
from autograder.suites.support.operations.requests import OK, Outcome, describe
from autograder.testkit import Cluster
from labs.node import CallTimeout, RPCError

SERVER = "shards/server.py:ShardServer"
BYSTANDER = "bystander"  # the client of the gets whose results no test checks
REPLY_TIMEOUT = 5.0  # seconds within which a server must reply to the test


class Caller:
    """A scripted client of one group, which can also send the shard controller's RPCs.

    Attributes:
        number: The request number of its last put.
    """

    def __init__(self, cluster: Cluster, group: Group, id: str = "ann") -> None:
        self.id = id
        self.group = group
        self.number = 0
        self._client = _attach_client(cluster, id)

    async def ask(self, type: str, **fields: Any) -> dict[str, Any]:
        """Send a request to the group's leader, and return the reply or raise its error."""
        leader = await self.group.wait_for_leader()
        body = {"type": type, **fields}
        try:
            return await self._client.call(leader.member.id, body, REPLY_TIMEOUT)
        except CallTimeout:
            raise AssertionError(
                f"{leader.member.id} did not reply to the {type} request within {REPLY_TIMEOUT:g} s"
            ) from None

    async def invoke(self, name: str, *args: Any, type: Any = Any) -> Any:
        """Call one of the methods below as `Session.invoke` would, raising an error code's exception."""
        outcome = await getattr(self, name)(*args)
        if not isinstance(outcome, int):
            return outcome
        if outcome != OK:
            raise RPCError.from_code(outcome, f"{self.id}'s {name} was rejected")
        return None

    # ---- as a client -----------------------------------------------------------------------------

    async def get(self, key: str) -> Outcome:
        """Return a key's value and version, or the error code."""
        try:
            reply = await self.ask("get", key=key)
        except RPCError as error:
            return error.code
        return reply["value"], reply["version"]

    async def put(self, key: str, value: str, version: int, *, copy: bool = False) -> Outcome:
        """Send a put, and return `OK` or the error code. With `copy`, reuse the last request number."""
        self.number += not copy
        fields = {"key": key, "value": value, "version": version}
        try:
            await self.ask("put", **fields, client=self.id, number=self.number)
        except RPCError as error:
            return error.code
        return OK

    async def must_get(self, key: str, right: Outcome, why: str) -> None:
        """Require that a get has the outcome `right`. `why` is the reason in the failure message."""
        self._must_be(f"get of {short(key)}", await self.get(key), right, why)

    async def must_put(
        self, key: str, value: str, version: int, right: Outcome, why: str, *, copy: bool = False
    ) -> None:
        """Require that a put has the outcome `right`. `why` is the reason in the failure message."""
        description = (
            f"{'duplicate ' * copy}put of {short(value)} as version {version + 1} of {short(key)}"
        )
        outcome = await self.put(key, value, version, copy=copy)
        self._must_be(description, outcome, right, why)

    def _must_be(self, description: str, outcome: Outcome, right: Outcome, why: str) -> None:
        assert outcome == right, (
            f"{self.id}'s {description} ended with {describe(outcome)}; expected "
            f"{describe(right)}, because {why}"
        )

    # ---- as a controller -------------------------------------------------------------------------

    async def freeze(self, shard: int, config: int) -> str:
        """Freeze a shard, and return its state."""
        return str((await self.ask("freeze", shard=shard, config=config))["state"])

    async def install(self, shard: int, config: int, state: str = "") -> None:
        """Install a shard."""
        await self.ask("install", shard=shard, config=config, state=state)

    async def delete(self, shard: int, config: int) -> None:
        """Delete a shard."""
        await self.ask("delete", shard=shard, config=config)


def _attach_client(cluster: Cluster, id: str) -> Client:
    """Attach a scripted client with this name, or with "2" appended if the name is taken."""
    return attach_client(cluster, f"{id}2" if id in cluster.endpoints else id, "client")


async def start_group(
    cluster: Cluster, name: str = "A", number: int = 1, log: dict[str, str] = FAKE_LOG
) -> SimulatedGroup:
    """Start a group of `number` servers named `A1`, `A2` and so on, which elects a leader."""
    # The group has at least three names, because the fake Raft of a lone server commits without
    # the test.
    names = tuple(f"{name}{n + 1}" for n in range(max(number, 3)))
    starting = (start_server(cluster, SERVER, id, names, log=log) for id in names[:number])
    return SimulatedGroup(cluster, await asyncio.gather(*starting))
