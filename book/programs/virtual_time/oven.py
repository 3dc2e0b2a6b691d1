"""An oven whose slow handler demonstrates virtual time, and its client."""

import asyncio
import time
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class Baked(Message):
    """The number of loaves baked so far."""

    loaves: int


@dataclass(frozen=True)
class Bake(Request[Baked]):
    """A request to bake a loaf for the given time."""

    minutes: float


class Oven(Node):
    """A server that bakes any number of loaves concurrently."""

    def __init__(self) -> None:
        self.loaves = 0

    @handler
    async def bake(self, request: Bake) -> Baked:
        await asyncio.sleep(60 * request.minutes)
        self.loaves += 1
        return Baked(self.loaves)


class HeldUpOven(Oven):
    """An oven that blocks its event loop with `time.sleep`."""

    @handler
    async def bake(self, request: Bake) -> Baked:
        time.sleep(60 * request.minutes)  # noqa: ASYNC251 - the bug being demonstrated
        self.loaves += 1
        return Baked(self.loaves)


class Cook:
    """A client of the oven, with a two-hour timeout."""

    def __init__(self, node: Node, oven: str) -> None:
        self.node, self.oven = node, oven

    async def bake(self, minutes: float) -> int:
        baked = await self.node.call(self.oven, Bake(minutes), timeout=7200)
        return baked.loaves
