"""The model of a server's log, as far as its messages and its state machine prove it.

An entry is confirmed when the server accepts, sends, acknowledges or applies it. By Log Matching, that
also confirms the entries before it. A crash makes all entries unconfirmed, because the server may not
have saved them.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Any, NamedTuple

from autograder.suites.raft.harness.wire import AppendEntries, InstallSnapshot

Place = tuple[int, int]  # an index and a term
UNSEEN = object()  # the command of an entry that no message has carried yet


class LogEntry(NamedTuple):
    """An entry with its index. The command of a no-op is None."""

    number: int
    term: int
    command: Any

    @property
    def place(self) -> Place:
        """The index and term, which identify the entry in all logs."""
        return self.number, self.term


@dataclass
class Copy:
    """An entry in one server's log.

    Attributes:
        entry: The entry.
        is_durable: Whether the server has sent or acknowledged it, and so must keep it on disk.
        is_confirmed: Whether the server is known to have it.
        predates_crash: Whether the server has crashed since it last confirmed the entry.
    """

    entry: LogEntry
    is_durable: bool
    is_confirmed: bool = True
    predates_crash: bool = False


class KnownEntries:
    """All entries that have appeared in a group, each with its predecessor if that is known."""

    def __init__(self) -> None:
        self._entries: dict[Place, LogEntry] = {}
        self._previous: dict[Place, Place] = {}

    def add(self, entry: LogEntry, previous: Place | None) -> None:
        """Record an entry."""
        self._entries[entry.place] = entry
        if previous is not None:
            self._previous[entry.place] = previous

    def add_request(self, request: AppendEntries) -> None:
        """Record the entries of a request."""
        previous = request.prev_log_index, request.prev_log_term
        for entry in entries_of(request):
            self.add(entry, previous)
            previous = entry.place

    def back_from(self, last: Place) -> Iterator[LogEntry]:
        """Yield the entries of any log that ends at `last`, from the end, as far as they are known."""
        place: Place | None = last
        while place is not None and place[0] > 0:
            yield self._entries.get(place) or LogEntry(*place, UNSEEN)
            place = self._previous.get(place)


def entries_of(request: AppendEntries) -> list[LogEntry]:
    """Return a request's entries with their indexes."""
    numbered = enumerate(request.entries, request.prev_log_index + 1)
    return [LogEntry(index, each.term, each.command) for index, each in numbered]


