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
# BEGIN SOLUTION: Define any other constants here, with their units.
# Design: optimistic concurrency control, with compare-and-set (cas) as the only kind of write.
#
# A log is a sequence of blocks, each a list of entries under one lin-kv key. A node appends with a
# cas on the last block, which stores the entry and assigns its offset in one atomic step, so a
# crash leaves no hole. If another node was first, it fetches the new entries and tries again.
# Entries never change, so polls can use a cache. Listing committed offsets always reads the store.

_TIMEOUT = 0.5  # seconds to wait for a reply from the store
_CACHE_TTL = 0.1  # seconds for which polls are served from the cache
_BLOCK_SIZE = 32  # entries per block, which bounds the size of a cas
_MAX_POLL = 100  # maximum number of messages per key in a poll
_COMMITTED = "committed"  # the lin-kv key that holds all committed offsets
_TAG_BITS = 53  # a JSON parser that uses floats still reads such an integer exactly
_NO_OFFSET = -1  # lower than every offset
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


# BEGIN SOLUTION
_Entry = list[Any]  # [tag, message]; the random tag distinguishes equal messages


@dataclass
class _Log:
    """A cached prefix of a key's log. Entries are immutable, so the cache can only be incomplete."""

    entries: list[_Entry] = field(default_factory=list)
    fetched_at: float = -_CACHE_TTL  # time of the last fetch
    # Concurrent appends of one node would only make each other's cas fail.
    append_lock: asyncio.Lock = field(default_factory=asyncio.Lock)

    def merge(self, block: int, entries: list[_Entry]) -> None:
        """Append a block's entries that are not cached yet."""
        cached = len(self.entries) - block * _BLOCK_SIZE
        self.entries.extend(entries[cached:])

    def find(self, tag: int, start: int) -> int | None:
        """Return the offset of the entry with this tag, searching from `start`."""
        for offset, (entry_tag, _) in enumerate(self.entries[start:], start):
            if entry_tag == tag:
                return offset
        return None


# END SOLUTION


