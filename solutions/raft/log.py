"""A server's persistent state: its term, vote, log entries and snapshot.

No test uses this file directly, so its design is yours. You may also keep this state in `raft.py`.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from typing import Any

from labs.node import Disk
from raft.journal import Journal
from raft.messages import Entry


class Log:
    """The persistent state of Figure 2: `currentTerm`, `votedFor` and the log, indexed from 1.

    Parts 3A and 3B keep it in memory. From part 3C on, it must survive a crash. From part 3D on, a
    snapshot replaces the log's first entries.
    """

    # BEGIN SOLUTION AND INTERFACE
    def __init__(self, disk: Disk) -> None:
        """Recover the state. A method that changes it returns only after the change is durable."""
        self.current_term = 0
        self.voted_for: str | None = None
        self.snapshot_index, self.snapshot_term, self.snapshot = 0, 0, ""
        self._entries: list[Entry] = []  # the entries after the snapshot
        self._snapshot_size = 0  # bytes on disk
        self._journal = Journal(disk)
        for record in self._journal.records:
            self._replay(record)

    # ---- reading ---------------------------------------------------------------------------------

    @property
    def last_index(self) -> int:
        """The index of the last entry, or 0 if there has never been one."""
        return self.snapshot_index + len(self._entries)

    @property
    def last_term(self) -> int:
        """The term of the last entry, or 0 if there has never been one."""
        return self.term_at(self.last_index)

    def __getitem__(self, index: int) -> Entry:
        """Return the entry at `index`, which must be after the snapshot."""
        return self._entries[index - self.snapshot_index - 1]

    def after(self, index: int) -> tuple[Entry, ...]:
        """Return all entries after `index`."""
        return tuple(self._entries[index - self.snapshot_index :])

    def term_at(self, index: int) -> int:
        """Return the term of the entry at `index`, which may be the snapshot's last."""
        return self[index].term if index > self.snapshot_index else self.snapshot_term

    def matches(self, index: int, term: int) -> bool:
        """Return whether the entry at `index` exists and has this term (the consistency check)."""
        # Entries in a snapshot are committed, so they match any leader's.
        if index < self.snapshot_index:
            return True
        return index <= self.last_index and self.term_at(index) == term

    def go_back(self, index: int) -> int:
        """Return the `nextIndex` to suggest after a mismatch at `index` (end of §5.3)."""
        if index > self.last_index:
            return self.last_index + 1
        # Skipping a whole term at once saves the leader round trips.
        while index > self.snapshot_index + 1 and self.term_at(index - 1) == self.term_at(index):
            index -= 1
        return index

    # ---- writing ---------------------------------------------------------------------------------

    def vote(self, term: int, candidate: str | None) -> None:
        """Set `current_term` and `voted_for` together. None means no vote in this term yet."""
        self._persist({"term": term, "vote": candidate})

    def append(self, entry: Entry) -> None:
        """Add an entry at the end of the log."""
        self._write(self.last_index, [entry])

    def merge(self, index: int, entries: Sequence[Entry]) -> None:
        """Store the leader's entries after `index` (Figure 2, AppendEntries RPC)."""
        # Truncate only at a conflict, because a late request must not delete newer entries.
        for n, entry in enumerate(entries):
            if not self.matches(index + n + 1, entry.term):
                self._write(index + n, entries[n:])
                return

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot (§7)."""
        self._rewrite(index, self.term_at(index), snapshot, self.after(index))

    def install(self, index: int, term: int, snapshot: str) -> None:
        """Install the leader's snapshot, whose last entry has this index and term (Figure 13)."""
        self._rewrite(index, term, snapshot, self.after(index) if self.matches(index, term) else ())

    @property
    def size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        return self._journal.size - self._snapshot_size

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
