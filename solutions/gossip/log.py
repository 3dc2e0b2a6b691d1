"""Kafka-style logs on a single node, with the consumers' committed offsets.

Each key has its own log. A message gets an offset greater than all earlier offsets in its log, and
that offset never changes. A poll returns messages in offset order with none skipped, but it may
stop before the end of the log.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

import msgspec

from labs.node import Message, Node, Request, handler

FILE = "log"
MOST = 100  # maximum number of messages per key in a poll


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


class LogNode(Node):
    """A node that stores all logs. Acknowledged updates survive crashes and power loss."""

    def __init__(self) -> None:
        # BEGIN SOLUTION: Recover from disk the updates that were acknowledged before a crash.
        self._logs: dict[str, list[Any]] = {}
        self._committed: dict[str, int] = {}
        if not self.disk.exists(FILE):
            self.disk.open(FILE, "wb")
        # A killed process may have left records, or the file's name, readable but not yet durable.
        self.disk.open(FILE, "ab").fsync()
        self.disk.sync()
        for record in self._records():
            self._apply(record)
        # END SOLUTION

    @handler
    async def append_message(self, request: Send) -> SendOk:
        """Append a message to a key's log and return its offset."""
        # BEGIN SOLUTION: Make the message durable before any client can see it.
        self._write(("send", request.key, request.msg))
        return SendOk(len(self._logs[request.key]) - 1)
        # END SOLUTION

    @handler
    async def poll(self, request: Poll) -> PollOk:
        """Return each key's messages from the given offset on, in order and with none skipped."""
        # BEGIN SOLUTION
        return PollOk(
            {key: self._messages_from(key, offset) for key, offset in request.offsets.items()}
        )
        # END SOLUTION

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        """Record how far each log was processed.

        A committed offset never decreases, so committing a lower one has no effect.
        """
        # BEGIN SOLUTION
        for key, offset in request.offsets.items():
            # A late commit must not lower the offset. The default is -1 because 0 is an offset.
            if offset > self._committed.get(key, -1):
                self._write(("commit", key, offset))
        return CommitOffsetsOk()
        # END SOLUTION

    @handler
    async def list_committed_offsets(self, request: ListCommittedOffsets) -> ListCommittedOffsetsOk:
        """Return the committed offsets of the keys, omitting keys that have none."""
        # BEGIN SOLUTION
        known = self._committed
        return ListCommittedOffsetsOk({key: known[key] for key in request.keys if key in known})
        # END SOLUTION

    # BEGIN SOLUTION: Helper methods for reading and writing the file.
    def _messages_from(self, key: str, offset: int) -> list[tuple[int, Any]]:
        """Return a limited number of messages, starting at `offset`."""
        return [*enumerate(self._logs.get(key, [])[offset : offset + MOST], offset)]

    def _apply(self, record: tuple[str, str, Any]) -> None:
        """Apply a record to the state in memory. A message's offset is its index in the log."""
        match record:
            case ("send", key, message):
                self._logs.setdefault(key, []).append(message)
            case ("commit", key, offset):
                self._committed[key] = offset

    def _write(self, record: tuple[str, str, Any]) -> None:
        """Write a record to disk, then apply it."""
        with self.disk.open(FILE, "ab") as file:
            # The newline comes first, so that a torn record cannot corrupt the next one.
            file.write(b"\n" + msgspec.json.encode(record))
            file.fsync()
        self._apply(record)

    def _records(self) -> Iterator[tuple[str, str, Any]]:
        """Yield the stored records. Torn records are skipped: they were never acknowledged."""
        for line in self.disk.open(FILE).read().split(b"\n"):
            try:
                yield msgspec.json.decode(line, type=tuple[str, str, Any])
            except msgspec.MsgspecError:
                continue

    # END SOLUTION
