"""The server of the versioned store. It keeps all data in memory and never crashes."""

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk


class KVServer(Node):
    """A server that stores a value and a version (the number of successful puts) per key."""

    def __init__(self) -> None:
        raise NotImplementedError("KVServer.__init__ is not implemented")

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        raise NotImplementedError("KVServer.get is not implemented")

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set the key's value if its version is `request.version`. Version 0 creates the key.

        A rejected put changes nothing.

        Raises:
            KeyDoesNotExist: The key is missing and the version is not 0.
            PreconditionFailed: The key has a different version.
        """
        # The version check and the write must be atomic.
        raise NotImplementedError("KVServer.put is not implemented")
