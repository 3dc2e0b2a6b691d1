"""The server of the versioned store. It keeps all data in memory and never crashes."""

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk


class KVServer(Node):
    """A server that stores a value and a version (the number of successful puts) per key."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        self._entries: dict[str, GetOk] = {}
        # END SOLUTION

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        # BEGIN SOLUTION
        if request.key not in self._entries:
            raise KeyDoesNotExist(f"key {request.key!r:.80} does not exist")
        return self._entries[request.key]
        # END SOLUTION

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set the key's value if its version is `request.version`. Version 0 creates the key.

        A rejected put changes nothing.

        Raises:
            KeyDoesNotExist: The key is missing and the version is not 0.
            PreconditionFailed: The key has a different version.
        """
        # BEGIN SOLUTION: The version check and the write must be atomic.
        entry = self._entries.get(request.key)
        if entry is None and request.version != 0:
            raise KeyDoesNotExist(f"key {request.key!r:.80} does not exist")
        version = entry.version if entry else 0
        # Every applied put increments the version, so this check also rejects its duplicates.
        if request.version != version:
            raise PreconditionFailed(f"{request.key!r:.80} has version {version}")
        self._entries[request.key] = GetOk(request.value, version + 1)
        return PutOk()
        # END SOLUTION
