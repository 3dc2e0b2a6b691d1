"""Kafka-style logs on several nodes, using at most four messages per operation on average.

The guarantees of `log.py` hold at every node. A poll may lag briefly but never skips a message.
Committed offsets never lag. Acknowledged updates survive crashes and power loss. During a
partition, a node may reject or delay the operations that need another node.
"""

from __future__ import annotations

import asyncio
import zlib
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from labs.node import CallTimeout, Message, Node, Request, RPCError, Unavailable, handler

PATIENCE = 4.0  # seconds before an operation is abandoned; clients wait for 5
# Define any other constants here, with their units.
# Your code here.


@dataclass(frozen=True)
class SendOk(Message):
    """The offset at which the message was appended."""

    offset: int


@dataclass(frozen=True)
class Send(Request[SendOk]):
    """A request to append a message to a key's log."""

    key: str
    msg: Any


@dataclass(frozen=True)
class PollOk(Message):
    """The (offset, message) pairs of each key."""

    msgs: dict[str, list[tuple[int, Any]]]


@dataclass(frozen=True)
class Poll(Request[PollOk]):
    """A request for the messages of each key, starting from the given offset."""

    offsets: dict[str, int]


@dataclass(frozen=True)
class CommitOffsetsOk(Message):
    """The acknowledgment that the offsets are committed."""


@dataclass(frozen=True)
class CommitOffsets(Request[CommitOffsetsOk]):
    """A request to record that each key's log was processed up to and including an offset."""

    offsets: dict[str, int]


@dataclass(frozen=True)
class ListCommittedOffsetsOk(Message):
    """The committed offsets of the keys that have one."""

    offsets: dict[str, int]


@dataclass(frozen=True)
class ListCommittedOffsets(Request[ListCommittedOffsetsOk]):
    """A request for the committed offsets of some keys."""

    keys: list[str]


# The messages between your nodes.
# Your code here.


class EfficientLog(Node):
    """A node that serves requests for all keys."""

    def __init__(self) -> None:
        raise NotImplementedError("EfficientLog.__init__ is not implemented")

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        raise NotImplementedError("EfficientLog.main is not implemented")

    @handler
    async def append_message(self, request: Send) -> SendOk:
        """Append a message to a key's log and return its offset.

        Raises:
            Unavailable: The message is not in the log and never will be.
            CallTimeout: The message may be in the log, or may be appended later.
        """
        raise NotImplementedError("EfficientLog.append_message is not implemented")

    @handler
    async def poll(self, request: Poll) -> PollOk:
        """Return each key's messages from the given offset on, in order and with none skipped."""
        raise NotImplementedError("EfficientLog.poll is not implemented")

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        """Record how far each log was processed. A committed offset never decreases.

        The new offsets must be visible at every node.

        Raises:
            Unavailable: None of the offsets were committed.
            CallTimeout: Some of the offsets may be committed.
        """
        raise NotImplementedError("EfficientLog.commit_offsets is not implemented")

    @handler
    async def list_committed_offsets(self, request: ListCommittedOffsets) -> ListCommittedOffsetsOk:
        """Return the committed offsets of the keys, omitting keys that have none.

        Raises:
            Unavailable, CallTimeout: The current offsets could not be determined.
        """
        raise NotImplementedError("EfficientLog.list_committed_offsets is not implemented")

    # Handlers for your messages, and helper methods.
    # Your code here.
