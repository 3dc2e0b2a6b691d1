"""Servers with a slow disk, and a watcher that checks whether they are alive."""

from __future__ import annotations

import time
from dataclasses import dataclass

from durability.notes import FILE, Notes
from labs.node import CallTimeout, Message, Node, Request, handler


@dataclass(frozen=True)
class Alive(Message):
    """The reply to a ping."""


@dataclass(frozen=True)
class Ping(Request[Alive]):
    """A request that checks whether the server is alive."""


class SlowDisk(Notes):
    """A server that replies to pings and blocks for 0.3 seconds on every save."""

    def store(self, data: bytes) -> None:
        time.sleep(0.3)
        with self.disk.open(FILE, "wb") as file:
            file.write(data)
            file.fsync()

    @handler
    async def ping(self, request: Ping) -> Alive:
        return Alive()


class Watcher:
    """A failure detector that reports a server dead after `patience` seconds without a reply."""

    def __init__(self, node: Node, server: str, patience: float) -> None:
        self.node, self.server, self.patience = node, server, patience

    async def check(self) -> str:
        try:
            await self.node.call(self.server, Ping(), timeout=self.patience)
        except CallTimeout:
            return "dead"
        return "alive"
