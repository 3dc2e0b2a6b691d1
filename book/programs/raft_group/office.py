"""Ticket servers with naive failover. The leader sells seats, and the others copy its log."""

import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, Unavailable, handler


@dataclass(frozen=True)
class Sold(Message):
    """The reply that confirms a sale."""


@dataclass(frozen=True)
class Buy(Request[Sold]):
    """A customer's request for a seat."""

    seat: str
    customer: str


@dataclass(frozen=True)
class Heartbeat(Message):
    """The leader's periodic message, with all its sales."""

    log: list[str]


class Office(Node):
    """A server that makes itself the leader after 1 to 1.5 seconds without a heartbeat."""

    def __init__(self) -> None:
        self.log: list[str] = []
        self.leads = False
        self.heard = asyncio.Event()

    async def main(self) -> None:
        while await self.receives_heartbeat():
            pass
        self.leads = True
        while True:
            for peer in self.peers:
                if peer != self.id:
                    self.send(peer, Heartbeat(self.log))
            await asyncio.sleep(0.5)

    async def receives_heartbeat(self) -> bool:
        self.heard.clear()
        try:
            async with asyncio.timeout(self.random.uniform(1.0, 1.5)):
                await self.heard.wait()
        except TimeoutError:
            return False
        return True

    @handler
    async def heartbeat(self, leader: Heartbeat) -> None:
        self.log = leader.log
        self.heard.set()

    @handler
    async def buy(self, request: Buy) -> Sold:
        if not self.leads:
            raise Unavailable("not the leader")
        if any(line.startswith(request.seat) for line in self.log):
            raise Unavailable("this seat is sold")
        self.log.append(f"{request.seat} {request.customer}")
        return Sold()

    async def look(self) -> list[str]:
        """Return the log."""
        return self.log


class Customer:
    """A client that buys seats from one server."""

    def __init__(self, node: Node, office: str) -> None:
        self.node, self.office = node, office

    async def buy(self, seat: str, name: str) -> None:
        await self.node.call(self.office, Buy(seat, name))
