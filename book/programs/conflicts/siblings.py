"""A shopping basket on two replicas, which keep concurrent versions as siblings."""

import asyncio
from dataclasses import dataclass, field

from event_order.by_vector import VectorClock, before
from labs.node import Message, Node, Request, handler

PERIOD = 0.05  # seconds between gossip rounds


@dataclass(frozen=True)
class Version:
    """The items in the basket, and the vector clock of the write that produced them."""

    things: list[str]
    vector: dict[str, int]


@dataclass(frozen=True)
class Versions(Message):
    """The current versions of the basket. There are several after concurrent writes."""

    versions: list[Version] = field(default_factory=list)


@dataclass(frozen=True)
class Get(Request[Versions]):
    """A request to read the basket."""


@dataclass(frozen=True)
class Done(Message):
    """The acknowledgment of a write."""


@dataclass(frozen=True)
class Put(Request[Done]):
    """A request to store a new version of the basket."""

    version: Version


class Siblings(Node):
    """A replica that keeps every version that no other version supersedes."""

    def __init__(self) -> None:
        self.versions: list[Version] = []

    def add_version(self, new: Version) -> None:
        if any(new == old or before(new.vector, old.vector) for old in self.versions):
            return
        concurrent = [old for old in self.versions if not before(old.vector, new.vector)]
        self.versions = [*concurrent, new]

    @handler
    async def get(self, request: Get) -> Versions:
        return Versions(self.versions)

    @handler
    async def put(self, request: Put) -> Done:
        self.add_version(request.version)
        return Done()

    @handler
    async def merge(self, theirs: Versions) -> None:
        for version in theirs.versions:
            self.add_version(version)

    async def main(self) -> None:
        while True:
            for peer in self.peers:
                if peer != self.id:
                    self.send(peer, Versions(self.versions))
            await asyncio.sleep(PERIOD)


class Shopper:
    """A client of one replica, with a vector clock of the versions that it has read."""

    def __init__(self, node: Node, replica: str, name: str) -> None:
        self.node, self.replica = node, replica
        self.clock = VectorClock(name)

    async def look(self) -> list[list[str]]:
        """Return the current versions, and merge their vectors into the clock."""
        versions = (await self.node.call(self.replica, Get())).versions
        for version in versions:
            self.clock.update(version.vector)
        return [version.things for version in versions]

    async def put(self, things: list[str]) -> None:
        """Write a version that supersedes all versions read so far."""
        await self.node.call(self.replica, Put(Version(things, dict(self.clock.tick()))))

    async def add(self, item: str) -> None:
        """Write the union of all versions, plus one item."""
        await self.put(sorted({each for things in await self.look() for each in things} | {item}))

    async def remove(self, item: str) -> None:
        """Write the union of all versions, minus one item."""
        await self.put(sorted({each for things in await self.look() for each in things} - {item}))
