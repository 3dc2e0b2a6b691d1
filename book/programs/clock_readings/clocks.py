"""A node that reports the readings of its two clocks."""

import asyncio
from dataclasses import dataclass
from datetime import date

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class Shown(Message):
    """A node's monotonic time in seconds, and the date on its wall clock."""

    seconds: float
    day: str


@dataclass(frozen=True)
class Look(Request[Shown]):
    """A request to read a node's clocks."""


class Clocks(Node):
    """A server that replies with its current clock readings."""

    @handler
    async def look(self, request: Look) -> Shown:
        return Shown(asyncio.get_running_loop().time(), str(date.today()))
