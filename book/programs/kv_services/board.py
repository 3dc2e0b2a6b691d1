"""Clients that keep a price in one of the test harness's key/value services."""

from gossip.services import KV
from labs.node import KeyDoesNotExist, Node


class Desk:
    """A client that reads and writes the price."""

    def __init__(self, node: Node, store: str) -> None:
        self.node, self.kv = node, KV(node, store)

    async def write(self, price: int) -> None:
        await self.kv.write("price", price)

    async def read(self) -> int | None:
        try:
            price: int = await self.kv.read("price")
        except KeyDoesNotExist:
            return None
        return price


class Raising(Desk):
    """A client that increments the price with a read followed by a write."""

    async def raise_it(self) -> None:
        await self.write((await self.read() or 0) + 1)


class Fresh(Raising):
    """A client that writes a unique value before each read, to avoid stale reads in `seq-kv`."""

    changes = 0

    async def read(self) -> int | None:
        self.changes += 1
        await self.kv.write("nobody reads this", f"change {self.changes} of {self.node.id}")
        return await super().read()


class Repeating(Raising):
    """A client that writes the same value before each read, which does not avoid stale reads."""

    async def read(self) -> int | None:
        await self.kv.write("nobody reads this", "hello")
        return await super().read()
