"""An exactly-once counter: the client attaches request IDs, and the server deduplicates by them."""

from dataclasses import dataclass

from labs.node import CallTimeout, Node, handler
from retries.counter import Add, AddOk, Counter


@dataclass(frozen=True)
class AddOnce(Add):
    """An `Add` with a request ID: the client's ID and a sequence number."""

    client: str
    request: int


class DedupCounter(Counter):
    """A server that executes each request once and answers duplicates with the saved reply."""

    def __init__(self) -> None:
        super().__init__()
        self.replies: dict[tuple[str, int], AddOk] = {}  # the deduplication table

    @handler
    async def add_once(self, request: AddOnce) -> AddOk:
        request_id = (request.client, request.request)
        if request_id not in self.replies:
            self.total += request.number
            self.replies[request_id] = AddOk(self.total)
        return self.replies[request_id]


class DedupClient:
    """A client that gives each request an ID and retries with the same ID."""

    def __init__(self, node: Node, server: str, name: str = "") -> None:
        self.node, self.server = node, server
        self.name = name or f"{node.random.getrandbits(64):x}"
        self.requests = 0

    async def add(self, number: int) -> int:
        self.requests += 1
        request = AddOnce(number, self.name, self.requests)
        while True:
            try:
                return (await self.node.call(self.server, request, timeout=0.1)).total
            except CallTimeout:
                continue
