"""A replica of the quorum store. It answers clerks, and never contacts another replica."""

from labs.node import Node, handler
from gossip.journal import Journal
from quorum.messages import ZERO, Query, QueryOk, Store, StoreOk, Timestamp


class Replica(Node):
    """A server that keeps, for each key, the value with the highest timestamp it has received."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._journal = Journal(self.disk)
        self._entries: dict[str, QueryOk] = {}
        for key, timestamp, value in self._journal.entries():
            self._entries[key] = QueryOk(Timestamp(*timestamp), value)
        # END SOLUTION

    @handler
    async def query(self, request: Query) -> QueryOk:
        """Return the key's timestamp and value, or `ZERO` and "" if it has no entry."""
        # BEGIN SOLUTION
        return self._entry(request.key)
        # END SOLUTION

    @handler
    async def store(self, request: Store) -> StoreOk:
        """Replace the key's entry if the request's timestamp is higher. Reply in either case."""
        # BEGIN SOLUTION
        if request.timestamp > self._entry(request.key).timestamp:
            self._journal.add([request.key, request.timestamp, request.value])
            self._entries[request.key] = QueryOk(request.timestamp, request.value)
        return StoreOk()
        # END SOLUTION

    # BEGIN SOLUTION
    def _entry(self, key: str) -> QueryOk:
        return self._entries.get(key, QueryOk(ZERO, ""))

    # END SOLUTION
