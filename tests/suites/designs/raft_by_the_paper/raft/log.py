"""Raft's persistent state: a model-written solution from the paper and chapter."""

import json
from collections.abc import Sequence
from typing import Any

from labs.node import Disk
from raft.journal import Journal
from raft.messages import Entry


class Log:
    """The term, vote, entries and snapshot. Every change is durable when its method returns."""

    def __init__(self, disk: Disk) -> None:
        self.term = 0
        self.voted_for: str | None = None
        self.snapshot = ""
        self.snapshot_index = 0
        self._snapshot_term = 0
        self._snapshot_size = 0
        self._entries: list[Entry] = []  # those after the snapshot
        self._journal = Journal(disk)
        for record in self._journal.records:
            self._replay(record)

    @property
    def size(self) -> int:
        """The bytes in the journal, without the snapshot."""
        return self._journal.size - self._snapshot_size

    @property
    def last_index(self) -> int:
        return self.snapshot_index + len(self._entries)

    @property
    def last_term(self) -> int:
        return self.term_at(self.last_index)

    def entry(self, index: int) -> Entry:
        return self._entries[index - self.snapshot_index - 1]

    def term_at(self, index: int) -> int:
        return self._snapshot_term if index == self.snapshot_index else self.entry(index).term

    def after(self, index: int) -> tuple[Entry, ...]:
        return tuple(self._entries[index - self.snapshot_index :])

    def has(self, index: int, term: int) -> bool:
        """Return whether the log has an entry with this index and term."""
        return self.snapshot_index <= index <= self.last_index and self.term_at(index) == term

    def set_term(self, term: int, voted_for: str | None) -> None:
        self._save(_term_record(term, voted_for))

    def write(self, index: int, entries: Sequence[Entry]) -> None:
        """Replace everything from `index` on with `entries`."""
        self._save(_entries_record(index, entries))

    def set_snapshot(self, index: int, term: int, data: str) -> None:
        """Save a snapshot, and keep the entries after it if the log matches it (Figure 13)."""
        kept = self.after(index) if self.has(index, term) else ()
        records = [
            {"kind": "snapshot", "index": index, "term": term, "data": data},
            _term_record(self.term, self.voted_for),
            _entries_record(index + 1, kept),
        ]
        self._journal.replace(records)
        for record in records:
            self._replay(record)

    def _save(self, record: dict[str, Any]) -> None:
        self._journal.append(record)
        self._replay(record)

    def _replay(self, record: dict[str, Any]) -> None:
        if record["kind"] == "term":
            self.term, self.voted_for = record["term"], record["vote"]
        elif record["kind"] == "entries":
            del self._entries[record["index"] - self.snapshot_index - 1 :]
            self._entries += [Entry(term, command) for term, command in record["entries"]]
        else:
            self.snapshot_index, self._snapshot_term = record["index"], record["term"]
            self.snapshot = record["data"]
            self._snapshot_size = len(json.dumps(self.snapshot))
            self._entries = []


def _term_record(term: int, voted_for: str | None) -> dict[str, Any]:
    return {"kind": "term", "term": term, "vote": voted_for}


def _entries_record(index: int, entries: Sequence[Entry]) -> dict[str, Any]:
    pairs = [[entry.term, entry.command] for entry in entries]
    return {"kind": "entries", "index": index, "entries": pairs}
