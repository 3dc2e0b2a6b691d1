"""Docks that hold a lease while they update a count, and a shelf that checks fencing tokens."""

import asyncio
from contextlib import suppress
from dataclasses import dataclass
from typing import Any

from labs.node import Node, PreconditionFailed, Request, handler
from lost_update.shelf import Card, ReadOk, Shelf, WriteOk


class LeasingDock(Card):
    """A dock that holds the lease while it reads the card, counts and writes."""

    def __init__(
        self, node: Node, shelf: str, store: str, clerk: Any, lease: Any, seconds: float
    ) -> None:
        super().__init__(node, shelf)
        self.lease = lease(clerk(node, store), "card", seconds)

    async def add(self, pallets: int) -> None:
        await self.lease.acquire()
        number = await self.read()
        await asyncio.sleep(0.05)  # a worker counts the pallets
        await self.write(number + pallets)
        await self.lease.release()


@dataclass(frozen=True)
class FencedRead(Request[ReadOk]):
    """A request to read the card, with a fencing token."""

    token: int


@dataclass(frozen=True)
class FencedWrite(Request[WriteOk]):
    """A request to write a number on the card, with a fencing token."""

    number: int
    token: int


class FencedShelf(Shelf):
    """A shelf that rejects any token lower than the highest it has seen."""

    def __init__(self) -> None:
        super().__init__()
        self.highest = 0

    def check_token(self, token: int) -> None:
        if token < self.highest:
            raise PreconditionFailed(f"token {token} is below {self.highest}")
        self.highest = token

    @handler
    async def fenced_read(self, request: FencedRead) -> ReadOk:
        self.check_token(request.token)
        return ReadOk(self.number)

    @handler
    async def fenced_write(self, request: FencedWrite) -> WriteOk:
        self.check_token(request.token)
        self.number = request.number
        return WriteOk()


class WriteFencedDock(LeasingDock):
    """A dock that sends its token only with writes, and starts over after a rejection."""

    async def add(self, pallets: int) -> None:
        while not await self.try_add(pallets):
            pass

    async def try_add(self, pallets: int) -> bool:
        """Add the pallets under one lease, and return whether that succeeded."""
        token, written = await self.lease.acquire(), False
        with suppress(PreconditionFailed):
            number = await self.read_card(token)
            await asyncio.sleep(0.05)  # a worker counts the pallets
            await self.node.call(self.shelf, FencedWrite(number + pallets, token))
            written = True
        await self.lease.release()
        return written

    async def read_card(self, token: int) -> int:
        """Read the card without sending the token."""
        return await self.read()


class FencedDock(WriteFencedDock):
    """A dock that sends its token with every request."""

    async def read_card(self, token: int) -> int:
        """Read the card, sending the token with the request."""
        return (await self.node.call(self.shelf, FencedRead(token))).number
