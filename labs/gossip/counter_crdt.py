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


@dataclass(frozen=True)
class Merge(Message):
    """The sender's state: the sum of the additions made at each node."""

    counts: dict[str, int]


PERIOD = 0.3  # seconds between gossip rounds


class GrowOnlyCounter(Node):
    """One replica of the counter. It replies immediately, even if it can reach no other node.

    The replicas converge shortly after the network lets them communicate.
    """

    def __init__(self) -> None:
        raise NotImplementedError("GrowOnlyCounter.__init__ is not implemented")

    @handler
    async def add(self, request: Add) -> AddOk:
        """Apply an addition, and acknowledge it once it is durable."""
        raise NotImplementedError("GrowOnlyCounter.add is not implemented")

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return the sum of all nodes' additions, as far as this replica knows them."""
        raise NotImplementedError("GrowOnlyCounter.read is not implemented")

    @handler
    async def merge(self, message: Merge) -> None:
        """Merge another replica's state. These messages may be duplicated, delayed or lost."""
        # A node's sum only grows, so the greater value is the newer one.
        raise NotImplementedError("GrowOnlyCounter.merge is not implemented")

    async def main(self) -> None:
        """Send this replica's state to the others periodically, forever."""
        # Repeating the whole state makes up for lost messages.
        raise NotImplementedError("GrowOnlyCounter.main is not implemented")
