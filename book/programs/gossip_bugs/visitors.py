"""A naive visitor counter in `seq-kv`, which loses updates."""

from dataclasses import dataclass

from gossip.services import KV
from labs.node import KeyDoesNotExist, Message, Node, Request, handler


@dataclass(frozen=True)
class CountOk(Message):
    """The acknowledgment that the visitor was counted."""


@dataclass(frozen=True)
class Count(Request[CountOk]):
    """A request to count one visitor."""


class Door(Node):
    """A node that counts visitors in `seq-kv`, which all doors share."""

    def __init__(self) -> None:
        self.kv = KV(self, "seq-kv")

    @handler
    async def count(self, request: Count) -> CountOk:
        before = await self.total()
        await self.kv.write("visitors", before + 1)
        return CountOk()

    async def total(self) -> int:
        try:
            total: int = await self.kv.read("visitors")
        except KeyDoesNotExist:
            return 0
        return total


class Visitor:
    """A client that enters through one door."""

    def __init__(self, node: Node, door: str) -> None:
        self.node, self.door = node, door

    async def come_in(self) -> None:
        await self.node.call(self.door, Count())
