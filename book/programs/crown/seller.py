"""A Raft server that sells one seat, for the figure in which the reader injects faults."""

import asyncio
from dataclasses import dataclass
from typing import Any

from book.programs.crown.member import Member
from labs.node import Message, Request, handler

SEAT = "12A"


@dataclass(frozen=True)
class Ticket(Message):
    """The reply to `Buy`: whether the seat is this customer's."""

    granted: bool


@dataclass(frozen=True)
class Buy(Request[Ticket]):
    """A customer's request for the seat."""

    customer: str


class Seller(Member):
    """A server that appends a sale unless its log has one, and replies once a sale is committed."""

    def __init__(self, raft: Any) -> None:
        self.is_sold = asyncio.Event()
        super().__init__(raft)

    def apply(self, place: Any, command: Any) -> None:
        """Record a committed sale."""
        self.sold.append(command)
        if command.startswith(SEAT):
            self.is_sold.set()

    @handler
    async def buy(self, request: Buy) -> Ticket:
        """Try to sell the seat to a customer."""
        sale = f"{SEAT} {request.customer}"
        *_, log = await self.look()
        if not any(command.startswith(SEAT) for _, command in log):
            self.raft.submit(sale)
        await self.is_sold.wait()
        return Ticket(sale in self.sold)

    async def report(self) -> tuple[Any, ...]:
        """Return the role, the term, the commit index, the log, `nextIndex` and `matchIndex`."""
        term, _, commit_index, log = await self.look()
        return self.raft._role.name.lower(), term, commit_index, log, *await self.indexes()
