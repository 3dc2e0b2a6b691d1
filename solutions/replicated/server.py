"""The versioned key/value store of lab `kv`, replicated on every server of a group."""

# BEGIN SOLUTION
import json

# END SOLUTION
from typing import Any

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk
from replicated.rsm import Rsm


class Store:
    """A `StateMachine` that holds values and their versions. It is unaware of replication."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._entries: dict[str, tuple[str, int]] = {}  # the value and version of each key
        # END SOLUTION

    def do(self, command: Any) -> Any:
        """Execute a get or a put, with the results of rule 1 and the errors of rule 5."""
        # BEGIN SOLUTION: A command is any JSON value you choose. Step 1a needs only a put.
        match command:
            case ["get", key]:
                if key not in self._entries:
                    raise KeyDoesNotExist(f"key {key!r:.80} does not exist")
                return self._entries[key]
            case ["put", key, value, version]:
                if key not in self._entries and version != 0:
                    raise KeyDoesNotExist(f"key {key!r:.80} does not exist")
                _, current = self._entries.get(key, ("", 0))
                # Versions only grow, so a put that is in the log twice succeeds at most once.
                if version != current:
                    raise PreconditionFailed(f"{key!r:.80} has version {current}")
                self._entries[key] = value, version + 1
                return None
            case _:
                raise ValueError(f"unknown command: {command!r:.80}")
        # END SOLUTION

    def snapshot(self) -> str:
        """Serialize all keys, values and versions to a string."""
        # BEGIN SOLUTION
        return json.dumps(self._entries)
        # END SOLUTION

    def restore(self, snapshot: str) -> None:
        """Replace the whole store with the contents of a snapshot."""
        # BEGIN SOLUTION
        self._entries = {
            key: (value, version) for key, (value, version) in json.loads(snapshot).items()
        }
        # END SOLUTION


class KVServer(Node):
    """One server of the replica group. `Rsm` explains the arguments."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, Store(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the latest committed value and version of a key, or raise `KeyDoesNotExist`."""
        # BEGIN SOLUTION: What could a deposed leader return if it read its own store?
        return GetOk(*await self._rsm.submit(["get", request.key]))
        # END SOLUTION

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key if it has the request's version. From step 1b on, rule 5 has the errors."""
        # BEGIN SOLUTION
        await self._rsm.submit(["put", request.key, request.value, request.version])
        return PutOk()
        # END SOLUTION
