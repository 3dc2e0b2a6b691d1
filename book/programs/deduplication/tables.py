"""Journals with a deduplication table, and typical bugs in deduplication."""

from __future__ import annotations

import asyncio
from dataclasses import dataclass

from deduplication.journal import Append, Appended, Journal, Writer
from labs.node import Message, handler


class Remembering(Journal):
    """A journal that records each request and its reply atomically, and never evicts an entry."""

    def __init__(self) -> None:
        super().__init__()
        self.table: dict[tuple[str, int], Appended] = {}

    @handler
    async def append(self, request: Append) -> Appended:
        request_id = (request.writer, request.number)
        if request_id not in self.table:
            self.table[request_id] = self.write(request.line)
            self.forget(request_id)
        return self.table[request_id]

    def forget(self, new: tuple[str, int]) -> None:
        """Evict entries after `new` has been added. Subclasses override this method."""


class ByAge(Remembering):
    """A journal that evicts an entry after 10 seconds, assuming that no duplicate is that late."""

    def forget(self, new: tuple[str, int]) -> None:
        asyncio.get_running_loop().call_later(10, self.table.pop, new)


class ByNumber(Remembering):
    """A journal that keeps only the last eight requests, across all writers."""

    def forget(self, new: tuple[str, int]) -> None:
        while len(self.table) > 8:
            del self.table[next(iter(self.table))]


@dataclass(frozen=True)
class Ack(Message):
    """An acknowledgment that the writer has received the reply to a request."""

    writer: str
    number: int


class ByThanks(Remembering):
    """A journal that evicts an entry when the writer acknowledges the reply."""

    @handler
    async def ack(self, message: Ack) -> None:
        self.table.pop((message.writer, message.number), None)


class Thankful(Writer):
    """A writer that acknowledges every reply."""

    async def append(self, line: str) -> int:
        place = await super().append(line)
        self.node.send(self.server, Ack(self.name, self.number))
        return place


class Slow(Remembering):
    """A journal that awaits between checking its table and updating it."""

    @handler
    async def append(self, request: Append) -> Appended:
        request_id = (request.writer, request.number)
        if request_id not in self.table:
            await asyncio.sleep(0.01)  # stands in for an RPC that checks permissions
            self.table[request_id] = self.write(request.line)
        return self.table[request_id]
