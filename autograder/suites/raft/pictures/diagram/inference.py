"""Inference of a group's terms and logs from its messages and its state machines' notifications.

The grader never sees a log. A follower is assumed to have an entry from the arrival of the request
that it acknowledges, a leader to have the entries that it sends, and a candidate's log to end where
its `RequestVote` says.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import Any

from autograder.base.wording import short
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Entry,
    Installed,
    InstallSnapshot,
    RequestOrReply,
    RequestVote,
    Vote,
)
from autograder.suites.raft.pictures.diagram.history import (
    MAX_INDEX,
    UNKNOWN,
    EntryPeriod,
    GroupHistory,
    LostEntry,
    TermPeriod,
    _is_same_entry,
)
from autograder.testkit import Event, Message, NodeFault


class LogTracker:
    """A model of the servers' logs that records when entries are added, deleted and applied."""

    def __init__(self, group: GroupHistory) -> None:
        self.group = group
        self._logs: dict[str, dict[int, EntryPeriod]] = {}
        self._doubted: dict[str, set[int]] = {}  # the indexes of each server's doubtful entries
        self._submitted: dict[tuple[str, str], int] = {}  # when each server received each command
        self._commands: dict[tuple[int, int], Any] = {}  # by index and term
        # by index, the first apply and its server
        self._applied: dict[int, tuple[EntryPeriod, str]] = {}

    def on_submit(self, now: int, server: str, command: str) -> None:
        """Record a submitted command. If the server is the leader, the entry dates from this time."""
        self._submitted[server, command] = now

    def on_append_sent(self, now: int, server: str, request: AppendEntries) -> None:
        """Record that a leader has the entries that it sends, and the one before them."""
        self._add_entries(now, server, request, own=True)
        self._commit_no_ops(now, server, request.leader_commit)

    def on_snapshot_sent(self, now: int, server: str, index: int, term: int) -> None:
        """Record that a leader has the last entry of the snapshot that it sends."""
        self._put(now, server, index, Entry(term, UNKNOWN))

    def on_append_accepted(self, at: int, server: str, leader: str, request: AppendEntries) -> None:
        """Record that a follower's log matches the leader's up to the end of the request."""
        self._copy_prefix(at, server, leader, request.prev_log_index)
        self._add_entries(at, server, request)
        self._confirm(at, server, request.last[0])
        self._commit_no_ops(at, server, min(request.leader_commit, request.last[0]))

    def on_append_rejected(self, at: int, server: str, index: int, term: int) -> None:
        """Record that a follower lacks an entry. If it had the entry before, it has lost it."""
        if _is_same_entry(self._logs.get(server, {}).get(index), Entry(term, None)):
            self._delete(at, server, index)
            self._doubt(at, server)

    def on_request_vote(self, at: int, server: str, index: int, term: int) -> None:
        """Note the last entry of a candidate's log, which its `RequestVote` names."""
        log = self._logs.setdefault(server, {})
        contradicts = index in log and not _is_same_entry(log[index], Entry(term, None))
        self._delete(at, server, index + 1)
        if contradicts:
            self._doubt(at, server)
        if index:
            self._put(at, server, index, Entry(term, UNKNOWN))
        if not contradicts:
            self._confirm(at, server, index)

    def on_snapshot_installed(
        self, at: int, server: str, leader: str, index: int, term: int
    ) -> None:
        """Note an acknowledged snapshot. Unless the log has its last entry, it replaces the log."""
        log, leader_log = self._logs.get(server, {}), self._logs.get(leader, {})
        if not _is_same_entry(log.get(index), Entry(term, None)):
            for copy in [*log.values()]:
                applied_before = copy.applied is not None and copy.applied < at
                shared = _is_same_entry(leader_log.get(copy.index), copy.entry)
                if copy.index < index and not applied_before and not shared:
                    copy.end, copy.applied = max(at, copy.begin), None
                    del log[copy.index]
        self._copy_prefix(at, server, leader, index)

    def _doubt(self, at: int, server: str) -> None:
        """Mark a server's unapplied entries as possibly lost, after it turned out to lack one entry."""
        for copy in [*self._logs[server].values()]:
            if copy.applied is None and not copy.doubtful:
                self._set_doubtful(at, copy, doubtful=True)
                self._doubted.setdefault(server, set()).add(copy.index)

    def _confirm(self, at: int, server: str, index: int) -> None:
        """Clear the possibly-lost mark (`doubtful`) from a server's entries up to `index`."""
        doubted = self._doubted.get(server, set())
        for number in sorted(i for i in doubted if i <= index):
            doubted.remove(number)
            if (copy := self._logs[server].get(number)) and copy.doubtful:
                self._set_doubtful(at, copy, doubtful=False)

    def _set_doubtful(self, at: int, copy: EntryPeriod, doubtful: bool) -> None:
        copy.end = max(at, copy.begin)
        new = EntryPeriod(copy.server, copy.index, copy.entry, copy.end, doubtful=doubtful)
        self._logs[copy.server][copy.index] = new
        self.group.entries.append(new)
        self.group.copies[copy.index, copy.entry.term].append(new)

    def _add_entries(self, at: int, server: str, request: AppendEntries, own: bool = False) -> None:
        """Add a request's entries, and the one before them, to a server's log."""
        index = request.prev_log_index
        if index:
            self._put(at, server, index, Entry(request.prev_log_term, UNKNOWN))
        for number, entry in enumerate(request.entries, index + 1):
            since = self._submitted.get((server, short(entry.command)), at) if own else at
            self._put(since if entry.term == request.term else at, server, number, entry)

    def _copy_prefix(self, at: int, server: str, leader: str, index: int) -> None:
        """Copy the leader's known entries up to `index`, since the two logs match up to there."""
        leader_log, own, missing = self._logs.get(leader, {}), self._logs.get(server, {}), []
        while index in leader_log and not _is_same_entry(own.get(index), leader_log[index].entry):
            missing.append(index)
            index -= 1
        for number in reversed(missing):
            self._put(at, server, number, leader_log[number].entry)

    def _put(self, at: int, server: str, index: int, entry: Entry) -> None:
        """Store an entry. A conflicting entry is deleted together with all that follow it."""
        log = self._logs.setdefault(server, {})
        existing, key = log.get(index), (index, entry.term)
        if entry.command != UNKNOWN:
            self._commands[key] = entry.command
        elif key in self._commands:
            entry = Entry(entry.term, self._commands[key])
        if existing is not None and existing.entry.term == entry.term:
            if existing.entry.command == UNKNOWN:
                existing.entry = entry
            return
        if existing is not None:
            self._delete(at, server, index)
        log[index] = EntryPeriod(server, index, entry, at)
        self.group.entries.append(log[index])
        self.group.copies.setdefault(key, []).append(log[index])

    def _delete(self, at: int, server: str, index: int) -> None:
        """Delete the entry at `index` and all that follow it."""
        log = self._logs[server]
        for number in sorted(i for i in log if i >= index):
            copy = log.pop(number)
            copy.end = max(at, copy.begin)
            first, by = self._applied.get(number, (None, ""))
            if first is not None and _is_same_entry(first, copy.entry):
                self.group.losses.append(LostEntry(at, server, number, copy.entry.command, by))

    def _commit_no_ops(self, now: int, server: str, index: int) -> None:
        """Mark the no-op entries that end at `index` as applied, since no state machine reports them."""
        log = self._logs.get(server, {})
        while (copy := log.get(index)) and copy.entry.command is None and copy.applied is None:
            copy.applied = now
            index -= 1

    def on_notification(self, now: int, server: str, notification: list[Any]) -> None:
        """Record that a state machine applied an entry or restored a snapshot."""
        match notification:
            case ["applied", int(index), int(term), command] if 0 < index <= MAX_INDEX:
                self._put(now, server, index, Entry(term, command))
                self._confirm(now, server, index)
                copy = self._logs[server][index]
                copy.applied = copy.applied or now
                self._applied.setdefault(index, (copy, server))
                self._commit_no_ops(now, server, index - 1)
            case ["restored", int(index), _]:
                for number, copy in self._logs.get(server, {}).items():
                    if number <= index:
                        copy.applied = copy.applied or now


