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
        # BEGIN SOLUTION: Step 3A.1 adds nothing here. 3B.1 adds entries, and 3C.1 the disk.
        self._entries: list[Entry] = []  # the entries after the snapshot
        self._snapshot_size = 0  # bytes on disk
        self._journal = Journal(disk)
        for record in self._journal.records:
            self._replay(record)
        # END SOLUTION

    # ---- reading ---------------------------------------------------------------------------------

    @property
    def last_index(self) -> int:
        """The index of the last entry, or 0 if there has never been one."""
        # BEGIN SOLUTION: Step 3B.1.
        return self.snapshot_index + len(self._entries)
        # END SOLUTION

    @property
    def last_term(self) -> int:
        """The term of the last entry, or 0 if there has never been one."""
        # BEGIN SOLUTION: Step 3B.1.
        return self.term_at(self.last_index)
        # END SOLUTION

    def __getitem__(self, index: int) -> Entry:
        """Return the entry at `index`. From part 3D on, it must be after the snapshot."""
        # BEGIN SOLUTION: Step 3B.1.
        return self._entries[index - self.snapshot_index - 1]
        # END SOLUTION

    def after(self, index: int) -> tuple[Entry, ...]:
        """Return all entries after `index`."""
        # BEGIN SOLUTION: Step 3B.1.
        return tuple(self._entries[index - self.snapshot_index :])
        # END SOLUTION

    def term_at(self, index: int) -> int:
        """Return the term of the entry at `index`. From part 3D on, it may end the snapshot."""
        # BEGIN SOLUTION: Step 3B.1.
        return self[index].term if index > self.snapshot_index else self.snapshot_term
        # END SOLUTION

    def matches(self, index: int, term: int) -> bool:
        """Return whether the entry at `index` exists and has this term (the consistency check)."""
        # BEGIN SOLUTION: Step 3B.3. From step 3D.2 on, `index` may be inside the snapshot.
        # Entries in a snapshot are committed, so they match any leader's.
        if index < self.snapshot_index:
            return True
        return index <= self.last_index and self.term_at(index) == term
        # END SOLUTION

    def go_back(self, index: int) -> int:
        """Return the `nextIndex` to suggest after a mismatch at `index` (end of §5.3)."""
        # BEGIN SOLUTION: Step 3B.3.
        if index > self.last_index:
            return self.last_index + 1
        # Skipping a whole term at once saves the leader round trips.
        while index > self.snapshot_index + 1 and self.term_at(index - 1) == self.term_at(index):
            index -= 1
        return index
        # END SOLUTION

    # ---- writing ---------------------------------------------------------------------------------

    def vote(self, term: int, candidate: str | None) -> None:
        """Set `current_term` and `voted_for` together. None means no vote in this term yet."""
        # BEGIN SOLUTION: Step 3A.1.
        self._persist({"term": term, "vote": candidate})
        # END SOLUTION

    def append(self, entry: Entry) -> None:
        """Add an entry at the end of the log."""
        # BEGIN SOLUTION: Step 3B.1.
        self._write(self.last_index, [entry])
        # END SOLUTION

    def merge(self, index: int, entries: Sequence[Entry]) -> None:
        """Store the leader's entries after `index` (Figure 2, AppendEntries RPC)."""
        # BEGIN SOLUTION: Step 3B.3.
        # Truncate only at a conflict, because a late request must not delete newer entries.
        for n, entry in enumerate(entries):
            if not self.matches(index + n + 1, entry.term):
                self._write(index + n, entries[n:])
                return
        # END SOLUTION

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot (§7)."""
        # BEGIN SOLUTION: Step 3D.1.
        self._rewrite(index, self.term_at(index), snapshot, self.after(index))
        # END SOLUTION

    def install(self, index: int, term: int, snapshot: str) -> None:
        """Install the leader's snapshot, whose last entry has this index and term (Figure 13)."""
        # BEGIN SOLUTION: Step 3D.2.
        self._rewrite(index, term, snapshot, self.after(index) if self.matches(index, term) else ())
        # END SOLUTION

    @property
    def size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        # BEGIN SOLUTION: Step 3D.4. A snapshot as JSON has more bytes than it has characters.
        return self._journal.size - self._snapshot_size
        # END SOLUTION

    # BEGIN SOLUTION: your own methods
    def _write(self, index: int, entries: Sequence[Entry]) -> None:
        """Replace everything after `index` with these entries."""
        self._persist({"after": index, "entries": _encode(entries)})

    def _rewrite(self, index: int, term: int, snapshot: str, entries: Sequence[Entry]) -> None:
        """Replace the journal atomically, so that no crash separates the snapshot from the log."""
        records: list[dict[str, Any]] = [
            {"snapshot": snapshot, "index": index, "term": term},
            {"term": self.current_term, "vote": self.voted_for},
            {"after": index, "entries": _encode(entries)},
        ]
        self._journal.replace(records)
        for record in records:
            self._replay(record)

    def _persist(self, record: dict[str, Any]) -> None:
        """Write to disk first and then to memory, so that a failed write changes nothing."""
        self._journal.append(record)
        self._replay(record)

    def _replay(self, record: dict[str, Any]) -> None:
        """Apply a journal record to the state in memory."""
        match record:
            case {"snapshot": snapshot, "index": index, "term": term}:
                self.snapshot, self.snapshot_index, self.snapshot_term = snapshot, index, term
                self._snapshot_size = len(json.dumps(snapshot))
                self._entries = []
            case {"term": term, "vote": candidate}:
                self.current_term, self.voted_for = term, candidate
            case {"after": index, "entries": entries}:
                del self._entries[index - self.snapshot_index :]
                self._entries += [Entry(*entry) for entry in entries]

    # END SOLUTION


# BEGIN SOLUTION
def _encode(entries: Sequence[Entry]) -> list[list[Any]]:
    """Convert entries to JSON values for the journal."""
    return [[entry.term, entry.command] for entry in entries]


# END SOLUTION
