"""A server that looks up prices, and a client that retries until it gets a reply."""

from dataclasses import dataclass

from labs.node import CallTimeout, KeyDoesNotExist, Message, Node, Request, handler


@dataclass(frozen=True)
class LookupOk(Message):
    """A reply."""

    price: int


@dataclass(frozen=True)
class Lookup(Request[LookupOk]):
    """A request, whose reply is a `LookupOk`."""

    item: str


class PriceServer(Node):
    """A server with a price list."""

    def __init__(self) -> None:
        self.prices = {"tea": 3}

    @handler  # runs for each Lookup that arrives
    async def lookup(self, request: Lookup) -> LookupOk:
        if request.item not in self.prices:
            raise KeyDoesNotExist(request.item)  # sent as an error reply
        return LookupOk(self.prices[request.item])  # sent as the reply


class PriceClerk:
    """A client that retries until it gets a reply."""

    def __init__(self, node: Node, server: str) -> None:
        self.node = node  # the node that this client runs on
        self.server = server  # the server's ID, such as "n1"

    async def price(self, item: str) -> int:
        request = Lookup(item)
        while True:
            try:
                reply = await self.node.call(self.server, request, timeout=0.1)
                return reply.price
            except CallTimeout:
                continue  # send the request again
