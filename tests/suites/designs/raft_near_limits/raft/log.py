"""Each entry has a record of its own, with its index; what stands later in the journal counts."""

import json
from typing import Any

from labs.node import Disk, Unavailable
from raft.journal import Journal
from raft.messages import Entry


class Log:
    """The entries by their index; index `base` is the last that the snapshot holds."""

    def __init__(self, disk: Disk) -> None:
        self.term, self.vote = 0, ""
        self.base, self.base_term, self.snapshot = 0, 0, ""
        self.entries: dict[int, Entry] = {}
        self.journal = Journal(disk)
        self.clean = True  # the journal holds this and nothing else
        for record in self.journal.records:
            self.read(**record)

    def read(
        self,
        term: int | None = None,
        vote: str = "",
        base: list[Any] | None = None,
        put: tuple[int, list[Any]] | None = None,
    ) -> None:
        if term is not None:
            self.term, self.vote = term, vote
        if base is not None:
            self.base, self.base_term, self.snapshot = base
            self.entries = {}
        if put is not None:
            index, entries = put
            self.entries = {n: entry for n, entry in self.entries.items() if n < index}
            self.entries |= {n: Entry(*entry) for n, entry in enumerate(entries, index)}

    def write(self, **record: Any) -> None:
        clean, self.clean = self.clean, False
        if clean:
            self.journal.append(record)
        else:
            self.journal.replace([*self.all(), record])
        self.clean = True
        self.read(**record)

    def all(self) -> list[dict[str, Any]]:
        base = [self.base, self.base_term, self.snapshot]
        entries = [[entry.term, entry.command] for entry in self.entries.values()]
        return [
            {"term": self.term, "vote": self.vote, "base": base, "put": [self.base + 1, entries]}
        ]

    def begin(self, index: int, term: int, snapshot: str) -> None:
        """Have a snapshot, and of the entries those that follow it and fit."""
        old = self.base, self.base_term, self.snapshot, self.entries
        fits = index <= self.last and self.term_at(index) == term
        self.entries = {n: entry for n, entry in self.entries.items() if fits and n > index}
        self.base, self.base_term, self.snapshot = index, term, snapshot
        try:
            self.journal.replace(self.all())
            self.clean = True
        except Unavailable:
            self.base, self.base_term, self.snapshot, self.entries = old
            self.clean = False
            raise

    @property
    def last(self) -> int:
        return self.base + len(self.entries)

    def term_at(self, index: int) -> int:
        return self.entries[index].term if index > self.base else self.base_term

    def slice(self, first: int, last: int) -> tuple[Entry, ...]:
        return tuple(self.entries[n] for n in range(first, last + 1))

    @property
    def size(self) -> int:
        return self.journal.size - len(json.dumps(self.snapshot))
