"""The shard controller: it moves shards when a group joins or leaves, and recovers from crashes."""

# Your imports here.
from collections.abc import Sequence

from labs.node import CallTimeout, KeyDoesNotExist, PreconditionFailed, Request
from kv.messages import Maybe
from shards.config import KEY, NOTHING, SHARDS, Config
from shards.messages import Delete, Freeze, Install
from shards.parts import Ask, ReplyT, Store
from shards.spread import spread


class Mover:
    """A shard controller, used by an administrator. Several may run concurrently."""

    def __init__(self, store: Store, ask: Ask) -> None:
        raise NotImplementedError("Mover.__init__ is not implemented")

    async def join(self, group: str, servers: Sequence[str]) -> None:
        """Add a group unless it is already a member, and return once all shards have moved.

        The first group to join gets all shards, and they are empty.
        """
        raise NotImplementedError("Mover.join is not implemented")

    async def leave(self, group: str) -> None:
        """Move all shards away from a group and remove it. The last group never leaves."""
        raise NotImplementedError("Mover.leave is not implemented")

    async def finish(self) -> None:
        """Complete the reconfiguration that another controller has started, if there is one."""
        raise NotImplementedError("Mover.finish is not implemented")

    # Your code here.
