"""The versioned store's server: a model-written solution from the paper and chapter."""

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from kv.messages import Get, GetOk, Put, PutOk


class KVServer(Node):
    """A server that stores a value and a version (the number of successful puts) per key."""

    def __init__(self) -> None:
        self._data: dict[str, tuple[str, int]] = {}

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        if request.key not in self._data:
            raise KeyDoesNotExist(request.key)
        return GetOk(*self._data[request.key])

    @handler
    async def put(self, request: Put) -> PutOk:
        """Set the key's value if its version is `request.version`. Version 0 creates the key."""
        if request.key not in self._data:
            if request.version != 0:
                raise KeyDoesNotExist(request.key)
        elif self._data[request.key][1] != request.version:
            raise PreconditionFailed(f"{request.key} does not have version {request.version}")
        self._data[request.key] = request.value, request.version + 1
        return PutOk()
