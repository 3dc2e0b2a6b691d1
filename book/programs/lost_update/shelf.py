"""A server that stores the number of pallets on a shelf, and clients that update it."""

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class ReadOk(Message):
    """The reply to `Read`: the current count."""

    number: int


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A request for the count."""


@dataclass(frozen=True)
class WriteOk(Message):
    """The reply to `Write`."""


@dataclass(frozen=True)
class Write(Request[WriteOk]):
    """A request to overwrite the count, regardless of its current value."""

    number: int


class Shelf(Node):
    """A server that stores one number."""

    def __init__(self) -> None:
        self.number = 0

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(self.number)

    @handler
    async def write(self, request: Write) -> WriteOk:
        self.number = request.number
        return WriteOk()


class Card:
    """A client that reads and writes the count on the server `shelf`."""

    def __init__(self, node: Node, shelf: str) -> None:
        self.node, self.shelf = node, shelf

    async def read(self) -> int:
        return (await self.node.call(self.shelf, Read())).number

    async def write(self, number: int) -> None:
        await self.node.call(self.shelf, Write(number))


class Dock(Card):
    """A client that adds a delivery to the count, using a separate read and write."""

    async def add(self, pallets: int) -> None:
        number = await self.read()
        await self.write(number + pallets)
