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


# Clients never send the following messages, so you may change them.


@dataclass(frozen=True)
class News(Message):
    """Log segments. `parts` maps each log's owner to a start index and the messages from there."""

    parts: dict[str, tuple[int, list[int]]]


@dataclass(frozen=True)
class Digest(Message):
    """The sender's version vector: the length of its gap-free prefix of each log.

    A receiver that has more messages sends them back.
    """

    from_: str
    counts: dict[str, int]


class FastBroadcast(Node):
    """A node that replicates one log per node, of the messages that clients sent to that node.

    Its own log is written to disk before any other node sees it. After a crash, it fetches the
    other logs again.
    """

    def __init__(self) -> None:
        raise NotImplementedError("FastBroadcast.__init__ is not implemented")

    async def main(self) -> None:
        """Run anti-entropy in the background, to recover lost messages."""
        # Send a digest to a random peer at regular intervals.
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

    @handler
    async def news(self, request: News) -> None:
        """Store the new messages."""
        raise NotImplementedError("FastBroadcast.news is not implemented")

    @handler
    async def digest(self, request: Digest) -> None:
        """Send the messages that the sender lacks, and request those that this node lacks."""
        raise NotImplementedError("FastBroadcast.digest is not implemented")

    # Your code here.


# Your code here.
