"""Two replicas that apply price updates in arrival order, and can therefore diverge."""

from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class SetOk(Message):
    """The acknowledgment that this branch has set the prices."""


@dataclass(frozen=True)
class Set(Request[SetOk]):
    """A request to set several prices in one transaction."""

    prices: dict[str, int]


@dataclass(frozen=True)
class Replicate(Message):
    """Prices that were set at another branch."""

    prices: dict[str, int]


class Branch(Node):
    """A replica that acknowledges an update without waiting for the other replicas."""

    def __init__(self) -> None:
        self.prices: dict[str, int] = {}

    @handler
    async def set(self, request: Set) -> SetOk:
        self.prices.update(request.prices)
        for peer in self.peers:
            if peer != self.id:
                self.send(peer, Replicate(request.prices))
        return SetOk()

    @handler
    async def replicate(self, message: Replicate) -> None:
        self.prices.update(message.prices)

    async def look(self) -> dict[str, int]:
        """Return the prices, for a test to inspect."""
        return self.prices


class Manager:
    """A client that sets prices at one branch."""

    def __init__(self, node: Node, branch: str) -> None:
        self.node, self.branch = node, branch

    async def set(self, prices: dict[str, int]) -> None:
        await self.node.call(self.branch, Set(prices))
