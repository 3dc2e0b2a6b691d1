"""A replica group that serves some of the shards: its state machine and its RPC handlers."""

# BEGIN SOLUTION
import dataclasses
import json

# END SOLUTION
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

# BEGIN SOLUTION
_OK = 0  # takes the place of an error code for a put that succeeded


@dataclasses.dataclass
class _Shard:
    """A group's state for one shard. The field names are keys in stored snapshots."""

    config: int = 0  # the configuration number of the latest install or freeze
    is_here: bool = False  # whether this group serves the shard
    # The value and version of each key. A frozen shard keeps them until it is deleted.
    entries: dict[str, tuple[str, int]] = dataclasses.field(default_factory=dict)
    # The deduplication table: the request number and error code of each client's last put.
    answers: dict[str, tuple[int, int]] = dataclasses.field(default_factory=dict)

    def put(self, key: str, value: str, version: int) -> int:
        """Set a key if it has this version. Return `_OK`, or the error code of the rejection."""
        _, current = self.entries.get(key, ("", 0))
        if version != current:
            return PreconditionFailed.code if key in self.entries else KeyDoesNotExist.code
        self.entries[key] = value, version + 1
        return _OK


# END SOLUTION
class ShardStore:
    """A `StateMachine` that holds a group's shards."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._shards = [_Shard() for _ in range(SHARDS)]
        # END SOLUTION

    def do(self, command: Any) -> Any:
        """Execute a command. A get or put raises `WrongGroup` unless its shard is served here."""
        # BEGIN SOLUTION: You choose the format of the commands. Any JSON value will do.
        match command:
            case ["get", key]:
                return self._get(key)
            case ["put", key, value, version, client, number]:
                return self._put(key, value, version, client, number)
            case ["freeze", shard_id, config]:
                return self._freeze(shard_id, config)
            case ["install", shard_id, config, state]:
                return self._install(shard_id, config, state)
            case ["delete", shard_id, config]:
                return self._delete(shard_id, config)
            case _:
                raise ValueError(f"unknown command: {command!r:.80}")
        # END SOLUTION

    # BEGIN SOLUTION
    def _served_shard(self, key: str) -> _Shard:
        """Return a key's shard if it is served at this point in the log, or raise `WrongGroup`."""
        shard = self._shards[shard_of(key)]
        if not shard.is_here:
            raise WrongGroup(f"this group does not serve the shard of {key!r:.80}")
        return shard

    def _get(self, key: str) -> tuple[str, int]:
        entry = self._served_shard(key).entries.get(key)
        if entry is None:
            raise KeyDoesNotExist(f"key {key!r:.80} does not exist")
        return entry

    def _put(self, key: str, value: str, version: int, client: str, number: int) -> None:
        """Execute a new put. For a duplicate, repeat the outcome of its client's last put."""
        shard = self._served_shard(key)
        last_number, code = shard.answers.get(client, (0, _OK))
        # Never run a put again, even a rejected one: its version may have become the current one.
        if number > last_number:
            code = shard.put(key, value, version)
            shard.answers[client] = number, code
        if code != _OK:
            raise RPCError.from_code(code, f"{key!r:.80} has a different version")

    def _freeze(self, shard_id: int, config: int) -> str:
        """Stop serving a shard, and return its state.

        After the delete, a duplicate returns the wrong state. That is harmless, because the new
        owner has installed the shard by then and ignores a second install.
        """
        shard = self._shards[shard_id]
        # A late freeze must not stop a shard that has come back in a later configuration.
        if config > shard.config:
            shard.config, shard.is_here = config, False
        return json.dumps([shard.entries, shard.answers])

    def _install(self, shard_id: int, config: int, state: str) -> None:
        """Start serving a shard. `state` is empty if the shard has never had an owner."""
        # A duplicate would undo the puts since the original, or revive a shard that has moved on.
        if config > self._shards[shard_id].config:
            entries, answers = json.loads(state) if state else ({}, {})
            self._shards[shard_id] = _Shard(config, is_here=True, entries=entries, answers=answers)

    def _delete(self, shard_id: int, config: int) -> None:
        """Delete a frozen shard. Keep its configuration number, to recognize a late install."""
        shard = self._shards[shard_id]
        # Only the copy that was frozen for this configuration is known to be installed elsewhere.
        if config == shard.config and not shard.is_here:
            self._shards[shard_id] = _Shard(config)

    # END SOLUTION
    def snapshot(self) -> str:
        """Serialize the whole state to a string."""
        # BEGIN SOLUTION
        return json.dumps([dataclasses.asdict(shard) for shard in self._shards])
        # END SOLUTION

    def restore(self, snapshot: str) -> None:
        """Replace the whole state with the contents of a snapshot."""
        # BEGIN SOLUTION
        self._shards = [_Shard(**each) for each in json.loads(snapshot)]
        # END SOLUTION


class ShardServer(Node):
    """One server of a replica group. Its handlers submit each request to the group's log."""

    def __init__(self, log: Callable[[Node, StateMachine], Log]) -> None:
        self._log = log(self, ShardStore())

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the value and version of a key, or raise `KeyDoesNotExist` or `WrongGroup`."""
        # BEGIN SOLUTION
        return GetOk(*await self._log.submit(["get", request.key]))
        # END SOLUTION

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key, exactly once. Raises `KeyDoesNotExist`, `PreconditionFailed`, `WrongGroup`."""
        # BEGIN SOLUTION: From step 5 on, a duplicate may arrive, even after the shard has moved.
        change = [request.key, request.value, request.version]
        await self._log.submit(["put", *change, request.client, request.number])
        return PutOk()
        # END SOLUTION

    @handler
    async def freeze(self, request: Freeze) -> FreezeOk:
        """Stop serving a shard, and return all the state that must move with it."""
        # BEGIN SOLUTION
        return FreezeOk(await self._log.submit(["freeze", request.shard, request.config]))
        # END SOLUTION

    @handler
    async def install(self, request: Install) -> InstallOk:
        """Load a shard's state and start serving it."""
        # BEGIN SOLUTION: From step 6 on, this may be a duplicate, and clients may have written.
        command = ["install", request.shard, request.config, request.state]
        await self._log.submit(command)
        return InstallOk()
        # END SOLUTION

    @handler
    async def delete(self, request: Delete) -> DeleteOk:
        """Delete the contents of a shard that has moved to another group."""
        # BEGIN SOLUTION: From step 6 on, this may arrive late, after the shard has come back.
        await self._log.submit(["delete", request.shard, request.config])
        return DeleteOk()
        # END SOLUTION
