"""The versioned key/value store of lab `kv`, replicated on every server of a group."""

# Your imports here.
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk
from replicated.rsm import Rsm


class Store:
    """A `StateMachine` that holds values and their versions. It is unaware of replication."""

    def __init__(self) -> None:
        raise NotImplementedError("Store.__init__ is not implemented")

    def do(self, command: Any) -> Any:
        """Execute a get or a put, with the results of rule 1 and the errors of rule 5."""
        # A command is any JSON value you choose. Step 1a needs only a put.
        raise NotImplementedError("Store.do is not implemented")

    def snapshot(self) -> str:
        """Serialize all keys, values and versions to a string."""
        raise NotImplementedError("Store.snapshot is not implemented")

    def restore(self, snapshot: str) -> None:
        """Replace the whole store with the contents of a snapshot."""
        raise NotImplementedError("Store.restore is not implemented")


class KVServer(Node):
    """One server of the replica group. `Rsm` explains the arguments."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, Store(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the latest committed value and version of a key, or raise `KeyDoesNotExist`."""
        # What could a deposed leader return if it read its own store?
        raise NotImplementedError("KVServer.get is not implemented")

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key if it has the request's version. From step 1b on, rule 5 has the errors."""
        raise NotImplementedError("KVServer.put is not implemented")
