"""Step 3: a replicated store that executes each operation exactly once, although clerks retry."""

import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from labs.node import Node, handler
from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk
from replicated.clerk import Group
from replicated.rsm import Rsm

# BEGIN SOLUTION


class _LastRequest(NamedTuple):
    """A deduplication table entry: the latest request number and, for an append, its result."""

    number: int
    old: str = ""


# END SOLUTION
class OnceStore:
    """The `StateMachine` of the store that has `append` instead of versions."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._values: dict[str, str] = {}
        self._last_requests: dict[str, _LastRequest] = {}  # the deduplication table, by client
        # END SOLUTION

    def do(self, command: Any) -> Any:
        """Execute a command and return its result. For a duplicate, return the original result."""
        # BEGIN SOLUTION
        match command:
            case ["get", key, _, client, number]:
                return self._get(key, client, number)
            case ["put" | "append" as kind, key, value, client, number]:
                return self._write(kind, key, value, client, number)
            case _:
                raise ValueError(f"unknown command: {command!r:.80}")
        # END SOLUTION

    # BEGIN SOLUTION
    def _get(self, key: str, client: str, number: int) -> str:
        """Return a key's value. A get changes no value, so a duplicate may simply read again."""
        previous = self._last_requests.get(client)
        # Only a later request shows that the client no longer needs its stored result.
        if previous is not None and number > previous.number:
            self._last_requests[client] = _LastRequest(number)
        return self._values.get(key, "")

    def _write(self, kind: str, key: str, value: str, client: str, number: int) -> str:
        """Execute a put or an append unless it is a duplicate. An append returns the old value."""
        last = self._last_requests.get(client)
        # A client's numbers only grow, so this write was executed or its client has given it up.
        if last is not None and number <= last.number:
            # The stored result belongs to the latest request, and would be wrong for an older one.
            if number < last.number:
                raise OldRequest(f"request {number} of {client} is older than its latest one")
            return last.old
        # A put is an append to the empty string.
        old = self._values.get(key, "") if kind == "append" else ""
        self._values[key] = old + value
        self._last_requests[client] = _LastRequest(number, old)
        return old

    # END SOLUTION
    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        # BEGIN SOLUTION
        return json.dumps([self._values, self._last_requests])
        # END SOLUTION

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        # BEGIN SOLUTION
        self._values, table = json.loads(snapshot)
        self._last_requests = {client: _LastRequest(*each) for client, each in table.items()}
        # END SOLUTION


class OnceServer(Node):
    """One server of the replica group. Its requests are in `exactly_once/messages.py`."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, OnceStore(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the value of a key, or the empty string if the key doesn't exist."""
        # BEGIN SOLUTION
        command = ["get", request.key, "", request.client, request.number]
        return GetOk(await self._rsm.submit(command))
        # END SOLUTION

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key, exactly once. Raise `OldRequest` for a duplicate of an older request."""
        # BEGIN SOLUTION
        await self._rsm.submit(["put", request.key, request.value, request.client, request.number])
        return PutOk()
        # END SOLUTION

    @handler
    async def append(self, request: Append) -> AppendOk:
        """Append to a key, exactly once. Reply to every duplicate with the same previous value."""
        # BEGIN SOLUTION
        command = ["append", request.key, request.value, request.client, request.number]
        return AppendOk(await self._rsm.submit(command))
        # END SOLUTION


class OnceClerk:
    """A clerk that retries until the group replies. Each operation is executed exactly once."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        # BEGIN SOLUTION
        # The store recognizes duplicates, so this clerk can ignore the `doubts` of `Group.ask`.
        self._group = Group(node, servers)
        # The random part distinguishes the clerks of one node, even across restarts.
        self._name = f"{node.id}-{node.random.getrandbits(64):016x}"
        self._number = 0
        # END SOLUTION

    async def get(self, key: str) -> str:
        """Return the value of a key, or the empty string if the key doesn't exist."""
        # BEGIN SOLUTION
        request = Get(key, self._name, self._next_number())
        return (await self._group.ask(request, doubts=[])).value
        # END SOLUTION

    async def put(self, key: str, value: str) -> None:
        """Set a key to a value."""
        # BEGIN SOLUTION
        request = Put(key, value, self._name, self._next_number())
        await self._group.ask(request, doubts=[])
        # END SOLUTION

    async def append(self, key: str, value: str) -> str:
        """Append `value` to the value of a key, and return the previous value."""
        # BEGIN SOLUTION
        request = Append(key, value, self._name, self._next_number())
        return (await self._group.ask(request, doubts=[])).old
        # END SOLUTION

    # BEGIN SOLUTION
    def _next_number(self) -> int:
        """Allocate the request number that all attempts at the next operation share."""
        self._number += 1
        return self._number

    # END SOLUTION
