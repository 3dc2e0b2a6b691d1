"""Slow servers, for experiments with deadlines and cancellation."""

import asyncio
from collections.abc import Awaitable
from threading import Event
from typing import Any

from grpc.aio import AioRpcError

from labs.node import Disk


async def ended(call: Awaitable[Any]) -> str:
    """Await a gRPC call, and return the name of its status code."""
    try:
        await call
    except AioRpcError as error:
        return error.code().name
    return "OK"


class SlowDisk:
    """A storage backend whose puts block until `done` is set."""

    done = Event()

    def __init__(self, disk: Disk) -> None:
        self.entries: dict[str, tuple[str, int]] = {}

    def get(self, key: str) -> tuple[str, int]:
        """Return the entry from memory, without waiting for the disk."""
        return self.entries[key]

    def put(self, key: str, value: str, version: int) -> None:
        """Wait for the disk, then store the entry."""
        self.done.wait()
        self.entries[key] = (value, version + 1)

    def close(self) -> None:
        """See `Storage`."""


class Till:
    """A cash register with two drawers and one coin."""

    def __init__(self) -> None:
        self.left, self.right = 1, 0
        self.written = asyncio.Event()

    async def move(self, request: bytes, context: Any) -> bytes:
        """Move the coin from left to right, and log the move."""
        self.left -= 1
        await self.written.wait()  # a slow write to the log
        self.right += 1
        return b""


class WholeTill(Till):
    """A till that completes the move even if the call is canceled."""

    async def move(self, request: bytes, context: Any) -> bytes:
        """Move the coin in a separate task, shielded from cancellation."""
        self.moving = asyncio.create_task(super().move(request, context))
        return await asyncio.shield(self.moving)
