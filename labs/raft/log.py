"""A server's persistent state: its term, vote, log entries and snapshot.

Only `raft.py` uses this file, so its design is a suggestion: you may change or remove any method.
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

    Parts 3A and 3B keep it in memory. From part 3C on, a method that changes the state returns only
    after the change is durable. From part 3D on, `snapshot` replaces the entries up to and including
    `snapshot_index`; until then, there is no snapshot.
    """

    def __init__(self, disk: Disk) -> None:
        self.current_term = 0
        self.voted_for: str | None = None
        self.snapshot_index, self.snapshot_term, self.snapshot = 0, 0, ""
        # Step 3A.1 adds nothing here. 3B.1 adds entries, and 3C.1 the disk.
        raise NotImplementedError("Log.__init__ is not implemented")

    # ---- reading ---------------------------------------------------------------------------------

    @property
    def last_index(self) -> int:
        """The index of the last entry, or 0 if there has never been one."""
        # Step 3B.1.
        raise NotImplementedError("Log.last_index is not implemented")

    @property
    def last_term(self) -> int:
        """The term of the last entry, or 0 if there has never been one."""
        # Step 3B.1.
        raise NotImplementedError("Log.last_term is not implemented")

    def __getitem__(self, index: int) -> Entry:
        """Return the entry at `index`. From part 3D on, it must be after the snapshot."""
        # Step 3B.1.
        raise NotImplementedError("Log.__getitem__ is not implemented")

    def after(self, index: int) -> tuple[Entry, ...]:
        """Return all entries after `index`."""
        # Step 3B.1.
        raise NotImplementedError("Log.after is not implemented")

    def term_at(self, index: int) -> int:
        """Return the term of the entry at `index`. From part 3D on, it may end the snapshot."""
        # Step 3B.1.
        raise NotImplementedError("Log.term_at is not implemented")

    def matches(self, index: int, term: int) -> bool:
        """Return whether the entry at `index` exists and has this term (the consistency check)."""
        # Step 3B.3. From step 3D.2 on, `index` may be inside the snapshot.
        raise NotImplementedError("Log.matches is not implemented")

    def go_back(self, index: int) -> int:
        """Return the `nextIndex` to suggest after a mismatch at `index` (end of §5.3)."""
        # Step 3B.3.
        raise NotImplementedError("Log.go_back is not implemented")

    # ---- writing ---------------------------------------------------------------------------------

    def vote(self, term: int, candidate: str | None) -> None:
        """Set `current_term` and `voted_for` together. None means no vote in this term yet."""
        # Step 3A.1.
        raise NotImplementedError("Log.vote is not implemented")

    def append(self, entry: Entry) -> None:
        """Add an entry at the end of the log."""
        # Step 3B.1.
        raise NotImplementedError("Log.append is not implemented")

    def merge(self, index: int, entries: Sequence[Entry]) -> None:
        """Store the leader's entries after `index` (Figure 2, AppendEntries RPC)."""
        # Step 3B.3.
        raise NotImplementedError("Log.merge is not implemented")

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot (§7)."""
        # Step 3D.1.
        raise NotImplementedError("Log.compact is not implemented")

    def install(self, index: int, term: int, snapshot: str) -> None:
        """Install the leader's snapshot, whose last entry has this index and term (Figure 13)."""
        # Step 3D.2.
        raise NotImplementedError("Log.install is not implemented")

    @property
    def size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        # Step 3D.4. A snapshot as JSON has more bytes than it has characters.
        raise NotImplementedError("Log.size is not implemented")

    # your own methods
    # Your code here.


# Your code here.
