"""The inferred history of a Raft group: each server's terms and log entries over time."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from autograder.suites.raft.harness.wire import Entry, RequestOrReply

MAX_INDEX = 10**9  # messages with a larger index or term are not drawn as Raft messages
UNKNOWN = "?"  # placeholder for a command that has not appeared in any message


@dataclass
class EntryPeriod:
    """A period in which an entry is inferred to be in a server's log. `end` is None if it stays.

    The entry is `doubtful` if the server turned out to lack another entry that it had acknowledged.
    """

    server: str
    index: int
    entry: Entry
    begin: int
    end: int | None = None
    applied: int | None = None
    doubtful: bool = False


@dataclass
class TermPeriod:
    """A period in which a server keeps the same term and is either the leader or not."""

    server: str
    term: int
    leads: bool
    begin: int
    end: int | None = None
    voters: Sequence[str] = ()


@dataclass
class LostEntry:
    """The deletion from a server's log of an entry that some server had applied."""

    at: int
    server: str
    index: int
    command: Any
    by: str  # the first server that applied it


@dataclass
class GroupHistory:
    """Everything that is known about a group. Messages are identified by their number in the trace.

    Attributes:
        periods: The terms of all servers.
        entries: The log entries of all servers.
        copies: The same entries, by index and term.
        losses: The applied entries that were deleted.
        bodies: The decoded Raft messages.
        request_of: The request that each reply answers.
        stale: The requests, and the replies to requests, of a term that their receiver had left.
        servers: All senders and receivers of Raft messages.
        started: All real nodes, which excludes fake peers.
        sizes: The size of each real node's group, including silent servers, or 0 if it is unknown.
    """

    periods: list[TermPeriod] = field(default_factory=list)
    entries: list[EntryPeriod] = field(default_factory=list)
    copies: dict[tuple[int, int], list[EntryPeriod]] = field(default_factory=dict)
    losses: list[LostEntry] = field(default_factory=list)
    bodies: dict[int, RequestOrReply] = field(default_factory=dict)
    request_of: dict[int, int] = field(default_factory=dict)
    stale: set[int] = field(default_factory=set)
    servers: set[str] = field(default_factory=set)
    started: set[str] = field(default_factory=set)
    sizes: dict[str, int] = field(default_factory=dict)

    def holders(self, index: int, term: int, at: int) -> set[str]:
        """Return the servers whose logs contain an entry at time `at`."""
        copies = self.copies.get((index, term), ())
        return {
            copy.server
            for copy in copies
            if copy.begin <= at and (copy.end is None or at < copy.end)
        }


def _is_same_entry(held: EntryPeriod | None, entry: Entry) -> bool:
    """Return whether two entries at the same index are equal, which their terms determine."""
    return held is not None and held.entry.term == entry.term
