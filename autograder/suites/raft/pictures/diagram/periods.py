"""The observer's terms and log entries as periods of time, which a diagram draws all at once."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Sequence
from dataclasses import dataclass, field
from typing import Any

from autograder.suites.raft.harness.wire import RequestOrReply
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.finished import FinishedObserver
from autograder.suites.raft.pictures.logs import Copy, LogEntry
from autograder.testkit import Event


@dataclass
class EntryPeriod:
    """A period in which an entry is in a server's log.

    Attributes:
        server: The server.
        entry: The entry.
        begin: The time at which it appeared.
        end: The time at which it was deleted, or None.
        applied: The time at which it was first applied. For a no-op, that at which it was committed.
        doubts: The times at which it became unconfirmed and confirmed again, alternately.
    """

    server: str
    entry: LogEntry
    begin: int
    end: int | None = None
    applied: int | None = None
    doubts: list[int] = field(default_factory=list)

    @property
    def index(self) -> int:
        """The entry's index."""
        return self.entry.number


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


def history_of(events: Sequence[Event]) -> GroupHistory:
    """Observe a trace. The history has no servers if the trace has no Raft messages."""
    observer = FinishedObserver(events)
    recorder = _Recorder(observer)
    for event in events if observer.talking else ():
        recorder.read(event)
    return recorder.group


class _Recorder:
    """A reader that compares the observer's state after each event with the periods that are open."""

    def __init__(self, observer: FinishedObserver) -> None:
        self.group = GroupHistory(
            bodies=observer.bodies, request_of=observer.request_numbers,
            started={*observer.sizes}, sizes=observer.sizes,
        )  # fmt: skip
        self._observer = observer
        self._terms: dict[str, TermPeriod] = {}
        self._logs: dict[str, dict[int, EntryPeriod]] = defaultdict(dict)
        self._arrived: dict[int, int] = {}  # by message number
        self._votes: dict[tuple[str, int], list[str]] = defaultdict(list)  # by candidate and term
        self._applied: dict[int, tuple[LogEntry, str]] = {}  # by index, with the first server
        self._facts: list[facts.Fact] = []
        observer.listeners.append(self._facts.append)

    def read(self, event: Event) -> None:
        observer, at = self._observer, event.now
        observer.read(event)
        if event.node not in observer.servers:
            return
        if (message := event.message) and message.number in observer.bodies:
            self.group.servers.update((message.src, message.dest))
            if event.kind == "deliver":
                self._note_arrival(event.now, message.number, message.dest)
            # A follower's log changes when the request arrives, although only its reply shows that.
            if event.kind == "send":
                at = self._arrived.get(observer.request_numbers.get(message.number, -1), at)
        self._update_log(event.node, at)
        while self._facts:
            self._note(self._facts.pop(0), event.now)
        log = observer.servers[event.node].log
        self._commit_no_ops(event.node, log.committed, at)
        self._update_term(event.node, event.now)

    def _note_arrival(self, now: int, number: int, server: str) -> None:
        self._arrived[number] = now
        origin = self._observer.requests.get(number) or self._observer.bodies[number]
        if origin.term < (self._observer.servers[server].term or 0):
            self.group.stale.add(number)

    def _note(self, fact: facts.Fact, now: int) -> None:
        match fact:
            case facts.Counted(server, voter, term, is_granted=True):
                self._votes[server, term].append(voter)
            case facts.Applied(server, entry):
                self._applied.setdefault(entry.number, (entry, server))
                if period := self._logs[server].get(entry.number):
                    period.applied = period.applied or now
                self._commit_no_ops(server, entry.number - 1, now)
            case facts.Restored(server, last_index):
                for index, period in self._logs[server].items():
                    if index <= last_index and len(period.doubts) % 2 == 0:
                        period.applied = period.applied or now

    def _commit_no_ops(self, server: str, index: int, now: int) -> None:
        """Mark the no-op entries that end at `index` as applied, since no state machine reports them."""
        log = self._logs[server]
        while (period := log.get(index)) and period.entry.command is None and not period.applied:
            period.applied = now
            index -= 1

    def _update_log(self, server: str, at: int) -> None:
        log = self._observer.servers[server].log
        for index in sorted(log.changed):
            self._update_entry(server, index, log.copies.get(index), at)
        log.changed.clear()

    def _update_entry(self, server: str, index: int, copy: Copy | None, at: int) -> None:
        periods = self._logs[server]
        if (old := periods.get(index)) and (copy is None or copy.entry.place != old.entry.place):
            del periods[index]
            old.end = max(at, old.begin)
            applied, by = self._applied.get(index, (None, ""))
            if applied and applied.place == old.entry.place:
                self.group.losses.append(LostEntry(at, server, index, applied.command, by))
        if copy is None:
            return
        if index not in periods:
            periods[index] = EntryPeriod(server, copy.entry, at)
            self.group.entries.append(periods[index])
            self.group.copies.setdefault(copy.entry.place, []).append(periods[index])
        period = periods[index]
        period.entry = copy.entry
        if copy.is_confirmed == len(period.doubts) % 2:
            period.doubts.append(max(at, period.begin, *period.doubts[-1:]))

    def _update_term(self, id: str, now: int) -> None:
        server, last = self._observer.servers[id], self._terms.get(id)
        leads = server.role == "leader"
        if last and (last.term, last.leads) != (server.term, leads):
            self._terms.pop(id).end = now
        if id not in self._terms and server.term is not None:
            voters = [*dict.fromkeys(self._votes[id, server.term])] if leads else []
            self._terms[id] = TermPeriod(id, server.term, leads, now, None, voters)
            self.group.periods.append(self._terms[id])
