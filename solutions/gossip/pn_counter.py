"""A counter with increments and decrements (PN-Counter), as a CRDT.

Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive study of convergent and commutative
replicated data types" (2011), specification 7.
"""

import asyncio
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler
from gossip.journal import Journal


@dataclass(frozen=True)
class AddOk(Message):
    """The acknowledgment of an addition, which now survives any crash of this node."""


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A request to add `delta`, which may be negative, to the counter."""

    delta: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The value of the counter at this replica, which may be stale."""

    value: int


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A request for the value of the counter."""


# BEGIN SOLUTION AND INTERFACE: The message between your replicas.
@dataclass(frozen=True)
class Merge(Message):
    """The sender's state: for each node, the sum of its increments and of its decrements."""

    counts: dict[str, tuple[int, int]]


# END SOLUTION

PERIOD = 0.3  # seconds between gossip rounds


class PNCounter(Node):
    """One replica of the counter. It replies immediately, even if it can reach no other node.

    The replicas converge shortly after the network lets them communicate.
    """

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._counts = dict.fromkeys((*self.peers, self.id), (0, 0))
        self._journal = Journal(self.disk)
        # Only this node's own totals are journaled. Gossip restores the others.
        if totals := self._journal.entries():
            up, down = totals[-1]
            self._counts[self.id] = up, down
        # END SOLUTION

    @handler
    async def add(self, request: Add) -> AddOk:
        """Apply an addition, and acknowledge it once it is durable."""
        # BEGIN SOLUTION: If one of two states has a lower number, which state is newer?
        up, down = self._counts[self.id]
        up, down = up + max(request.delta, 0), down + max(-request.delta, 0)
        self._counts[self.id] = up, down
        self._journal.add((up, down))
        return AddOk()
        # END SOLUTION

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return the sum of all nodes' additions, as far as this replica knows them."""
        # BEGIN SOLUTION
        return ReadOk(sum(up - down for up, down in self._counts.values()))
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: A handler for your message.
    @handler
    async def merge(self, message: Merge) -> None:
        """Merge another replica's state. These messages may be duplicated, delayed or lost."""
        for node, (up, down) in message.counts.items():
            known_up, known_down = self._counts.get(node, (0, 0))
            # Unlike their difference, both totals only grow, so the greater value is the newer one.
            self._counts[node] = max(up, known_up), max(down, known_down)

    # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        while True:
            for peer in self.peers:
                if peer != self.id:
                    self.send(peer, Merge(self._counts))
            await asyncio.sleep(PERIOD)
        # END SOLUTION
