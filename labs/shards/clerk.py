"""The client library of the sharded store: it routes each request to the key's replica group."""

# Your imports here.
from labs.node import CallTimeout, KeyDoesNotExist, Node, Request
from shards.config import KEY, Config, shard_of
from shards.messages import Get, Put, WrongGroup
from shards.parts import Ask, ReplyT, Store

# Your code here.


class Clerk:
    """The clerk of lab `kv`, for a sharded store. It never raises `Maybe`."""

    def __init__(self, node: Node, store: Store, ask: Ask) -> None:
        raise NotImplementedError("Clerk.__init__ is not implemented")

    async def get(self, key: str) -> tuple[str, int]:
        """Return the value and version of a key, or raise `KeyDoesNotExist`."""
        raise NotImplementedError("Clerk.get is not implemented")

    async def put(self, key: str, value: str, version: int) -> None:
        """Set a key if its version is `version` (0 creates the key), exactly once.

        Raises:
            KeyDoesNotExist, PreconditionFailed: The put was rejected and changed nothing.
        """
        # From step 8 on, a retry may reach another group than the first attempt.
        raise NotImplementedError("Clerk.put is not implemented")

    # Your code here.
