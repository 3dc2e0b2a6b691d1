"""A plain server, because the clerk uses all the time that the handout allows."""

from kv.messages import Get, GetOk, Put, PutOk
from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler


class KVServer(Node):
    def __init__(self):
        self.entries = {}

    @handler
    async def get(self, request: Get) -> GetOk:
        if request.key not in self.entries:
            raise KeyDoesNotExist()
        return GetOk(*self.entries[request.key])

    @handler
    async def put(self, request: Put) -> PutOk:
        _, version = self.entries.get(request.key, ("", 0))
        if request.version != version:
            raise PreconditionFailed() if version else KeyDoesNotExist()
        self.entries[request.key] = request.value, version + 1
        return PutOk()
