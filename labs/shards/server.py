"""A replica group that serves some of the shards: its state machine and its RPC handlers."""

# Your imports here.
from collections.abc import Callable
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, RPCError, handler
from replicated.state import StateMachine
from shards.config import SHARDS, shard_of
from shards.messages import (
    Delete,
    DeleteOk,
    Freeze,
    FreezeOk,
    Get,
    GetOk,
    Install,
    InstallOk,
    Put,
    PutOk,
    WrongGroup,
)
from shards.parts import Log

# Your code here.


class ShardStore:
    """A `StateMachine` that holds a group's shards."""

    def __init__(self) -> None:
        raise NotImplementedError("ShardStore.__init__ is not implemented")

    def do(self, command: Any) -> Any:
        """Execute a command. A get or put raises `WrongGroup` unless its shard is served here."""
        # You choose the format of the commands. Any JSON value will do.
        raise NotImplementedError("ShardStore.do is not implemented")

    # Your code here.

    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        raise NotImplementedError("ShardStore.snapshot is not implemented")

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        raise NotImplementedError("ShardStore.restore is not implemented")


class ShardServer(Node):
    """One server of a replica group. Its handlers submit each request to the group's log."""

    def __init__(self, log: Callable[[Node, StateMachine], Log]) -> None:
        self._log = log(self, ShardStore())

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the value and version of a key, or raise `KeyDoesNotExist` or `WrongGroup`."""
        raise NotImplementedError("ShardServer.get is not implemented")

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key, exactly once. Raises `KeyDoesNotExist`, `PreconditionFailed`, `WrongGroup`."""
        # From step 5 on, a duplicate may arrive, even after the shard has moved.
        raise NotImplementedError("ShardServer.put is not implemented")

    @handler
    async def freeze(self, request: Freeze) -> FreezeOk:
        """Stop serving a shard, and return all the state that must move with it."""
        raise NotImplementedError("ShardServer.freeze is not implemented")

    @handler
    async def install(self, request: Install) -> InstallOk:
        """Load a shard's state and start serving it."""
        # From step 6 on, this may be a duplicate, and clients may have written.
        raise NotImplementedError("ShardServer.install is not implemented")

    @handler
    async def delete(self, request: Delete) -> DeleteOk:
        """Delete the contents of a shard that has moved to another group."""
        # From step 6 on, this may arrive late, after the shard has come back.
        raise NotImplementedError("ShardServer.delete is not implemented")
