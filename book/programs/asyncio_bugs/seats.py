"""A ticket desk with a race condition at an `await`, and two ways to fix it."""

import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, Unavailable, handler


@dataclass(frozen=True)
class Sold(Message):
    """A successful sale, with the number of seats that remain."""

    left: int


@dataclass(frozen=True)
class Buy(Request[Sold]):
    """A request to buy a seat. The server raises `Unavailable` if the flight is sold out."""


class Desk(Node):
    """A server that sells seats and logs each sale."""

    def __init__(self, seats: int = 1) -> None:
        self.seats = seats

    async def log(self, line: str) -> None:
        """Simulate a log write that takes a millisecond."""
        await asyncio.sleep(0.001)

    @handler
    async def buy(self, request: Buy) -> Sold:
        """Log the sale, then take the seat."""
        if self.seats == 0:
            raise Unavailable("sold out")
        await self.log("one seat sold")
        self.seats -= 1
        return Sold(self.seats)


class AtomicDesk(Desk):
    """A desk with no `await` between the check and the update."""

    @handler
    async def buy(self, request: Buy) -> Sold:
        """Take the seat, then log the sale."""
        if self.seats == 0:
            raise Unavailable("sold out")
        self.seats -= 1
        left = self.seats
        await self.log("one seat sold")
        return Sold(left)


class Locking(Desk):
    """A desk that holds a lock during the check and the update."""

    def __init__(self, seats: int = 1) -> None:
        super().__init__(seats)
        self.lock = asyncio.Lock()

    @handler
    async def buy(self, request: Buy) -> Sold:
        """Serve one passenger at a time."""
        async with self.lock:
            return await super().buy(request)


class Passenger:
    """A client of the desk."""

    def __init__(self, node: Node, desk: str) -> None:
        self.node, self.desk = node, desk

    async def buy(self) -> int:
        """Buy a seat and return the number left, or raise `Unavailable` if there are none."""
        return (await self.node.call(self.desk, Buy())).left
