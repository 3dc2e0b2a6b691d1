"""A counter server, an at-most-once client and an at-least-once client."""

from dataclasses import dataclass

from labs.node import CallTimeout, Message, Node, Request, handler


@dataclass(frozen=True)
class AddOk(Message):
    """The reply to `Add`, with the new total."""

    total: int


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A request to add a number to the counter."""

    number: int


@dataclass(frozen=True)
class Looked(Message):
    """The reply to `Look`, with the current total."""

    total: int


@dataclass(frozen=True)
class Look(Request[Looked]):
    """A request to read the counter."""


class Counter(Node):
    """A server that executes every request that it receives."""

    def __init__(self) -> None:
        self.total = 0

    @handler
    async def add(self, request: Add) -> AddOk:
        self.total += request.number
        return AddOk(self.total)

    @handler
    async def look(self, request: Look) -> Looked:
        return Looked(self.total)


class Once:
    """An at-most-once client: it sends each request once and raises `CallTimeout` on a timeout."""

    def __init__(self, node: Node, server: str, timeout: float = 0.1) -> None:
        self.node, self.server, self.timeout = node, server, timeout

    async def add(self, number: int) -> int:
        reply = await self.node.call(self.server, Add(number), self.timeout)
        return reply.total


class Again(Once):
    """An at-least-once client: it retries until it receives a reply."""

    async def add(self, number: int) -> int:
        while True:
            try:
                return await super().add(number)
            except CallTimeout:
                continue
