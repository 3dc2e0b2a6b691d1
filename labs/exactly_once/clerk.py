"""The clerk: the client library, which retries each request until the server replies."""

# Your imports here.
from labs.node import CallTimeout, Node, Request
from exactly_once.messages import Append, Get, Put

FIRST_TIMEOUT = 0.1  # seconds to wait for the reply to the first attempt
LONGEST_TIMEOUT = 3.2  # seconds; from step 4 on, the longest wait for the reply to a retry

# Your code here.


class Clerk:
    """A client of the server with the ID `server`. It sends RPCs with `node.call`.

    A clerk runs one operation at a time. It retries for as long as necessary, and each operation
    is applied exactly once.
    """

    def __init__(self, node: Node, server: str) -> None:
        # Other clerks may share this node, and more may run on other nodes.
        raise NotImplementedError("Clerk.__init__ is not implemented")

    async def get(self, key: str) -> str:
        """Return the key's value, or the empty string if the key is missing."""
        raise NotImplementedError("Clerk.get is not implemented")

    async def put(self, key: str, value: str) -> None:
        """Set the key's value."""
        raise NotImplementedError("Clerk.put is not implemented")

    async def append(self, key: str, value: str) -> str:
        """Append `value` to the key's value and return the previous value."""
        raise NotImplementedError("Clerk.append is not implemented")

    # Your code here.
