"""A Raft server that a figure can control and inspect.

It uses private attributes of the reference solution, because Raft's public interface can neither
start an election nor show the log.
"""

import json
import sys
from typing import Any

from labs.node import Node
from labs.node.hosts.sessions import notify_test

NEVER = 3600.0, 3601.0  # seconds


class Member(Node):
    """A server with a list of sales as its state machine. It starts elections only on request."""

    def __init__(self, raft: Any, needed: int = 0) -> None:
        """If `needed` is not 0, win an election with that many votes instead of a majority."""
        sys.audit("book.reference")  # for book.browser.needs
        raft.__init__.__globals__["ELECTION_TIMEOUT"] = NEVER
        self.sold: list[str] = []
        self.last = 0  # the index of the last sale
        self.raft = raft(self, self)
        if needed:
            self.raft._count_votes = lambda: self._count_votes(needed)

    def _count_votes(self, needed: int) -> None:
        if len(self.raft._votes) >= needed:
            self.raft._become_leader()

    def apply(self, place: Any, command: Any) -> None:
        """Record a sale, and report it for the diagram."""
        self.sold.append(command)
        self.last = place.index
        notify_test(self, "applied", place.index, place.term, command)

    def restore(self, index: int, snapshot: str) -> None:
        """Replace the sales with a snapshot, and report it for the diagram."""
        self.sold, self.last = json.loads(snapshot), index
        notify_test(self, "restored", index, snapshot)

    async def take_snapshot(self) -> None:
        """Take a snapshot, so that Raft can compact its log."""
        self.raft.compact(self.last, json.dumps(self.sold))

    async def submit(self, command: str) -> None:
        """Submit a command to Raft."""
        self.raft.submit(command)

    async def start_election(self) -> None:
        """Start an election, as if the election timeout had expired."""
        self.raft._on_election_timeout()

    async def votes(self) -> int:
        """Return the number of votes that this server got in its last election."""
        return len(self.raft._votes)

    async def look(self) -> tuple[int, bool, int, list[tuple[int, str]]]:
        """Return the term, whether this is the leader, the commit index and the log."""
        entries = self.raft._log.after(self.raft._log.snapshot_index)
        log = [(entry.term, entry.command or "") for entry in entries]
        return self.raft.term, self.raft.leads, self.raft._commit_index, log

    async def ballot(self) -> tuple[str, int, str | None]:
        """Return the role, the term and the vote in that term."""
        return self.raft._role.name.lower(), self.raft.term, self.raft._log.voted_for

    async def snapshot_end(self) -> tuple[int, int]:
        """Return `lastIncludedIndex` and `lastIncludedTerm`, which are 0 without a snapshot."""
        return self.raft._log.snapshot_index, self.raft._log.snapshot_term

    async def indexes(self) -> tuple[dict[str, int], dict[str, int]]:
        """Return a leader's `nextIndex` and `matchIndex` for each follower."""
        return dict(self.raft._next_index), dict(self.raft._match_index)
