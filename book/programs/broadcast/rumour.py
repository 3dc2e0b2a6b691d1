"""The messages and base class of the broadcast examples, using Maelstrom's `broadcast` protocol."""

from collections.abc import Sequence
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class TopologyOk(Message):
    """The reply to `Topology`."""


@dataclass(frozen=True)
class Topology(Request[TopologyOk]):
    """The neighbors of each node."""

    topology: dict[str, list[str]]


@dataclass(frozen=True)
class BroadcastOk(Message):
    """The acknowledgment of a broadcast."""


@dataclass(frozen=True)
class Broadcast(Request[BroadcastOk]):
    """A client's request to deliver a message to every node."""

    message: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The messages that a node knows."""

    messages: list[int]


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A client's request for the messages that a node knows."""


@dataclass(frozen=True)
class Gossip(Message):
    """Messages that one node forwards to another."""

    messages: list[int]


class BaseNode(Node):
    """A node that stores messages and its neighbors. Subclasses decide how to forward messages."""

    def __init__(self, neighbors: Sequence[str] = ()) -> None:
        self.known: set[int] = set()
        self.neighbors = list(neighbors)

    @handler
    async def topology(self, request: Topology) -> TopologyOk:
        self.neighbors = request.topology[self.id]
        return TopologyOk()

    @handler
    async def broadcast(self, request: Broadcast) -> BroadcastOk:
        self.receive([request.message])
        return BroadcastOk()

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(sorted(self.known))

    @handler
    async def gossip(self, request: Gossip) -> None:
        self.receive(request.messages)

    def receive(self, messages: list[int]) -> None:
        self.known.update(messages)
