"""A grow-only counter stored in `seq-kv`, whose reads may be stale."""

import asyncio
from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TypeVar

from labs.node import (
    CallTimeout,
    KeyDoesNotExist,
    Message,
    Node,
    PreconditionFailed,
    Request,
    handler,
)
from gossip.services import KV


@dataclass(frozen=True)
class AddOk(Message):
    """The acknowledgment of an addition, which now survives any crash of this node."""


@dataclass(frozen=True)
class Add(Request[AddOk]):
    """A request to add `delta`, which is never negative, to the counter."""

    delta: int


@dataclass(frozen=True)
class ReadOk(Message):
    """The value of the counter."""

    value: int


@dataclass(frozen=True)
class Read(Request[ReadOk]):
    """A request for the value of the counter."""


class Counter(Node):
    """One node of the counter. All state that must survive a crash is in `seq-kv`.

    Some time after the last addition, every node reads the sum of all additions.
    """

    def __init__(self) -> None:
        raise NotImplementedError("Counter.__init__ is not implemented")

    @handler
    async def add(self, request: Add) -> AddOk:
        """Apply an addition, and acknowledge it once it is durable."""
        # More additions arrive during a write. Does each need its own write?
        raise NotImplementedError("Counter.add is not implemented")

    @handler
    async def read(self, request: Read) -> ReadOk:
        """Return the sum of all nodes' additions, from the store's latest state."""
        # How can this node make sure that it does not read a stale state?
        raise NotImplementedError("Counter.read is not implemented")

    # Your code here.


# Your code here.
