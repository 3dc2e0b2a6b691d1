"""All values in one dict, and one list of clients for all shards, which travels whole with each."""

import json

from labs.node import KeyDoesNotExist, Node, PreconditionFailed, handler
from shards.config import shard_of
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

ERRORS = {"missing": KeyDoesNotExist, "other": PreconditionFailed}


class ShardStore:
    def __init__(self):
        self.values = {}  # key: [value, version]
        self.clients = {}  # client: [number, error]
        self.steps = {}  # shard, as a text: [config, "here" or "away"]

    def do(self, command):
        return getattr(self, command["do"])(**command["with"])

    def is_here(self, key):
        return self.steps.get(str(shard_of(key)), [0, "away"])[1] == "here"

    def get(self, key):
        if not self.is_here(key):
            raise WrongGroup
        if key not in self.values:
            raise KeyDoesNotExist
        return self.values[key]

    def put(self, key, value, version, client, number):
        if not self.is_here(key):
            raise WrongGroup
        if number > self.clients.get(client, [0, None])[0]:
            error = None
            if key not in self.values and version:
                error = "missing"
            elif version != self.values.get(key, ["", 0])[1]:
                error = "other"
            else:
                self.values[key] = [value, version + 1]
            self.clients[client] = [number, error]
        error = self.clients[client][1]
        if error:
            raise ERRORS[error]

    def mine(self, shard):
        return {key: value for key, value in self.values.items() if shard_of(key) == shard}

    def freeze(self, shard, config):
        if config > self.steps.get(str(shard), [0])[0]:
            self.steps[str(shard)] = [config, "away"]
        return json.dumps({"values": self.mine(shard), "clients": self.clients})

    def install(self, shard, config, state):
        if config <= self.steps.get(str(shard), [0])[0]:
            return
        for key in self.mine(shard):
            del self.values[key]
        if state:
            found = json.loads(state)
            self.values.update(found["values"])
            for client, last in found["clients"].items():
                if last[0] > self.clients.get(client, [0])[0]:
                    self.clients[client] = last
        self.steps[str(shard)] = [config, "here"]

    def delete(self, shard, config):
        if self.steps.get(str(shard)) == [config, "away"]:
            for key in self.mine(shard):
                del self.values[key]

    def snapshot(self):
        return json.dumps(vars(self))

    def restore(self, snapshot):
        vars(self).update(json.loads(snapshot))


class ShardServer(Node):
    def __init__(self, log):
        self.log = log(self, ShardStore())

    async def run(self, name, **fields):
        return await self.log.submit({"do": name, "with": fields})

    @handler
    async def get(self, request: Get) -> GetOk:
        value, version = await self.run("get", key=request.key)
        return GetOk(value, version)

    @handler
    async def put(self, request: Put) -> PutOk:
        await self.run("put", **vars(request))
        return PutOk()

    @handler
    async def freeze(self, request: Freeze) -> FreezeOk:
        return FreezeOk(await self.run("freeze", **vars(request)))

    @handler
    async def install(self, request: Install) -> InstallOk:
        await self.run("install", **vars(request))
        return InstallOk()

    @handler
    async def delete(self, request: Delete) -> DeleteOk:
        await self.run("delete", **vars(request))
        return DeleteOk()
