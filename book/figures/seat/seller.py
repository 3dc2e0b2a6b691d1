"""A Raft server that sells one seat, for the figure in which the reader injects faults.

It uses private attributes of the reference solution to control its timers and to read its state.
"""

import asyncio
import sys
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, Request, handler

SEAT = "12A"
NEVER = 3600.0, 3601.0  # seconds; elections start only on request
HEARTBEAT = (
    0.9  # seconds; longer than all rounds of a run together, so that none falls into a round
)


@dataclass(frozen=True)
class Ticket(Message):
    """The reply to `Buy`: whether the seat is this customer's."""

    granted: bool


@dataclass(frozen=True)
class Buy(Request[Ticket]):
    """A customer's request for the seat."""

    customer: str


class Seller(Node):
    """A server that appends a sale unless its log has one, and replies once a sale is committed."""

    def __init__(self, raft: Any) -> None:
        sys.audit("book.reference")  # for book.browser.needs
        raft.__init__.__globals__.update(ELECTION_TIMEOUT=NEVER, HEARTBEAT=HEARTBEAT)
        self.sold: list[str] = []
        self.is_sold = asyncio.Event()
        self.raft = raft(self, self)

    def apply(self, place: Any, command: str) -> None:
        """Record a committed sale."""
        self.sold.append(command)
        if command.startswith(SEAT):
            self.is_sold.set()

    @handler
    async def buy(self, request: Buy) -> Ticket:
        """Try to sell the seat to a customer."""
        sale = f"{SEAT} {request.customer}"
        if not any(command.startswith(SEAT) for _, command in self._log()):
            self.raft.submit(sale)
        await self.is_sold.wait()
        return Ticket(sale in self.sold)

    async def submit(self, sale: str) -> None:
        """Submit a sale to Raft."""
        self.raft.submit(sale)

    async def start_election(self) -> None:
        """Start an election, as if the election timeout had expired."""
        self.raft._on_election_timeout()

    async def report(self) -> tuple[Any, ...]:
        """Return the role, the term, the commit index, the log, `nextIndex` and `matchIndex`."""
        raft = self.raft
        state = raft._role.name.lower(), raft.term, raft._commit_index, self._log()
        return *state, raft._next_index, raft._match_index

    def _log(self) -> list[tuple[int, str]]:
        return [(entry.term, entry.command or "") for entry in self.raft._log.after(0)]
