"""The clerk of the quorum store. There is no leader, so each clerk runs the protocol itself."""

# Your imports here.
from labs.node import CallTimeout, Node, Request
from quorum.messages import Query, QueryOk, Store, Timestamp

TIMEOUT = 0.25  # seconds to wait for a replica's reply before sending the request again

# Your code here.


class Clerk:
    """A client of the replicas with the IDs `replicas`, with read quorum `r` and write quorum `w`."""

    def __init__(self, node: Node, replicas: list[str], r: int, w: int) -> None:
        raise NotImplementedError("Clerk.__init__ is not implemented")

    async def get(self, key: str) -> str:
        """Return the key's value, or "" if it has never been written."""
        raise NotImplementedError("Clerk.get is not implemented")

    async def put(self, key: str, value: str) -> None:
        """Set the key's value."""
        raise NotImplementedError("Clerk.put is not implemented")

    # Your code here.