def infer_history(events: Sequence[Event]) -> GroupHistory:
    """Infer a group's history from a trace. It has no servers if the trace has no Raft messages."""
    reader = TraceReader()
    for event in events:
        reader.read(event)
    return reader.group


def _decode_rpc(message: Message) -> RequestOrReply | None:
    """Decode a Raft message. Return None for other messages and for implausible indexes or terms."""
    try:
        body = wire.read(message)
    except NodeFault:
        return None
    names = "term", "prev_log_index", "last_included_index", "last_log_index"
    fields = (getattr(body, name, 0) for name in names)
    return body if all(0 <= number <= MAX_INDEX for number in fields) else None


class TraceReader:
    """A reader that builds a `GroupHistory` from a trace, one event at a time."""

    def __init__(self) -> None:
        self.group = GroupHistory()
        self.logs = LogTracker(self.group)
        self._periods: dict[str, TermPeriod] = {}
        self._requests: dict[tuple[str, int | None], int] = {}
        self._arrived: dict[int, int] = {}  # arrival times by message number
        self._votes: dict[tuple[str, int], list[str]] = {}  # by candidate and term

    def read(self, event: Event) -> None:
        """Update the history with the next event."""
        match event.kind:
            case "send" if event.message is not None:
                self._on_send(event.now, event.message)
            case "deliver" if event.message is not None:
                self._on_deliver(event.now, event.message)
            case "ask" if event.call and event.call.name == "submit" and event.call.args:
                self.logs.on_submit(event.now, event.node, short(event.call.args[0]))
            case "told":
                self.logs.on_notification(event.now, event.node, event.notification)
            case "start":
                self.group.started.add(event.node)
                self.group.sizes[event.node] = len(event.peers)
            case "crash":
                self._end_period(event.now, event.node)

    def _on_send(self, now: int, message: Message) -> None:
        body = _decode_rpc(message)
        if body is None:
            return
        group, server = self.group, message.src
        group.servers.update((server, message.dest))
        group.bodies[message.number] = body
        self._update_term(now, server, body)
        if message.in_reply_to is None:
            self._requests[server, message.msg_id] = message.number
            if isinstance(body, AppendEntries):
                self.logs.on_append_sent(now, server, body)
            elif isinstance(body, InstallSnapshot):
                self.logs.on_snapshot_sent(now, server, *body.last)
            elif isinstance(body, RequestVote) and server in group.started:
                self.logs.on_request_vote(now, server, body.last_log_index, body.last_log_term)
            return
        number = self._requests.get((message.dest, message.in_reply_to))
        if number is not None:
            group.request_of[message.number] = number
            self._on_reply(self._arrived.get(number, now), message, group.bodies[number], body)

    def _on_deliver(self, now: int, message: Message) -> None:
        self._arrived[message.number] = now
        body, period = self.group.bodies.get(message.number), self._periods.get(message.dest)
        origin = self.group.bodies.get(self.group.request_of.get(message.number, message.number))
        if origin is not None and period is not None and origin.term < period.term:
            self.group.stale.add(message.number)
        match body:
            case Vote(term=term, vote_granted=True):
                self._votes.setdefault((message.dest, term), []).append(message.src)

    def _on_reply(
        self, at: int, message: Message, request: RequestOrReply, reply: RequestOrReply
    ) -> None:
        """Update the inferred logs from a reply. `at` is the time at which its request arrived."""
        server, leader = message.src, message.dest
        match request, reply:
            case AppendEntries(), Appended(success=True):
                self.logs.on_append_accepted(at, server, leader, request)
            case AppendEntries(), Appended() if reply.term == request.term:
                self.logs.on_append_rejected(
                    at, server, request.prev_log_index, request.prev_log_term
                )
            case InstallSnapshot(), Installed() if reply.term == request.term:
                self.logs.on_snapshot_installed(at, server, leader, *request.last)

    def _update_term(self, now: int, server: str, body: RequestOrReply) -> None:
        """Update a server's term and role from a message that it sent."""
        last = self._periods.get(server)
        if last is not None and body.term < last.term:
            return  # terms never decrease
        leads = isinstance(body, AppendEntries | InstallSnapshot)
        if last is not None and body.term == last.term:
            follows = isinstance(body, Appended) and body.success
            leads = leads or (last.leads and not follows)
            if leads == last.leads:
                return
        self._end_period(now, server)
        voters = [*dict.fromkeys(self._votes.get((server, body.term), ()))] if leads else []
        self._periods[server] = TermPeriod(server, body.term, leads, now, None, voters)
        self.group.periods.append(self._periods[server])

    def _end_period(self, now: int, server: str) -> None:
        last = self._periods.pop(server, None)
        if last is not None:
            last.end = now
