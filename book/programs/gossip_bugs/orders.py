"""A faulty log in `lin-kv`: reserving an offset and writing the entry are separate steps."""

from dataclasses import dataclass
from typing import Any

from gossip.services import KV
from labs.node import KeyDoesNotExist, Message, Node, PreconditionFailed, Request, handler


@dataclass(frozen=True)
class SendOk(Message):
    """The offset at which the order was appended."""

    offset: int


@dataclass(frozen=True)
class Send(Request[SendOk]):
    """A request to append an order to the log."""

    order: str


@dataclass(frozen=True)
class PollOk(Message):
    """The (offset, order) pairs."""

    orders: list[tuple[int, str]]


@dataclass(frozen=True)
class Poll(Request[PollOk]):
    """A request for the orders starting from an offset."""

    offset: int


class Desk(Node):
    """A node that stores the log in `lin-kv`, which all desks share."""

    def __init__(self) -> None:
        self.kv = KV(self, "lin-kv")

    @handler
    async def append(self, request: Send) -> SendOk:
        offset = await self.next_offset()
        await self.kv.write(f"order {offset}", request.order)
        return SendOk(offset)

    async def next_offset(self) -> int:
        """Reserve a unique offset with compare-and-set."""
        while True:
            offset: int = await self.value("next", 0)
            try:
                await self.kv.cas("next", offset, offset + 1, create=True)
            except PreconditionFailed:
                continue
            return offset

    @handler
    async def poll(self, request: Poll) -> PollOk:
        offsets = range(request.offset, await self.value("next", 0))
        orders = [(offset, await self.value(f"order {offset}", "")) for offset in offsets]
        return PollOk([(offset, order) for offset, order in orders if order])

    async def value(self, key: str, missing: Any) -> Any:
        try:
            return await self.kv.read(key)
        except KeyDoesNotExist:
            return missing


class Guest:
    """A producer that sends orders to one desk."""

    def __init__(self, node: Node, desk: str) -> None:
        self.node, self.desk = node, desk

    async def send(self, order: str) -> int:
        return (await self.node.call(self.desk, Send(order))).offset


class Kitchen(Guest):
    """A consumer that resumes after the last order it has received."""

    next = 0

    async def poll(self) -> list[str]:
        orders = (await self.node.call(self.desk, Poll(self.next))).orders
        if orders:
            self.next = orders[-1][0] + 1
        return [order for _, order in orders]
