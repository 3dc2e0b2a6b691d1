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
# BEGIN SOLUTION: Define any other constants here, with their units.
# Design: partitioning by key, with asynchronous replication.
#
# A hash assigns each key to one owner, which alone assigns the key's offsets and stores its log and
# its committed offset on disk. Ownership never moves, so no consensus is needed, but a key accepts
# no updates while its owner is unreachable. Other nodes forward every request except polls, which
# may lag. They serve those from in-memory copies, which they extend by fetching periodically.

_FILE = "log"
_MAX_POLL = 100  # maximum number of messages per key in a poll or a fetch
_TIMEOUT = 0.4  # seconds to wait for another node's reply
_FETCH_INTERVAL = 0.1  # seconds between fetches
_MAX_FAILURES = 3  # failed fetches in a row after which a node counts as unreachable
_TAG_BITS = 53  # a JSON parser that uses floats still reads such an integer exactly
_NO_OFFSET = -1  # lower than every offset
_NO_TAG = 0  # a commit is idempotent, so it needs no deduplication

_Record = tuple[str, str, Any, int]  # a line of the file; `_apply` lists the two kinds
# END SOLUTION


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


# BEGIN SOLUTION AND INTERFACE: The messages between your nodes.
@dataclass(frozen=True)
class AppendOk(Message):
    """The offset at which the message was appended."""

    offset: int


@dataclass(frozen=True)
class Append(Request[AppendOk]):
    """A request to a key's owner to append a message. The tag identifies duplicates."""

    key: str
    msg: Any
    tag: int


@dataclass(frozen=True)
class FetchOk(Message):
    """The messages of each key that the requester lacks, in order."""

    news: dict[str, list[Any]]


@dataclass(frozen=True)
class Fetch(Request[FetchOk]):
    """A request to an owner for new messages. `known` is the local length of each of its logs."""

    known: dict[str, int]


# END SOLUTION


