"""Origins take turns between two relays, which tell everyone twice a second; push-pull on hashes repairs."""

from __future__ import annotations

import asyncio
import hashlib
import json
from dataclasses import dataclass

from labs.node import Crashed, Message, Node, Request, Unavailable, handler


@dataclass(frozen=True)
class TopologyOk(Message):
    pass


@dataclass(frozen=True)
class Topology(Request[TopologyOk]):
    topology: dict[str, list[str]]


@dataclass(frozen=True)
class BroadcastOk(Message):
    pass


@dataclass(frozen=True)
class Broadcast(Request[BroadcastOk]):
    message: int


@dataclass(frozen=True)
class ReadOk(Message):
    messages: list[int]


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    pass


def now():
    return asyncio.get_running_loop().time()


class Store:
    """Records (JSON lists). Each begins with a newline, so a torn one never spoils the next."""

    def __init__(self, disk):
        self.disk = disk
        self.records = []
        self.named = False
        there = disk.exists("store")
        data = disk.open("store").read() if there else b""
        for line in data.split(b"\n"):
            if not line:
                continue
            try:
                self.records.append(json.loads(line))
            except ValueError:
                pass  # torn
        self.file = disk.open("store", "ab")
        if there:
            self.file.fsync()  # the last life may have been killed before its fsync
            disk.sync()

    def add(self, record):
        try:
            self.file.write(b"\n" + json.dumps(record).encode())
        except OSError:
            raise Unavailable("cannot write") from None
        try:
            self.file.fsync()  # durable
            if not self.named:
                self.disk.sync()
                self.named = True
        except OSError:
            raise Crashed("perhaps written") from None


@dataclass(frozen=True)
class Hashes(Message):
    from_: str
    hashes: list[int]


@dataclass(frozen=True)
class Diff(Message):
    from_: str
    messages: list[int]
    hashes: list[int]


@dataclass(frozen=True)
class News(Message):
    messages: list[int]


@dataclass(frozen=True)
class Relay(Message):
    message: int


class HashedSet:
    """A set of integers in 16 buckets, with a hash of each."""

    def __init__(self):
        self.buckets = [set() for _ in range(16)]
        self.hashes = [0] * 16

    def update(self, messages):
        for m in messages:
            b = m % 16
            if m not in self.buckets[b]:
                self.buckets[b].add(m)
                self.hashes[b] ^= int(hashlib.sha256(str(m).encode()).hexdigest()[:13], 16)

    def differing(self, hashes):
        return [m for b in range(16) if hashes[b] != self.hashes[b] for m in sorted(self.buckets[b])]

    def all(self):
        return [m for bucket in self.buckets for m in bucket]


class FewBroadcast(Node):
    def __init__(self) -> None:
        self.store = Store(self.disk)
        self.known = HashedSet()
        for record in self.store.records:
            self.known.update(record)
        self.others = [p for p in self.peers if p != self.id]
        self.relays = sorted(self.peers)[-2:]
        self.turn = self.random.randrange(2)
        self.batch = []

    async def main(self) -> None:
        await asyncio.sleep(self.random.random() * 0.2)
        while self.others:
            for peer in self.random.sample(self.others, len(self.others)):
                await asyncio.sleep(0.75)
                self.send(peer, Hashes(self.id, self.known.hashes))
        await super().main()

    def collect(self, message):
        if not self.batch:
            self.spawn(self.flush())
        self.batch.append(message)

    async def flush(self):
        await asyncio.sleep(0.5)
        batch, self.batch = self.batch, []
        for peer in self.others:
            self.send(peer, News(batch))

    @handler
    async def topology(self, request: Topology) -> TopologyOk:
        return TopologyOk()

    @handler
    async def read(self, request: Read) -> ReadOk:
        return ReadOk(self.known.all())

    @handler
    async def broadcast(self, request: Broadcast) -> BroadcastOk:
        self.store.add([request.message])
        self.known.update([request.message])
        self.turn += 1
        if self.id in self.relays:
            self.collect(request.message)
        else:
            self.send(self.relays[self.turn % len(self.relays)], Relay(request.message))
        return BroadcastOk()

    @handler
    async def relay(self, request: Relay) -> None:
        self.known.update([request.message])
        self.collect(request.message)

    @handler
    async def news(self, request: News) -> None:
        self.known.update(request.messages)

    @handler
    async def hashes(self, request: Hashes) -> None:
        if request.hashes != self.known.hashes:
            self.send(request.from_, Diff(self.id, self.known.differing(request.hashes), self.known.hashes))

    @handler
    async def diff(self, request: Diff) -> None:
        theirs = set(request.messages)
        lacking = [m for m in self.known.differing(request.hashes) if m not in theirs]
        self.known.update(request.messages)
        if lacking:
            self.send(request.from_, News(lacking))
