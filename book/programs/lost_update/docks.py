"""A loading dock that counts pallets in the versioned store, using the given clerk class."""

from typing import Any

from labs.node import Node, PreconditionFailed


class Dock:
    """A counter with optimistic concurrency control: it starts over when its put is rejected."""

    def __init__(self, node: Node, store: str, clerk: Any) -> None:
        self.clerk = clerk(node, store)

    async def add(self, pallets: int) -> None:
        while True:
            number, version = await self.clerk.get("pallets")
            try:
                await self.clerk.put("pallets", str(int(number) + pallets), version)
                return
            except PreconditionFailed:
                continue  # another dock wrote first, so read again

    async def read(self) -> int:
        number, _ = await self.clerk.get("pallets")
        return int(number)
