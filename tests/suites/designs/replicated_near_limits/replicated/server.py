"""The versioned key/value store of lab `kv`, replicated on every server of a group."""

import json

from typing import Any

from kv.messages import Get, GetOk, Put, PutOk
from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from replicated.rsm import Rsm


class Store:
    """A `StateMachine` that holds values and their versions. It is unaware of replication."""

    def __init__(self) -> None:
        self._entries: dict[str, tuple[str, int]] = {}  # the value and version of each key

    def do(self, command: Any) -> Any:
        """Execute a get or a put, with the same results and errors as in lab `kv`."""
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

    def snapshot(self) -> str:
        """Serialize all keys, values and versions to a string."""
        return json.dumps(self._entries)

    def restore(self, snapshot: str) -> None:
        """Replace the whole store with the contents of a snapshot."""
        self._entries = {
            key: (value, version) for key, (value, version) in json.loads(snapshot).items()
        }


class KVServer(Node):
    """One server of the replica group; the others are its peers. `Rsm` explains the arguments."""

    def __init__(self, raft: Any, max_log: int = 0) -> None:
        self._rsm = Rsm(self, Store(), raft, max_log)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the latest committed value and version of a key, or raise `KeyDoesNotExist`."""
        return GetOk(*await self._rsm.submit(["get", request.key]))

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set a key if it has the request's version. Raise the same errors as in lab `kv`."""
        await self._rsm.submit(["put", request.key, request.value, request.version])
        return PutOk()
