"""Low-latency broadcast, on a network where a message between nodes takes 100 ms."""

from __future__ import annotations

# Your imports here.
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler

# Your imports here.

# Your code here.


@dataclass(frozen=True)
class TopologyOk(Message):
    """The reply to `Topology`."""


@dataclass(frozen=True)
class Topology(Request[TopologyOk]):
    """Suggested neighbors for each node. Any node may still send to any other."""

    topology: dict[str, list[str]]


@dataclass(frozen=True)
class BroadcastOk(Message):
    """The acknowledgment of a broadcast: the message is durable and will reach every node."""


@dataclass(frozen=True)
class Broadcast(Request[BroadcastOk]):
    """A client's request to deliver a message to every node."""

    message: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The messages that a node knows, each once, in any order."""

    messages: list[int]


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A client's request for the messages that a node knows."""


# The messages between your nodes.
# Your code here.


class FastBroadcast(Node):
    """A node that delivers each message to every other node as early as it can."""

    def __init__(self) -> None:
        raise NotImplementedError("FastBroadcast.__init__ is not implemented")

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        raise NotImplementedError("FastBroadcast.main is not implemented")

    @handler
    async def topology(self, request: Topology) -> TopologyOk:
        """Acknowledge the suggested topology, which you may ignore."""
        raise NotImplementedError("FastBroadcast.topology is not implemented")

    @handler
    async def broadcast(self, request: Broadcast) -> BroadcastOk:
        """Store a message durably, start its delivery, and acknowledge it without waiting."""
        raise NotImplementedError("FastBroadcast.broadcast is not implemented")

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return all messages that this node knows."""
        raise NotImplementedError("FastBroadcast.read is not implemented")

    # Handlers for your messages, and helper methods.
    # Your code here.


# Your code here.
