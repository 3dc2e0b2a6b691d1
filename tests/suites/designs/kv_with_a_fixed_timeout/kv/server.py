"""A server that treats a missing key as one with version 0."""

from kv.messages import Get, GetOk, Put, PutOk
from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler


class KVServer(Node):
    def __init__(self):
        self.table = {}

    @handler
    async def get(self, request: Get) -> GetOk:
        value, version = self.table.get(request.key, ("", 0))
        if not version:
            raise KeyDoesNotExist("no such key")
        return GetOk(value, version)

    @handler
    async def put(self, request: Put) -> PutOk:
        _, version = self.table.get(request.key, ("", 0))
        if request.version != version:
            raise PreconditionFailed("wrong version") if version else KeyDoesNotExist("no such key")
        self.table[request.key] = request.value, version + 1
        return PutOk()
