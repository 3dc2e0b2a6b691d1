"""A server's persistent state: its term, vote, log entries and snapshot.

Only `raft.py` uses this file, so you may change or remove any of its methods.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from labs.node import Disk
from raft.journal import Journal
from raft.messages import Entry


class Log:
    """The persistent state of Figure 2: `current_term`, `voted_for` and the log, indexed from 1.

    `snapshot` replaces the entries up to and including `snapshot_index`. From part 3C on, a method
    that changes the state returns only after the change is durable.
    """

    def __init__(self, disk: Disk) -> None:
        self.current_term = 0
        self.voted_for: str | None = None
        self.snapshot_index, self.snapshot_term, self.snapshot = 0, 0, ""
        # Part 3A needs nothing more. 3B adds entries, and 3C the journal.
        raise NotImplementedError("Log.__init__ is not implemented")

    # ---- reading ---------------------------------------------------------------------------------

    @property
    def last_index(self) -> int:
        """The index of the last entry, or 0 if there has never been one."""
        raise NotImplementedError("Log.last_index is not implemented")

    @property
    def last_term(self) -> int:
        """The term of the last entry, or 0 if there has never been one."""
        raise NotImplementedError("Log.last_term is not implemented")

    def __getitem__(self, index: int) -> Entry:
        """Return the entry at `index`, which must be after the snapshot."""
        raise NotImplementedError("Log.__getitem__ is not implemented")

    def after(self, index: int) -> tuple[Entry, ...]:
        """Return all entries after `index`."""
        raise NotImplementedError("Log.after is not implemented")

    def term_at(self, index: int) -> int:
        """Return the term of the entry at `index`, which may be the snapshot's last entry."""
        raise NotImplementedError("Log.term_at is not implemented")

    def matches(self, index: int, term: int) -> bool:
        """Return whether the entry at `index` exists and has this term (the consistency check)."""
        # Entries in a snapshot are committed, so they match any leader's.
        raise NotImplementedError("Log.matches is not implemented")

    def go_back(self, index: int) -> int:
        """Return the `nextIndex` to suggest after a mismatch at `index`.

        Skipping a whole term at once saves the leader round trips (end of §5.3).
        """
        raise NotImplementedError("Log.go_back is not implemented")

    # ---- writing: first to disk, then to memory --------------------------------------------------

    def vote(self, term: int, candidate: str | None) -> None:
        """Set `current_term` and `voted_for` together. None means no vote in this term yet."""
        raise NotImplementedError("Log.vote is not implemented")

    def append(self, entry: Entry) -> None:
        """Add an entry at the end of the log."""
        raise NotImplementedError("Log.append is not implemented")

    def merge(self, index: int, entries: Sequence[Entry]) -> None:
        """Store the leader's entries after `index`, truncating the log only at a conflict (§5.3)."""
        raise NotImplementedError("Log.merge is not implemented")

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot (§7)."""
        raise NotImplementedError("Log.compact is not implemented")

    def install(self, index: int, term: int, snapshot: str) -> None:
        """Install the leader's snapshot (§7).

        If the log contains the snapshot's last entry, keep the entries after it.
        """
        raise NotImplementedError("Log.install is not implemented")

    @property
    def size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        # A snapshot encoded as JSON has more bytes than it has characters.
        raise NotImplementedError("Log.size is not implemented")

    # your own methods
    # Your code here.


# Your code here.