class Log:
    """One server's log. A scripted peer has none, so its log is whatever its latest messages claim.

    Attributes:
        copies: The entries by index, including those that the snapshot has replaced.
        snapshot: The last index of the snapshot, or 0.
        is_snapshot_confirmed: Whether the server is known to have that snapshot.
        applied: The last index that the state machine has received since the server started.
        led: The terms in which the server has been the leader.
        committed: The highest commit index that the server has sent or accepted for its own entries.
        end: The highest index in `copies`, or 0.
        version: A number that grows with each change.
        changed: The indexes whose copies have changed. A reader may clear it.
    """

    def __init__(self, known: KnownEntries, *, is_scripted: bool = False) -> None:
        self.copies: dict[int, Copy] = {}
        self.snapshot, self.is_snapshot_confirmed = 0, False
        self.applied = self.committed = self.end = self.version = 0
        self.changed: set[int] = set()
        self.led: set[int] = set()
        self._known, self._is_scripted = known, is_scripted
        self._ever_stored: set[Place] = set()
        self._unanswered: dict[int, set[Place]] = {}  # the entries of each request, by its number
        self._appending: dict[int, list[LogEntry]] = {}  # those that fit, since the last crash

    def has(self, place: Place) -> bool:
        """Return whether the log has an entry, confirmed or not."""
        return place[0] in self.copies and self.copies[place[0]].entry.place == place

    def has_stored(self, place: Place) -> bool:
        """Return whether the server has confirmed an entry, even if it has crashed since."""
        copy = self.copies.get(place[0])
        return copy is not None and self.has(place) and (copy.is_confirmed or copy.is_durable)

    def conflicts_with(self, place: Place) -> bool:
        """Return whether the log has an entry of another term at this index."""
        return place[0] in self.copies and not self.has(place)

    def receive(self, number: int, request: AppendEntries | InstallSnapshot) -> None:
        """Note the arrival of a request, which the server may save and then crash without a reply."""
        if isinstance(request, AppendEntries):
            places = [each.place for each in entries_of(request)]
            previous = request.prev_log_index, request.prev_log_term
            conflict = next((e[0] for e in [previous, *places] if self.conflicts_with(e)), None)
            if conflict is None and (previous[0] == 0 or self.has(previous)):
                self._appending[number] = entries_of(request)
        else:
            places = [each.place for each in self._known.back_from(request.last)]
            conflict = None if self.has(request.last) else self.applied + 1
        self._unanswered[number] = {*places}
        for copy in () if conflict is None else self._from(conflict):
            copy.is_durable = False  # the request allows the server to delete it

    def note_reply(self, number: int) -> None:
        """Note that the server has replied to a request."""
        self._unanswered.pop(number, None)
        self._appending.pop(number, None)

    def store(self, entries: Iterable[LogEntry], *, is_durable: bool) -> list[Copy]:
        """Confirm entries, and return the copies that they overwrite."""
        overwritten = []
        for entry in entries:
            if self.conflicts_with(entry.place):
                overwritten += self._delete_from(entry.number)
            old = self.copies.get(entry.number)
            new = Copy(entry, is_durable or (old is not None and old.is_durable))
            if new != old:
                self._put(new)
                self._ever_stored.add(entry.place)
        return overwritten

    def confirm_up_to(self, last: Place, *, is_durable: bool) -> list[Copy]:
        """Confirm the entry that the server has named and those before it. Return any lost copies.

        A wrong server may name an entry that it cannot have, for example one that had been overwritten
        before its restart. Log Matching then proves nothing, so no entry is confirmed.
        """
        entries = []
        for entry in self._known.back_from(last):
            copy = self.copies[entry.number] if self.has(entry.place) else None
            if self._is_in_snapshot(entry.number) or (
                copy and copy.is_confirmed and copy.is_durable >= is_durable
            ):
                break
            entries.append(entry)
        if self._is_scripted or all(self._may_have(each.place) for each in entries):
            self.store(reversed(entries), is_durable=is_durable)
            return []
        conflicts = [each.number for each in entries if self.conflicts_with(each.place)]
        return self.deny_from(min(conflicts)) if conflicts else []

    def deny_from(self, index: int) -> list[Copy]:
        """Note that the server denies having the entries from `index` on. Return the lost copies.

        If it has acknowledged them and not crashed since, its message may be wrong instead of its log.
        The entries then only become unconfirmed.
        """
        denied = self._from(index)
        is_doubtful = any(each.is_durable and not each.predates_crash for each in denied)
        if not self._is_scripted and (is_doubtful or self._is_in_snapshot(index)):
            self._doubt(denied)
            return []
        self.note_uncompacted(index)
        return self._delete_from(index)

    def crash(self) -> None:
        """Make everything unconfirmed, and add the entries that the server may have been saving."""
        for entry in (each for entries in self._appending.values() for each in entries):
            if entry.number not in self.copies:
                self._put(Copy(entry, is_durable=False))
        self._appending.clear()
        for copy in self.copies.values():
            copy.is_confirmed, copy.predates_crash = False, True
        self.applied, self.committed, self.is_snapshot_confirmed = 0, 0, False
        self.changed.update(self.copies)
        self.version += 1

    def step_down(self) -> None:
        """Doubt the entries that the leader has never sent, since it may have only buffered them."""
        self._doubt(each for each in self.copies.values() if not each.is_durable)

    def note_applied(self, index: int) -> None:
        """Note that the state machine has reached an index."""
        self.applied = index
        self.version += 1

    def note_committed(self, index: int) -> None:
        """Note a commit index that the server has sent or accepted."""
        self.version += index != self.committed
        self.committed = index

    def note_snapshot(self, index: int, *, is_confirmed: bool = True) -> None:
        """Note a snapshot that replaces the entries up to `index`."""
        self.snapshot, self.is_snapshot_confirmed = index, is_confirmed
        self.version += 1

    def note_uncompacted(self, index: int) -> None:
        """Drop an unconfirmed snapshot if it covers an index that evidently is in no snapshot."""
        if index <= self.snapshot and (self._is_scripted or not self.is_snapshot_confirmed):
            self.note_snapshot(0, is_confirmed=False)

    def install(self, last: Place) -> list[Copy]:
        """Adopt a leader's snapshot as in Figure 13, and return the copies that it overwrites."""
        entries = [*self._known.back_from(last)][::-1]
        discarded = []
        if not self.has(last):
            discarded = self._delete_from(last[0] + 1)
            # No message has shown whether the snapshot has the entries before the known ones.
            known = entries[0].number if entries else 0
            self._doubt(e for e in self._from(self.applied + 1) if e.entry.number < known)
        self.note_snapshot(last[0])
        return self.store(entries, is_durable=False) + discarded

    def _may_have(self, place: Place) -> bool:
        is_own = place[1] in self.led and place not in self._ever_stored
        if self.has(place) or (is_own and place[0] not in self.copies):
            return True
        return any(place in each for each in self._unanswered.values())

    def _is_in_snapshot(self, index: int) -> bool:
        return self.is_snapshot_confirmed and index <= self.snapshot

    def _from(self, index: int) -> list[Copy]:
        is_sparse = self.end - index > len(self.copies)
        indexes = sorted(self.copies) if is_sparse else range(index, self.end + 1)
        return [self.copies[each] for each in indexes if each >= index and each in self.copies]

    def _put(self, copy: Copy) -> None:
        index = copy.entry.number
        self.copies[index], self.end = copy, max(self.end, index)
        self.changed.add(index)
        self.version += 1

    def _delete_from(self, index: int) -> list[Copy]:
        deleted = [self.copies.pop(each.entry.number) for each in self._from(index)]
        self.changed.update(each.entry.number for each in deleted)
        self.version += len(deleted)
        if deleted:
            self.end = index - 1 if index - 1 in self.copies else max(self.copies, default=0)
        return deleted

    def _doubt(self, copies: Iterable[Copy]) -> None:
        for copy in copies:
            self.version += copy.is_confirmed
            copy.is_confirmed = False
            self.changed.add(copy.entry.number)
