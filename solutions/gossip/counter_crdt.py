"""A grow-only counter (G-Counter) as a conflict-free replicated data type (CRDT).

Shapiro, Preguiça, Baquero and Zawirski, "A comprehensive study of convergent and commutative
replicated data types" (2011), specification 6.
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
    """A request to add `delta`, which is never negative, to the counter."""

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
    """The sender's state: the sum of the additions made at each node."""

    counts: dict[str, int]


# END SOLUTION

PERIOD = 0.3  # seconds between gossip rounds


class GrowOnlyCounter(Node):
    """One replica of the counter. It replies immediately, even if it can reach no other node.

    The replicas converge shortly after the network lets them communicate.
    """

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._counts = dict.fromkeys((*self.peers, self.id), 0)
        self._journal = Journal(self.disk)
        # Only this node's own total is journaled. Gossip restores the others.
        if totals := self._journal.entries():
            self._counts[self.id] = totals[-1]
        # END SOLUTION

    @handler
    async def add(self, request: Add) -> AddOk:
        """Apply an addition, and acknowledge it once it is durable."""
        # BEGIN SOLUTION
        self._counts[self.id] += request.delta
        # Journal before any `await`: a total that peers saw and we lost would mask new additions.
        self._journal.add(self._counts[self.id])
        return AddOk()
        # END SOLUTION

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return the sum of all nodes' additions, as far as this replica knows them."""
        # BEGIN SOLUTION
        return ReadOk(sum(self._counts.values()))
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: A handler for your message.
    @handler
    async def merge(self, message: Merge) -> None:
        """Merge another replica's state. These messages may be duplicated, delayed or lost."""
        # A node's sum only grows, so the greater value is the newer one.
        for node, count in message.counts.items():
            self._counts[node] = max(count, self._counts.get(node, 0))

    # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        # Repeating the whole state makes up for lost messages.
        while True:
            for peer in self.peers:
                if peer != self.id:
                    self.send(peer, Merge(self._counts))
            await asyncio.sleep(PERIOD)
        # END SOLUTION