class LogOnLinKV(Node):
    """A node that serves requests for all keys, and stores the logs in `lin-kv`."""

    def __init__(self) -> None:
        # BEGIN SOLUTION
        # Store each log as a sequence of blocks, one lin-kv value per block.
        self._kv = KV(self, "lin-kv", _TIMEOUT)
        self._logs: dict[str, _Log] = defaultdict(_Log)
        self._committed: dict[str, int] = {}  # cached from lin-kv
        # END SOLUTION

    @handler
    async def append_message(self, request: Send) -> SendOk:
        """Append a message to a key's log and return its offset.

        Raises:
            Unavailable: The message is not in the log and never will be.
            CallTimeout: The message may be in the log, or may be appended later.
        """
        # BEGIN SOLUTION: Up to which point is it certain that the message is not in the log?
        log, maybe_stored = self._logs[request.key], False
        try:
            async with asyncio.timeout(PATIENCE), log.append_lock:
                maybe_stored = True
                return SendOk(await self._append(request.key, request.msg))
        except TimeoutError:
            if maybe_stored:
                raise CallTimeout("lin-kv did not reply; the message may be stored") from None
            raise Unavailable("lin-kv did not reply") from None
        # END SOLUTION

    @handler
    async def poll(self, request: Poll) -> PollOk:
        """Return each key's messages from the given offset on, in order and with none skipped."""
        # BEGIN SOLUTION
        # Cached entries never change, although newer ones may be missing.
        await asyncio.gather(*map(self._refresh, request.offsets))
        return PollOk(
            {key: self._messages_from(key, offset) for key, offset in request.offsets.items()}
        )
        # END SOLUTION

    @handler
    async def commit_offsets(self, request: CommitOffsets) -> CommitOffsetsOk:
        """Record how far each log was processed. A committed offset never decreases.

        The new offsets must be visible at every node.

        Raises:
            CallTimeout: The offsets may or may not be committed.
        """
        # BEGIN SOLUTION
        # Committing an offset is idempotent, so it is safe to retry.
        try:
            async with asyncio.timeout(PATIENCE):
                await self._commit(request.offsets)
        except TimeoutError:
            raise CallTimeout("lin-kv did not reply; the offsets may be committed") from None
        return CommitOffsetsOk()
        # END SOLUTION

    @handler
    async def list_committed_offsets(self, request: ListCommittedOffsets) -> ListCommittedOffsetsOk:
        """Return the committed offsets of the keys, omitting keys that have none.

        Raises:
            CallTimeout: The current offsets could not be determined.
        """
        # BEGIN SOLUTION
        # Only the store knows which offsets other nodes have committed.
        try:
            async with asyncio.timeout(PATIENCE):
                await self._fetch_committed()
        except TimeoutError:
            raise CallTimeout("lin-kv did not reply") from None
        known = self._committed
        return ListCommittedOffsetsOk({key: known[key] for key in request.keys if key in known})
        # END SOLUTION

    # BEGIN SOLUTION
    # ---- messages --------------------------------------------------------------------------------

    async def _append(self, key: str, message: Any) -> int:
        """Append a message and return its offset.

        A cas that timed out may have been applied, or may be applied later. Retrying is safe: once
        the block has grown, it never again has the value that the old cas expects. If the old cas
        did succeed, the tag identifies its entry.
        """
        tag = self.random.getrandbits(_TAG_BITS)
        entry = [tag, message]
        log = self._logs[key]
        start = len(log.entries)
        while (offset := log.find(tag, start)) is None:
            block = len(log.entries) // _BLOCK_SIZE
            old = log.entries[block * _BLOCK_SIZE :]
            try:
                await self._kv.cas(_block_key(key, block), old, [*old, entry], create=not old)
                log.merge(block, [*old, entry])
            except (PreconditionFailed, CallTimeout):
                await self._fetch_entries(key)
        return offset

    async def _fetch_entries(self, key: str) -> None:
        """Fetch the new entries of a key's log, unless the store times out."""
        log, full = self._logs[key], True
        log.fetched_at = asyncio.get_running_loop().time()
        try:
            while full:
                block = len(log.entries) // _BLOCK_SIZE
                entries = await self._kv.read(_block_key(key, block))
                log.merge(block, entries)
                # The next block can exist only if this one is full.
                full = len(entries) == _BLOCK_SIZE
        except (KeyDoesNotExist, CallTimeout):
            return

    async def _refresh(self, key: str) -> None:
        """Fetch new entries if the cache has expired."""
        if self._logs[key].fetched_at + _CACHE_TTL <= asyncio.get_running_loop().time():
            await self._fetch_entries(key)

    def _messages_from(self, key: str, offset: int) -> list[tuple[int, Any]]:
        """Return a limited number of messages, starting at `offset`."""
        entries = self._logs[key].entries[offset : offset + _MAX_POLL]
        return [(index, message) for index, (_, message) in enumerate(entries, offset)]

    # ---- committed offsets -----------------------------------------------------------------------

    async def _commit(self, offsets: dict[str, int]) -> None:
        """Increase the committed offsets in the store, retrying until none is below `offsets`."""
        # Stored offsets never decrease, so an offset that the cache has reached needs no write.
        while new := self._higher_than_cached(offsets):
            old = self._committed
            try:
                await self._kv.cas(_COMMITTED, old, {**old, **new}, create=not old)
                self._merge_committed({**old, **new})
            except PreconditionFailed:
                await self._fetch_committed()
            except CallTimeout:
                continue

    async def _fetch_committed(self) -> None:
        """Fetch the committed offsets, retrying until the store replies."""
        while True:
            try:
                self._merge_committed(await self._kv.read(_COMMITTED))
            except KeyDoesNotExist:
                pass
            except CallTimeout:
                continue
            return

    def _merge_committed(self, committed: dict[str, int]) -> None:
        """Merge offsets into the cache, keeping the maximum because replies may be reordered."""
        # Build a new dict, because `_commit` keeps the old one across an `await`.
        self._committed = self._committed | self._higher_than_cached(committed)

    def _higher_than_cached(self, offsets: dict[str, int]) -> dict[str, int]:
        return {
            key: offset
            for key, offset in offsets.items()
            if offset > self._committed.get(key, _NO_OFFSET)
        }

    # END SOLUTION


# BEGIN SOLUTION
def _block_key(key: str, block: int) -> str:
    """Return the `lin-kv` key of a block."""
    return f"log/{key}/{block}"


# END SOLUTION
