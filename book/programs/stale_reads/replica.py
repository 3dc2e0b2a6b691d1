"""A replicated price: writes go to the primary replica, and reads may go to either replica."""

from __future__ import annotations

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class Price(Message):
    """The reply to `Read`: the price, or None if it has never been set."""

    price: int | None


@dataclass(frozen=True)
class Read(Request[Price]):
    """A request for the price."""


@dataclass(frozen=True)
class Written(Message):
    """The reply to `Write`."""


@dataclass(frozen=True)
class Write(Request[Written]):
    """A request to set the price."""

    price: int


@dataclass(frozen=True)
class Copy(Message):
    """An update from the primary to the secondary. It has no reply."""

    price: int


class Second(Node):
    """The secondary replica, which serves reads from the last update that it received."""

    def __init__(self) -> None:
        self.price: int | None = None

    @handler
    async def read(self, request: Read) -> Price:
        return Price(self.price)

    @handler
    async def copy(self, message: Copy) -> None:
        self.price = message.price


class First(Second):
    """The primary replica, which applies writes and forwards them without waiting for a reply."""

    def __init__(self, second: str) -> None:
        super().__init__()
        self.second = second

    @handler
    async def write(self, request: Write) -> Written:
        self.price = request.price
        self.send(self.second, Copy(request.price))
        return Written()


class Client:
    """A client that sends writes to the replica `writes` and reads to the replica `reads`."""

    def __init__(self, node: Node, writes: str, reads: str) -> None:
        self.node, self.writes, self.reads = node, writes, reads

    async def write(self, price: int) -> None:
        await self.node.call(self.writes, Write(price))

    async def read(self) -> int | None:
        return (await self.node.call(self.reads, Read())).price
