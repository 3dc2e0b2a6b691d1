"""A client of a replica group, and status queries to its servers."""

from __future__ import annotations

import asyncio
import secrets
from collections.abc import Awaitable, Callable, Mapping
from typing import Any, TypeVar

from autograder.services.store.limits import check_sizes, extra_time
from autograder.services.store.refusals import attempt
from autograder.services.store.status import Status, StatusOk
from labs.node import Node, Request, RPCError
from labs.node.hosts.tcp import Address, TcpHost

ResultT = TypeVar("ResultT")
_STATUS_TIMEOUT = 0.5  # seconds


class ClientNode(Node):
    """A node that runs one coroutine and then exits."""

    def __init__(self, work: Callable[[Node], Awaitable[None]]) -> None:
        self._work = work

    async def main(self) -> None:
        await self._work(self)

    async def call(self, dest: str, body: Request[ResultT], timeout: float = 1.0) -> ResultT:
        """See `Node.call`. An oversized request is rejected at once, and a large one gets more time."""
        check_sizes(body)
        with attempt(body):
            return await super().call(dest, body, timeout + extra_time(body))


async def run_client(
    addresses: Mapping[str, Address], question: Callable[[Node], Awaitable[ResultT]]
) -> ResultT:
    """Run `question` on a new client node that can reach `addresses`, and return its result."""
    results: list[ResultT] = []

    async def work(node: Node) -> None:
        results.append(await question(node))

    options: dict[str, Any] = {"work": work}
    await TcpHost(f"client-{secrets.token_hex(4)}", addresses).run(ClientNode, options)
    return results[0]


async def _fetch_status(node: Node, server: str) -> StatusOk | None:
    try:
        return await node.call(server, Status(), _STATUS_TIMEOUT)
    except RPCError:
        return None


async def fetch_statuses(node: Node, servers: list[str]) -> dict[str, StatusOk | None]:
    """Query the servers concurrently. A server that does not reply has the status None."""
    statuses = await asyncio.gather(*(_fetch_status(node, server) for server in servers))
    return dict(zip(servers, statuses, strict=True))


def find_leader(found: Mapping[str, StatusOk | None]) -> str | None:
    """Return the server that claims to be the leader in the highest term, or None."""
    leaders = {
        name: status.term for name, status in found.items() if status is not None and status.leads
    }
    return max(leaders, key=lambda name: leaders[name], default=None)
