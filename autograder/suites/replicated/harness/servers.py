"""The test harness of the `replicated` lab, which starts servers and sends them single requests."""

from __future__ import annotations

import asyncio
from typing import Any

from autograder.suites.support.clerks.fake_clerk import FakeClerk
from autograder.suites.support.groups.fake_raft import FAKE_RAFT, LogEntry, Server, start_server
from autograder.suites.support.operations.pending import operation_name
from autograder.suites.support.operations.requests import REPLY_LIMIT, Request
from autograder.testkit import Cluster

SERVER = "replicated/server.py:KVServer"
ONCE_SERVER = "replicated/once.py:OnceServer"


class ManualGroup:
    """Servers whose terms and indexes the caller chooses by hand, as the book's examples do.

    The suite uses `ScriptedGroup` of `support`, which keeps track of both.
    """

    def __init__(self, cluster: Cluster, servers: list[Server]) -> None:
        self.cluster = cluster
        self.servers = servers
        self._clerks = 0

    def ask(self, server: Server, name: str, *args: Any) -> Request:
        """Send a request from a new client."""
        self._clerks += 1
        return clerk_request(self.cluster, f"c{self._clerks}", server, name, *args)

    async def take(self, server: Server, name: str, *args: Any) -> tuple[Request, LogEntry]:
        """Send a request to a leader, wait until it appends an entry, and return the request and entry."""
        before, request = len(server.appended), self.ask(server, name, *args)
        what = f"{server.id} appends an entry for {request.name}"
        await self.cluster.until(lambda: len(server.appended) > before, REPLY_LIMIT, what)
        return request, server.appended[before]

    async def do(self, server: Server, name: str, *args: Any) -> Any:
        """Send a request to a leader, commit it on all servers, and return the result or the error."""
        request, entry = await self.take(server, name, *args)
        for replica in self.servers:
            await replica.commit(entry)
        return await request.end()


def clerk_request(
    cluster: Cluster, client: str, server: Server, *args: Any, timeout: float = FakeClerk.timeout
) -> Request:
    """Send a request of the versioned store from a new client, and record it in the history."""
    clerk = FakeClerk(cluster, client, server.member)
    clerk.timeout = timeout
    name = f"{operation_name(client, *args)} at {server.id}"
    return Request(name, clerk.invoke(*args), lambda: [clerk.last]).between(
        cluster, client, server.id
    )


async def start(
    cluster: Cluster,
    number: int = 1,
    group: int = 3,
    program: str = SERVER,
    raft: dict[str, str] = FAKE_RAFT,
    **options: Any,
) -> ManualGroup:
    """Start the first `number` servers of a group of `group` servers."""
    names = tuple(f"n{n + 1}" for n in range(group))
    starting = (
        start_server(cluster, program, id, names, raft=raft, **options) for id in names[:number]
    )
    return ManualGroup(cluster, await asyncio.gather(*starting))
