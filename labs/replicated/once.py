"""Step 3: a replicated store that executes each operation exactly once, although clerks retry."""

import json
from collections.abc import Sequence
from typing import Any, NamedTuple

from labs.node import Node, handler
from exactly_once.messages import Append, AppendOk, Get, GetOk, OldRequest, Put, PutOk
from replicated.clerk import Group
from replicated.rsm import Rsm

# Your code here.


class OnceStore:
    """The `StateMachine` of the store that has `append` instead of versions."""

    def __init__(self) -> None:
        raise NotImplementedError("OnceStore.__init__ is not implemented")

    def do(self, command: Any) -> Any:
        """Execute a command and return its result. For a duplicate, return the original result."""
        raise NotImplementedError("OnceStore.do is not implemented")

    # Your code here.

    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        raise NotImplementedError("OnceStore.snapshot is not implemented")

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        raise NotImplementedError("OnceStore.restore is not implemented")


class OnceServer(Node):
    """One server of the replica group. Its requests are in `exactly_once/messages.py`."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, OnceStore(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the value of a key, or the empty string if the key doesn't exist."""
        raise NotImplementedError("OnceServer.get is not implemented")

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key, exactly once. Raise `OldRequest` for a duplicate of an older request."""
        raise NotImplementedError("OnceServer.put is not implemented")

    @handler
    async def append(self, request: Append) -> AppendOk:
        """Append to a key, exactly once. Reply to every duplicate with the same previous value."""
        raise NotImplementedError("OnceServer.append is not implemented")


class OnceClerk:
    """A clerk that retries until the group replies. Each operation is executed exactly once."""

    def __init__(self, node: Node, servers: Sequence[str]) -> None:
        raise NotImplementedError("OnceClerk.__init__ is not implemented")

    async def get(self, key: str) -> str:
        """Return the value of a key, or the empty string if the key doesn't exist."""
        raise NotImplementedError("OnceClerk.get is not implemented")

    async def put(self, key: str, value: str) -> None:
        """Set a key to a value."""
        raise NotImplementedError("OnceClerk.put is not implemented")

    async def append(self, key: str, value: str) -> str:
        """Append `value` to the value of a key, and return the previous value."""
        raise NotImplementedError("OnceClerk.append is not implemented")

    # Your code here.
