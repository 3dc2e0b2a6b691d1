"""Programs through which the tests call the student's clerk, shard controller and `spread`."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from labs.node import Node
from labs.node.hosts.load import load

SUITES = Path(__file__).parents[2]
StoreClerk = load(f"{SUITES}/support/apps/store_clerk.py:StoreClerk")
Groups = load(f"{SUITES}/support/apps/leader_search.py:Groups")


class Client:
    """A wrapper around one clerk of the sharded store."""

    def __init__(self, node: Node, store: str, asks: type = Groups) -> None:
        clerk = load("shards/clerk.py:Clerk")
        self._clerk = clerk(node, StoreClerk(node, store), asks(node).ask)

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key."""
        value, version = await self._clerk.get(key)
        return value, version

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key to a value if it has this version."""
        await self._clerk.put(key, value, version)


class Administrator(Node):
    """A node that hosts a shard controller. The test calls it directly, bypassing the network."""

    def __init__(self, store: str, asks: type = Groups) -> None:
        mover = load("shards/mover.py:Mover")
        self._mover = mover(StoreClerk(self, store), asks(self).ask)

    async def join(self, group: str, servers: Sequence[str]) -> None:
        """Add a group."""
        await self._mover.join(group, servers)

    async def leave(self, group: str) -> None:
        """Remove a group."""
        await self._mover.leave(group)

    async def finish(self) -> None:
        """Complete a reconfiguration that another controller has begun."""
        await self._mover.finish()


class Spreader:
    """A wrapper around the student's `spread` function."""

    def __init__(self, node: Node) -> None:
        self._spread = load("shards/spread.py:spread")

    async def spread(self, owners: Sequence[str], groups: Sequence[str]) -> list[str]:
        """Return the owner that the student's function assigns to each shard."""
        return list(self._spread(tuple(owners), groups))
