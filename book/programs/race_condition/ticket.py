"""A ticket shop with a race condition: checking the seat and reserving it are separate requests."""

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler

FREE = "free"


@dataclass(frozen=True)
class SeatIs(Message):
    """The seat's status: "free", or "sold to" and a name."""

    status: str


@dataclass(frozen=True)
class CheckSeat(Request[SeatIs]):
    """A request for the seat's status."""


@dataclass(frozen=True)
class ReserveFor(Request[SeatIs]):
    """A request to reserve the seat for a customer."""

    name: str


class Seat(Node):
    """A server that stores the status of one seat."""

    def __init__(self) -> None:
        self.status = FREE

    @handler
    async def check_seat(self, request: CheckSeat) -> SeatIs:
        return SeatIs(self.status)

    @handler
    async def reserve_for(self, request: ReserveFor) -> SeatIs:
        self.status = f"sold to {request.name}"
        return SeatIs(self.status)


class Buyer:
    """A client that buys the seat if it is free."""

    def __init__(self, node: Node, server: str, name: str = "") -> None:
        self.node, self.server, self.name = node, server, name

    async def buy(self) -> bool:
        seat = await self.node.call(self.server, CheckSeat())  # send a request, wait for the reply
        if seat.status != FREE:
            return False
        await self.node.call(self.server, ReserveFor(self.name))
        return True
