"""The sharded store as real processes: loading its classes, and routing requests to replica groups.

The configuration lists each server with its address, such as `A1=127.0.0.1:7201`. A client that can
reach the configuration store can therefore find every group.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Sequence
from pathlib import Path
from typing import Any

from autograder.base.error_codes import WRONG_GROUP
from autograder.services.kv.solution import LoadError
from autograder.services.store.limits import extra_time
from autograder.services.store.solution import Solution
from labs.node import CallTimeout, KeyDoesNotExist, Node, RPCError
from labs.node.hosts.tcp import Address, TcpHost

_CLERK_TIMEOUT = 1.0  # seconds that a clerk waits for a group
_CONTROLLER_TIMEOUT = 10.0  # longer, because the shard controller's messages may be large
PROGRAMS = {
    "server": "shards/server.py:ShardServer",
    "clerk": "shards/clerk.py:Clerk",
    "mover": "shards/mover.py:Mover",
    "rsm": "replicated/rsm.py:Rsm",
    "group": "replicated/clerk.py:Group",
}


class ShardedSolution(Solution):
    """A `Solution` that also has the classes of the `shards` lab."""

    def __init__(self, root: Path) -> None:
        super().__init__(root)
        if not (root / "shards").is_dir():
            raise LoadError(f"{root} has no shards/ subdirectory; check --root")
        self.classes = {name: self.load(program) for name, program in PROGRAMS.items()}

    def server(self) -> type[Node]:
        """Return the shard server class."""
        cls: type[Node] = self.classes["server"]
        return cls

    def log(self, raft: Callable[[Node, Any], Any], max_log: int) -> Callable[[Node, Any], Any]:
        """Return the factory for a shard server's replicated log."""
        rsm = self.classes["rsm"]
        return lambda node, machine: rsm(node, machine, raft, max_log)

    def clerk(self) -> Callable[[Node, list[str]], Any]:
        """Return a clerk factory, which takes a node and the servers of the configuration store."""
        return lambda node, store: self.classes["clerk"](
            node, *self._clients(node, store, _CLERK_TIMEOUT)
        )

    def controller(self, node: Node, store: list[str]) -> Any:
        """Create a shard controller that uses the configuration store on the servers `store`."""
        return self.classes["mover"](*self._clients(node, store, _CONTROLLER_TIMEOUT))

    def _clients(self, node: Node, store: list[str], timeout: float) -> tuple[Any, Any]:
        """Return a clerk for the configuration store, and a function that calls a group."""
        return super().clerk()(node, store), GroupClient(node, self.classes["group"], timeout).ask


async def fetch_config(code: ShardedSolution, node: Node, store: list[str]) -> Any:
    """Return the current shard configuration, or None if no group has joined yet."""
    config = code.load("shards/config.py:Config")
    try:
        text, _ = await Solution.clerk(code)(node, store).get(code.load("shards/config.py:KEY"))
    except KeyDoesNotExist:
        return None
    return config.read(text)


class _AttemptErrors(list[RPCError]):
    """The list in which `Group.ask` collects the errors of attempts that it retries.

    `WrongGroup` is raised instead of collected, because it is a leader's final reply.
    """

    def append(self, error: RPCError) -> None:
        """See `list`."""
        if error.code == WRONG_GROUP:
            raise error
        super().append(error)


class GroupClient:
    """A client for any replica group, given its servers as `NAME=HOST:PORT`."""

    def __init__(
        self, node: Node, group: Callable[[Node, list[str]], Any], timeout: float = _CLERK_TIMEOUT
    ) -> None:
        self._node = node
        self._group = group
        self._timeout = timeout
        self._groups: dict[tuple[str, ...], Any] = {}

    async def ask(self, servers: Sequence[str], request: Any) -> Any:
        """Send a request to a group, and raise `CallTimeout` if no leader replies in time."""
        specs = tuple(servers)
        if specs not in self._groups:
            self._groups[specs] = self._group(self._node, [self._register(spec) for spec in specs])
        try:
            async with asyncio.timeout(self._timeout + len(specs) * extra_time(request)):
                return await self._groups[specs].ask(request, _AttemptErrors())
        except TimeoutError:
            raise CallTimeout(f"no leader replied among {', '.join(specs)}") from None

    def _register(self, spec: str) -> str:
        """Register a server's address with the host, and return the server's name."""
        name, address = parse_spec(spec)
        tcp = self._node._wiring.host
        assert isinstance(tcp, TcpHost)
        tcp.learn(name, address)
        return name


def parse_spec(spec: str) -> tuple[str, Address]:
    """Return the name and the address in an item of `server_specs`."""
    name, _, address = spec.partition("=")
    host, _, port = address.rpartition(":")
    return name, (host, int(port))


def server_specs(addresses: dict[str, Address]) -> list[str]:
    """Format servers as `NAME=HOST:PORT`, the form that the configuration stores."""
    return [f"{name}={host}:{port}" for name, (host, port) in addresses.items()]
