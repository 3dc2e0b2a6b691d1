"""The server, which applies each operation once even if its request is duplicated."""

# Your imports here.
from labs.node import Node, handler
from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk

# What must the server remember about each client, and for how long?
# Your code here.


class Server(Node):
    """A key/value server with a deduplication table. A missing key reads as the empty string.

    From step 5 on, its memory is limited by rule 6 of the handout.
    """

    def __init__(self) -> None:
        raise NotImplementedError("Server.__init__ is not implemented")

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's current value. Reads are safe to repeat, so duplicates run again."""
        raise NotImplementedError("Server.get is not implemented")

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set the key's value, unless the request is a duplicate.

        Raises:
            OldRequest: The client has already sent a later request.
        """
        raise NotImplementedError("Server.put is not implemented")

    @handler
    async def append(self, request: Append) -> AppendOk:
        """Append to the key's value and return the previous value.

        A duplicate is not applied again, and receives the same result as the original.

        Raises:
            OldRequest: The client has already sent a later request.
        """
        raise NotImplementedError("Server.append is not implemented")

    # Your code here.