class EfficientLog(Node):
    """A node that serves requests for all keys."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # Each key has one owner, which assigns and commits its offsets.
        self._nodes = sorted({*self.peers, self.id})
        self._logs: dict[str, list[Any]] = defaultdict(list)
        self._offset_by_tag: dict[int, int] = {}  # the deduplication table
        self._committed: dict[str, int] = {}
        self._failures = dict.fromkeys(self._nodes, 0)  # failed fetches in a row, by node
        if not self.disk.exists(_FILE):
            self.disk.open(_FILE, "wb")
        # A killed process may have left records, or the file's name, readable but not yet durable.
        self.disk.open(_FILE, "ab").fsync()
        self.disk.sync()
        for record in self._records():
            self._apply(record)
        # END SOLUTION

    async def main(self) -> None:
        """Run the background work after each start. The node exits if this method returns."""
        # BEGIN SOLUTION
        others = (node for node in self._nodes if node != self.id)
        await asyncio.gather(super().main(), *map(self._follow, others))
        # END SOLUTION

    @handler
    async def append_message(self, request: Send) -> SendOk:
        """Append a message to a key's log and return its offset.

        Raises:
            Unavailable: The message is not in the log and never will be.
            CallTimeout: The message may be in the log, or may be appended later.
        """
        # BEGIN SOLUTION
        # If another node owns the key, forward the request, with retries.
        append = Append(request.key, request.msg, self.random.getrandbits(_TAG_BITS))
        owner = self._owner(request.key)
        if owner == self.id:
            return SendOk((await self.append_as_owner(append)).offset)
        self._require_reachable([owner])
        return SendOk((await self._call_owner(owner, append)).offset)
        # END SOLUTION

    @handler
    async def poll(self, request: Poll) -> PollOk:
        """Return each key's messages from the given offset on, in order and with none skipped."""
        # BEGIN SOLUTION
        # A node's copy of a log is always a gap-free prefix.
        return PollOk(
            {key: self._messages_from(key, offset) for key, offset in request.offsets.items()}
        )
        # END SOLUTION

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        """Record how far each log was processed. A committed offset never decreases.

        The new offsets must be visible at every node.

        Raises:
            Unavailable: None of the offsets were committed.
            CallTimeout: Some of the offsets may be committed.
        """
        # BEGIN SOLUTION
        # Each owner stores the committed offsets of its keys.
        by_owner = self._by_owner(request.offsets)
        self._require_reachable(by_owner)
        own_keys = by_owner.pop(self.id, [])
        await asyncio.gather(
            *(
                self._call_owner(owner, CommitOffsets({key: request.offsets[key] for key in keys}))
                for owner, keys in by_owner.items()
            )
        )
        for key in own_keys:
            # Compare after the `await`, during which a higher offset may have been committed.
            if request.offsets[key] > self._committed.get(key, _NO_OFFSET):
                self._write(("commit", key, request.offsets[key], _NO_TAG))
        return CommitOffsetsOk()
        # END SOLUTION

    @handler
    async def list_committed_offsets(self, request: ListCommittedOffsets) -> ListCommittedOffsetsOk:
        """Return the committed offsets of the keys, omitting keys that have none.

        Raises:
            Unavailable, CallTimeout: The current offsets could not be determined.
        """
        # BEGIN SOLUTION
        # A cached offset might be too low.
        by_owner = self._by_owner(request.keys)
        self._require_reachable(by_owner)
        own_keys = by_owner.pop(self.id, [])
        found = {key: self._committed[key] for key in own_keys if key in self._committed}
        calls = (self._call_owner(node, ListCommittedOffsets(k)) for node, k in by_owner.items())
        for reply in await asyncio.gather(*calls):
            found |= reply.offsets
        return ListCommittedOffsetsOk(found)
        # END SOLUTION

    # BEGIN SOLUTION AND INTERFACE: Handlers for your messages, and helper methods.
    @handler
    async def append_as_owner(self, request: Append) -> AppendOk:
        """Append a message that another node forwarded, unless it is a duplicate."""
        # A retry has the same tag, so it gets the original offset instead of a second one.
        if request.tag not in self._offset_by_tag:
            self._write(("send", request.key, request.msg, request.tag))
        return AppendOk(self._offset_by_tag[request.tag])

    @handler
    async def fetch(self, request: Fetch) -> FetchOk:
        """Return the messages of this node's keys that the requester lacks."""
        return FetchOk(
            {
                key: log[known : known + _MAX_POLL]
                for key, log in self._logs.items()
                if self._owner(key) == self.id and len(log) > (known := request.known.get(key, 0))
            }
        )

    # ---- other nodes -----------------------------------------------------------------------------

    def _owner(self, key: str) -> str:
        """Return the node that assigns a key's offsets. `hash()` would differ between processes."""
        return self._nodes[zlib.crc32(key.encode()) % len(self._nodes)]

    def _by_owner(self, keys: Iterable[str]) -> dict[str, list[str]]:
        """Group keys by owner."""
        by_owner: dict[str, list[str]] = defaultdict(list)
        for key in keys:
            by_owner[self._owner(key)].append(key)
        return by_owner

    def _require_reachable(self, owners: Iterable[str]) -> None:
        """Raise `Unavailable` if an owner seems unreachable.

        That error is definite, so it is true only as long as no request has been sent.
        """
        for owner in owners:
            if self._failures[owner] >= _MAX_FAILURES:
                raise Unavailable(f"{owner} is unreachable")

    async def _call_owner(self, owner: str, request: Request[Any]) -> Any:
        """Call an owner, with retries. `CallTimeout` means that the outcome is unknown."""
        for _ in range(int(PATIENCE / _TIMEOUT)):
            try:
                return await self.call(owner, request, _TIMEOUT)
            except RPCError:
                continue
        raise CallTimeout(f"{owner} did not reply")

    async def _follow(self, owner: str) -> None:
        """Replicate another node's logs by fetching its new messages forever."""
        while True:
            known = {k: len(log) for k, log in self._logs.items() if self._owner(k) == owner}
            try:
                news = (await self.call(owner, Fetch(known), _TIMEOUT)).news
                self._failures[owner] = 0
            except RPCError:
                news = {}
                self._failures[owner] += 1
            # Only this loop extends these copies, so the reply starts exactly where they end.
            for key, messages in news.items():
                self._logs[key] += messages
            # After a full batch, the owner may have more messages: fetch again without a pause.
            if all(len(messages) < _MAX_POLL for messages in news.values()):
                await asyncio.sleep(_FETCH_INTERVAL)

    # ---- local state -----------------------------------------------------------------------------

    def _messages_from(self, key: str, offset: int) -> list[tuple[int, Any]]:
        """Return a limited number of messages, starting at `offset`."""
        log = self._logs.get(key, [])
        return [*enumerate(log[offset : offset + _MAX_POLL], offset)]

    def _apply(self, record: _Record) -> None:
        """Apply a record to the state in memory. A message's offset is its index in the log."""
        match record:
            case ("send", key, message, tag):
                self._offset_by_tag[tag] = len(self._logs[key])
                self._logs[key].append(message)
            case ("commit", key, offset, _):
                self._committed[key] = offset

    def _write(self, record: _Record) -> None:
        """Write a record to disk, then apply it."""
        with self.disk.open(_FILE, "ab") as file:
            # The newline comes first, so that a torn record cannot corrupt the next one.
            file.write(b"\n" + msgspec.json.encode(record))
            file.fsync()
        self._apply(record)

    def _records(self) -> Iterator[_Record]:
        """Yield the stored records. Torn records are skipped: they were never acknowledged."""
        for line in self.disk.open(_FILE).read().split(b"\n"):
            try:
                yield msgspec.json.decode(line, type=_Record)
            except msgspec.MsgspecError:
                continue

    # END SOLUTION
