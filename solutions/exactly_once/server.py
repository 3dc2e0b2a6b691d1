"""The server, which applies each operation once even if its request is duplicated."""

# BEGIN SOLUTION
from typing import NamedTuple

# END SOLUTION
from labs.node import Node, handler
from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk

# BEGIN SOLUTION: What must the server remember about each client, and for how long?


class _Session(NamedTuple):
    """A deduplication table entry: a client's latest sequence number and its append's result."""

    number: int
    old: str = ""


# END SOLUTION


class Server(Node):
    """A key/value server with a deduplication table. A missing key reads as the empty string.

    From step 5 on, its memory is limited by rule 6 of the handout.
    """

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._values: dict[str, str] = {}
        self._sessions: dict[str, _Session] = {}  # by client
        # END SOLUTION

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's current value. Reads are safe to repeat, so duplicates run again."""
        # BEGIN SOLUTION
        last = self._sessions.get(request.client)
        # Only a later request proves that the client no longer needs the saved result.
        if last is not None and request.number > last.number:
            self._sessions[request.client] = _Session(request.number)
        return GetOk(self._values.get(request.key, ""))
        # END SOLUTION

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set the key's value, unless the request is a duplicate.

        Raises:
            OldRequest: The client has already sent a later request.
        """
        # BEGIN SOLUTION
        if self._saved_result(request) is None:
            self._values[request.key] = request.value
            self._sessions[request.client] = _Session(request.number)
        return PutOk()
        # END SOLUTION

    @handler
    async def append(self, request: Append) -> AppendOk:
        """Append to the key's value and return the previous value.

        A duplicate is not applied again, and receives the same result as the original.

        Raises:
            OldRequest: The client has already sent a later request.
        """
        # BEGIN SOLUTION
        old = self._saved_result(request)
        if old is None:
            old = self._values.get(request.key, "")
            self._values[request.key] = old + request.value
            self._sessions[request.client] = _Session(request.number, old)
        return AppendOk(old)
        # END SOLUTION

    # BEGIN SOLUTION
    def _saved_result(self, request: Put | Append) -> str | None:
        """Return the saved result for a duplicate of the latest request, or None for a new one."""
        last = self._sessions.get(request.client)
        # A client's numbers only increase, so a higher one cannot have been applied yet.
        if last is None or request.number > last.number:
            return None
        # The client has moved on. Applying this late copy could repeat or undo a write.
        if request.number < last.number:
            raise OldRequest(f"request {request.number} of {request.client} is not its latest")
        return last.old

    # END SOLUTION
