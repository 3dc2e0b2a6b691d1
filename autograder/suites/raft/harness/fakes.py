"""Fake Raft peers: the log of a correct follower, and ready-made replies to the server's requests."""

from __future__ import annotations

import json
from collections.abc import Iterable
from dataclasses import dataclass, field
from typing import Any

import msgspec

from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.harness.wire import (
    Appended,
    Entry,
    Installed,
    InstallSnapshot,
    Reply,
    Request,
    RequestVote,
    Vote,
)

_MAX_LOG_ENTRIES = 10_000  # entries; far more than any scripted test submits


@dataclass
class Peer:
    """A model of a correct follower, which replies as Figures 2 and 13 prescribe.

    It votes for every candidate whose term is current.

    Attributes:
        entries: The whole log. Entries up to `installed` are rebuilt from a snapshot, so only the
            order of their commands is reliable.
        commit: The commit index.
        installed: The last index of the latest snapshot that replaced the log.
        term: The current term.
    """

    entries: list[Entry] = field(default_factory=list)
    commit: int = 0
    installed: int = 0
    term: int = 0

    @property
    def last(self) -> tuple[int, int]:
        """The index and term of the last entry."""
        return self.at(len(self.entries))

    @property
    def commands(self) -> list[Any]:
        """The committed commands."""
        return self.commands_up_to(self.commit)

    def at(self, index: int) -> tuple[int, int]:
        """Return the index and term of an entry."""
        return index, self.entries[index - 1].term if index else 0

    def commands_up_to(self, index: int) -> list[Any]:
        """Return the commands up to and including `index`, without no-op entries."""
        return [entry.command for entry in self.entries[:index] if entry.command is not None]

    def prefix(self, index: int, more: Iterable[Entry] = ()) -> Peer:
        """Return a peer that has this log up to `index`, followed by `more`."""
        entries = [*self.entries[:index], *more]
        return Peer(entries, min(self.commit, index), min(self.installed, index))

    def has(self, index: int, term: int) -> bool:
        """Return whether the log has this entry, or a snapshot that covers it."""
        return index < self.installed or (
            index <= len(self.entries) and self.at(index) == (index, term)
        )

    def receive(self, request: Request) -> Reply:
        """Handle a request, and return the reply."""
        current = request.term >= self.term
        self.term = max(self.term, request.term)
        if isinstance(request, RequestVote):
            return Vote(self.term, current)
        if isinstance(request, InstallSnapshot):
            if current:
                self._install(request)
            return Installed(self.term)
        previous = request.prev_log_index
        if previous < 0:
            raise req.VALID_NEXT_INDEX.broken(
                f"{request.leader_id} sent AppendEntries with prevLogIndex={previous}; expected 0 or more"
            )
        if not current or not self.has(previous, request.prev_log_term):
            return Appended(self.term, False, self._hint(previous))
        for index, entry in enumerate(request.entries, previous + 1):
            if not self.has(index, entry.term):
                self.entries[index - 1 :] = [entry]
        self.commit = max(self.commit, min(request.leader_commit, request.last[0]))
        return Appended(self.term, True)

    def _hint(self, previous: int) -> int:
        """Return the index from which the leader should retry after a rejection (end of §5.3).

        It is the index after the end of the log, or the first index of the conflicting term.
        """
        if previous > len(self.entries):
            return len(self.entries) + 1
        while previous > self.commit + 1 and self.at(previous - 1)[1] == self.at(previous)[1]:
            previous -= 1
        return previous

    def _install(self, request: InstallSnapshot) -> None:
        index, term = request.last
        if index > self.commit and not self.has(index, term):
            if index > _MAX_LOG_ENTRIES:
                raise req.TRUE_SNAPSHOT.broken(
                    f"{request.leader_id} sent a snapshot up to entry {index}, but no log in this test "
                    "is that long",
                    details={"action": "snapshot"},
                )
            commands = _read_snapshot(request)
            padding = [None] * (index - len(commands))
            self.entries = [Entry(term, command) for command in commands + padding]
            self.installed = index
        self.commit = max(self.commit, index)

    def snapshot(self, leader: str, term: int, last: tuple[int, int]) -> InstallSnapshot:
        """Return an `InstallSnapshot` request that ends at the index and term `last`.

        Where this log lacks an entry, the entry's index serves as a placeholder command.
        """
        conflicts = last[0] <= len(self.entries) and not self.has(*last)
        known = self.commit if conflicts else min(last[0], len(self.entries))
        commands = [*self.commands_up_to(known), *range(known + 1, last[0] + 1)]
        return InstallSnapshot(term, leader, *last, json.dumps(commands))


def _read_snapshot(request: InstallSnapshot) -> list[Any]:
    """Return the commands in a snapshot, or raise `AssertionError` if it is malformed."""
    try:
        return msgspec.json.decode(request.data, type=list[Any])
    except msgspec.DecodeError:
        raise req.TRUE_SNAPSHOT.broken(
            f"{request.leader_id} sent {short(request.data)} as its snapshot up to entry "
            f"{request.last_included_index}; expected the string that was passed to compact or "
            "received in InstallSnapshot",
            details={"index": request.last_included_index, "action": "snapshot"},
        ) from None
