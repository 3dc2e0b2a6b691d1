"""A shopping basket on two replicas, merged by last write wins."""

import asyncio
import time
from dataclasses import dataclass, field

from labs.node import Message, Node, Request, handler

PERIOD = 0.05  # seconds between gossip rounds


@dataclass(frozen=True)
class Basket(Message):
    """The items in the basket, and the wall-clock time of the last write."""

    things: list[str] = field(default_factory=list)
    stamp: float = 0.0


@dataclass(frozen=True)
class Get(Request[Basket]):
    """A request to read the basket."""


@dataclass(frozen=True)
class Done(Message):
    """The acknowledgment of a write."""


@dataclass(frozen=True)
class Put(Request[Done]):
    """A request to replace the contents of the basket."""

    things: list[str]


class Latest(Node):
    """A replica that replies immediately and periodically sends its state to its peers."""

    def __init__(self, period: float = PERIOD) -> None:
        self.period = period
        self.basket = Basket()

    @handler
    async def get(self, request: Get) -> Basket:
        return self.basket

    @handler
    async def put(self, request: Put) -> Done:
        self.basket = Basket(request.things, time.time())
        return Done()

    @handler
    async def merge(self, theirs: Basket) -> None:
        self.basket = max(self.basket, theirs, key=lambda basket: (basket.stamp, basket.things))

    async def main(self) -> None:
        while True:
            for peer in self.peers:
                if peer != self.id:
                    self.send(peer, self.basket)
            await asyncio.sleep(self.period)


class Shopper:
    """A client of one replica."""

    def __init__(self, node: Node, replica: str) -> None:
        self.node, self.replica = node, replica

    async def look(self) -> list[str]:
        return (await self.node.call(self.replica, Get())).things

    async def add(self, item: str) -> None:
        await self.node.call(self.replica, Put([*await self.look(), item]))
