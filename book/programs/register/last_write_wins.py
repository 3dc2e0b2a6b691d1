"""A last-write-wins register, with clients that use wall clocks or Lamport clocks."""

import time
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class Value(Message):
    """The register's value and the timestamp that its writer assigned."""

    value: str | None
    stamp: float


@dataclass(frozen=True)
class Read(Request[Value]):
    """A request for the current value."""


@dataclass(frozen=True)
class Written(Message):
    """An acknowledgment of a write."""


@dataclass(frozen=True)
class Write(Request[Written]):
    """A request to set the value."""

    value: str
    stamp: float


class Store(Node):
    """A register that keeps the value with the highest timestamp."""

    def __init__(self) -> None:
        self.latest = Value(None, 0)

    @handler
    async def write(self, request: Write) -> Written:
        if request.stamp > self.latest.stamp:
            self.latest = Value(request.value, request.stamp)
        return Written()

    @handler
    async def read(self, request: Read) -> Value:
        return self.latest


class ByWallClock:
    """A client that timestamps writes with its wall clock."""

    def __init__(self, node: Node, server: str) -> None:
        self.node, self.server = node, server

    async def write(self, value: str) -> None:
        await self.node.call(self.server, Write(value, time.time()))

    async def read(self) -> str | None:
        return (await self.node.call(self.server, Read())).value


class ByLamport(ByWallClock):
    """A client that timestamps writes with a Lamport clock."""

    time = 0.0

    async def write(self, value: str) -> None:
        self.time += 1
        await self.node.call(self.server, Write(value, self.time))

    async def read(self) -> str | None:
        latest = await self.node.call(self.server, Read())
        self.time = max(self.time, latest.stamp)
        return latest.value
