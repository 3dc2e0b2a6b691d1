"""Two faulty replicated counters for the visitors of a shop, with one node per door."""

import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler

PERIOD = 0.1  # seconds between gossip rounds


@dataclass(frozen=True)
class AddOk(Message):
    """The acknowledgment of an addition."""


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A request to count `delta` visitors."""

    delta: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The number of visitors at all doors."""

    value: int


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A request for the number of visitors at all doors."""


@dataclass(frozen=True)
class Update(Message):
    """A number that one node sends to another."""

    number: int


class Door(Node):
    """A node that counts its own visitors."""

    def __init__(self) -> None:
        self.total = 0

    @handler
    async def add(self, request: Add) -> AddOk:
        self.total += request.delta
        return AddOk()

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(self.total)

    def send_to_all(self, number: int) -> None:
        for peer in self.peers:
            if peer != self.id:
                self.send(peer, Update(number))


class Sum(Door):
    """A counter that sends each increment once, and adds the increments that it receives."""

    @handler
    async def add(self, request: Add) -> AddOk:
        self.send_to_all(request.delta)
        return await super().add(request)

    @handler
    async def merge(self, theirs: Update) -> None:
        self.total += theirs.number


class Largest(Door):
    """A counter that sends its total periodically, and keeps the largest total it has seen."""

    @handler
    async def merge(self, theirs: Update) -> None:
        self.total = max(self.total, theirs.number)

    async def main(self) -> None:
        while True:
            self.send_to_all(self.total)
            await asyncio.sleep(PERIOD)
