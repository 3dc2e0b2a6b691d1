"""A replica of the quorum store. It answers clerks, and never contacts another replica."""

from labs.node import Node, handler
from gossip.journal import Journal
from quorum.messages import ZERO, Query, QueryOk, Store, StoreOk, Timestamp


class Replica(Node):
    """A server that keeps, for each key, the value with the highest timestamp it has received."""

    def __init__(self) -> None:
        raise NotImplementedError("Replica.__init__ is not implemented")

    @handler
    async def query(self, request: Query) -> QueryOk:
        """Return the key's timestamp and value, or `ZERO` and "" if it has no entry."""
        raise NotImplementedError("Replica.query is not implemented")

    @handler
    async def store(self, request: Store) -> StoreOk:
        """Replace the key's entry if the request's timestamp is higher. Reply in either case."""
        raise NotImplementedError("Replica.store is not implemented")

    # Your code here.
