"""Unique ids: generate globally unique ids without coordination between nodes."""

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class GenerateOk(Message):
    """The reply, which contains a new id."""

    id: str


@dataclass(frozen=True)
class Generate(Request[GenerateOk]):
    """A request for an id."""


class UniqueIds(Node):
    """An id generator that works without reaching other nodes. It may crash and restart."""

    def __init__(self) -> None:
        # This runs again after each crash, which erases the node's memory.
        raise NotImplementedError("UniqueIds.__init__ is not implemented")

    @handler
    async def generate(self, request: Generate) -> GenerateOk:
        """Return a string that no other request ever receives, from this node or any other."""
        raise NotImplementedError("UniqueIds.generate is not implemented")

    # Your code here.
