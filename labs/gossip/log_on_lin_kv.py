"""Kafka-style logs on several nodes, which keep all state in the linearizable store `lin-kv`.

The guarantees of `log.py` hold at every node: each offset of a key is assigned once, and a message
that one node acknowledged can be polled from all. A poll may lag briefly but never skips a message.
Committed offsets never lag. An operation may use at most 12 messages among nodes and services on
average, and half of that is enough. Nodes keep nothing on disk.
"""

from __future__ import annotations

import asyncio
from collections import defaultdict
from dataclasses import dataclass, field
from typing import Any

from labs.node import (
    CallTimeout,
    KeyDoesNotExist,
    Message,
    Node,
    PreconditionFailed,
    Request,
    Unavailable,
    handler,
)
from gossip.services import KV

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


# Your code here.


class LogOnLinKV(Node):
    """A node that serves requests for all keys, and stores the logs in `lin-kv`."""

    def __init__(self) -> None:
        raise NotImplementedError("LogOnLinKV.__init__ is not implemented")

    @handler
    async def append_message(self, request: Send) -> SendOk:
        """Append a message to a key's log and return its offset.

        Raises:
            Unavailable: The message is not in the log and never will be.
            CallTimeout: The message may be in the log, or may be appended later.
        """
        # Up to which point is it certain that the message is not in the log?
        raise NotImplementedError("LogOnLinKV.append_message is not implemented")

    @handler
    async def poll(self, request: Poll) -> PollOk:
        """Return each key's messages from the given offset on, in order and with none skipped."""
        raise NotImplementedError("LogOnLinKV.poll is not implemented")

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        """Record how far each log was processed. A committed offset never decreases.

        The new offsets must be visible at every node.

        Raises:
            CallTimeout: The offsets may or may not be committed.
        """
        raise NotImplementedError("LogOnLinKV.commit_offsets is not implemented")

    @handler
    async def list_committed_offsets(self, request: ListCommittedOffsets) -> ListCommittedOffsetsOk:
        """Return the committed offsets of the keys, omitting keys that have none.

        Raises:
            CallTimeout: The current offsets could not be determined.
        """
        raise NotImplementedError("LogOnLinKV.list_committed_offsets is not implemented")

    # Your code here.


# Your code here.
