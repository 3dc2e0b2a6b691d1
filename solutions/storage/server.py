"""The versioned key/value server, running on a storage backend.

Storage methods are ordinary blocking functions: while one waits for the disk, the event loop runs
nothing else. A put therefore delays every other request by the few milliseconds of its fsyncs. That
costs this server little, because every request needs the storage, which handles one call at a time
anyway. It would hurt a node with other urgent work, such as replying to heartbeats.

`await asyncio.to_thread(self.storage.put, ...)` would keep the event loop free. On a real machine,
the put would run in another thread while other handlers continue. Storage calls could then overlap,
and backends need not be thread-safe, so every call would need to hold one `asyncio.Lock`.

In virtual time, a node has a single thread, and the function runs to completion in a later
iteration of the event loop. The tests can interleave handlers at that `await`, but never run two of
them inside the storage at once. A passing test therefore does not rule out a missing lock.
"""

from __future__ import annotations

from collections.abc import Callable

from labs.node import Disk, Node, handler
from kv.messages import Get, GetOk, Put, PutOk
from storage.storage import Storage


class StorageServer(Node):
    """A server that handles `Get` and `Put` with a backend and passes its errors on unchanged.

    `storage` is the backend's class. On the command line it is `--storage FILE.py:Class`, and in a
    cluster it is the option `{"$class": "storage/file.py:FileStorage"}`. The constructor opens it
    on this node's disk, so corrupted data prevents the server from starting.
    """

    def __init__(self, storage: Callable[[Disk], Storage]) -> None:
        self.storage = storage(self.disk)

    @handler
    async def get(self, request: Get) -> GetOk:
        """Return the key's value and version, or raise `KeyDoesNotExist`."""
        value, version = self.storage.get(request.key)
        return GetOk(value, version)

    @handler
    async def put(self, request: Put) -> PutOk:
        """Store a value, and reply only when it is durable."""
        self.storage.put(request.key, request.value, request.version)
        return PutOk()
