"""An append-only journal, and a writer that retries until it gets a reply."""

from __future__ import annotations

from dataclasses import dataclass

from labs.node import CallTimeout, Message, Node, Request, handler


@dataclass(frozen=True)
class Appended(Message):
    """The reply to `Append`. `place` is the index of the new line, counted from 0."""

    place: int


@dataclass(frozen=True)
class Append(Request[Appended]):
    """A request to append a line. A retry has the same `writer` and `number` as the original."""

    line: str
    writer: str
    number: int


@dataclass(frozen=True)
class Lines(Message):
    """All lines of the journal, and the number of entries in its deduplication table."""

    lines: list[str]
    remembered: int


@dataclass(frozen=True)
class Look(Request[Lines]):
    """A request with which the book's experiments inspect the journal."""


@dataclass(frozen=True)
class Read(Request[Lines]):
    """A writer's request for all lines."""


class Journal(Node):
    """A server without deduplication, which executes every request that it receives."""

    def __init__(self) -> None:
        self.lines: list[str] = []

    def write(self, line: str) -> Appended:
        self.lines.append(line)
        return Appended(len(self.lines) - 1)

    @handler
    async def append(self, request: Append) -> Appended:
        return self.write(request.line)

    @handler
    async def read(self, request: Read) -> Lines:
        return await self.look(Look())

    @handler
    async def look(self, request: Look) -> Lines:
        return Lines(self.lines, len(getattr(self, "table", ())))


class Writer:
    """A client that numbers its requests and retries each one until it gets a reply."""

    def __init__(self, node: Node, server: str) -> None:
        self.node, self.server = node, server
        self.name = f"{node.random.getrandbits(64):x}"
        self.number = 0

    async def append(self, line: str) -> int:
        self.number += 1
        request = Append(line, self.name, self.number)
        while True:
            try:
                return (await self.node.call(self.server, request, timeout=0.1)).place
            except CallTimeout:
                continue

    async def read(self) -> list[str]:
        return (await self.node.call(self.server, Read())).lines
