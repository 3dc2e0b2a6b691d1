"""The state of a Raft group, as far as the trace and the servers' statuses show it."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Iterable
from dataclasses import dataclass, field
from typing import Literal, NamedTuple

from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Installed,
    InstallSnapshot,
    RequestOrReply,
    RequestVote,
    Vote,
)
from autograder.suites.raft.pictures import facts
from autograder.suites.raft.pictures.logs import (
    Copy,
    KnownEntries,
    Log,
    LogEntry,
    Place,
    entries_of,
)
from autograder.testkit import Event, Message, NodeFault

MAX_NUMBER = 10**9  # a message with a larger index or term is not read
_NUMBERS = "term", "prev_log_index", "last_included_index", "last_log_index"


class Status(NamedTuple):
    """The result of `status` in `apps/game_member.py`. A test's `look` has only the first two."""

    term: int
    leads: bool
    compacted: int = 0
    keeps_snapshot: bool = False


@dataclass
class ServerState:
    """The known state of a server.

    Attributes:
        log: Its log.
        term: Its term, or None from a crash until it reports one.
        role: Its role.
        received_term: The highest term in the messages that have reached it since it started.
        may_have_changed: An event that is set when the term or role needs a new look.
        candidacy: Its last `RequestVote`.
        won: The last term that it has won since it started.
        compacted: The last index that it was told to compact since it started.
        offered: The snapshots that it has received, by their last index.
        heard: The time of the last reply from each other server.
    """

    log: Log
    term: int | None = None
    role: Literal["follower", "candidate", "leader"] = "follower"
    received_term: int = -1
    may_have_changed: asyncio.Event = field(default_factory=asyncio.Event)
    candidacy: RequestVote | None = None
    won: int | None = None
    compacted: int = 0
    offered: dict[int, InstallSnapshot] = field(default_factory=dict)
    heard: dict[str, int] = field(default_factory=dict)


class Observer:
    """A reader of the trace that follows each server, and reports the changes to its listeners.

    Attributes:
        servers: The state of each server.
        scripted: The servers that a test plays. They need not obey any rule.
        majority: The size of a majority.
        latest_win: The election with the highest term so far.
        bodies: The decoded Raft messages, by number.
        requests: The request that each reply answers, by the reply's number.
        request_numbers: The number of that request.
        listeners: The functions that receive each fact.
    """

    def __init__(self, ids: Iterable[str], scripted: Collection[str] = ()) -> None:
        self._known = KnownEntries()
        self.servers = {id: ServerState(Log(self._known, is_scripted=id in scripted)) for id in ids}
        self.scripted = scripted
        self.majority = len(self.servers) // 2 + 1
        self.latest_win: facts.Won | None = None
        self.bodies: dict[int, RequestOrReply] = {}
        self.requests: dict[int, RequestOrReply] = {}
        self.request_numbers: dict[int, int] = {}
        self.listeners: list[Callable[[facts.Fact], None]] = []
        self._numbers: dict[tuple[str, int | None], int] = {}  # of requests, by sender and ID

    @property
    def leader(self) -> str | None:
        """The winner of the latest election, if it still is the leader."""
        won = self.latest_win
        return won.server if won and self.servers[won.server].role == "leader" else None

    def holders(self, place: Place) -> list[str]:
        """Return the servers whose logs have an entry."""
        return [id for id, server in self.servers.items() if server.log.has_stored(place)]

    def has_spread(self, leader: str, term: int) -> bool:
        """Return whether a majority has one of a leader's entries of its own term (§5.4.2)."""
        copies = self.servers[leader].log.copies.values()
        own = [each.entry.place for each in copies if each.entry.term == term]
        return bool(own) and len(self.holders(min(own))) >= self.majority

    def read(self, event: Event) -> None:
        """Follow the next event of the trace."""
        if (server := self.servers.get(event.node)) is None:
            return
        if event.message is not None and event.kind == "send":
            self._on_send(event.message)
        elif event.message is not None and event.kind == "deliver":
            self._on_deliver(event.now, event.message)
        elif event.kind == "told":
            self._on_notification(event.node, event.notification)
        elif event.kind == "start":
            server.may_have_changed.set()
        elif event.kind == "crash":
            server.log.crash()
            server.term, server.role, server.candidacy, server.won = None, "follower", None, None
            server.compacted, server.received_term = 0, -1

    def note_status(self, id: str, status: Status) -> None:
        """Follow a server's own report of its state, which overrides what its messages suggest."""
        server = self.servers[id]
        if status.leads:
            server.term, server.role = status.term, "leader"
            self._note_leader(id, status.term)
        elif server.role == "leader" or server.term != status.term:
            self._follow(id, status.term)
        if status.compacted > max(server.compacted, server.log.snapshot):
            server.compacted = status.compacted
            server.log.note_snapshot(status.compacted, is_confirmed=status.keeps_snapshot)
            if status.keeps_snapshot:
                self._report(facts.Compacted(id, status.compacted))

    def note_accepted(self, id: str, entry: LogEntry) -> None:
        """Follow a call of `submit` that has returned a place."""
        log = self.servers[id].log
        if not log.has(entry.place):
            self._lose(id, log.deny_from(entry.number), f"gave a command the index {entry.number}")
            before = log.copies.get(entry.number - 1)
            self._known.add(entry, before.entry.place if before else None)
        if not log.conflicts_with(entry.place):
            log.store([entry], is_durable=False)
        self._report(facts.Accepted(id, entry))

    def _follow(self, id: str, term: int) -> None:
        server = self.servers[id]
        has_led, server.term, server.role = server.role == "leader", term, "follower"
        if has_led:
            server.log.step_down()
            self._report(facts.SteppedDown(id))

    def _report(self, fact: facts.Fact) -> None:
        for listener in self.listeners:
            listener(fact)

    # ---- messages --------------------------------------------------------------------------------

    def _on_send(self, message: Message) -> None:
        id, server, body = message.src, self.servers[message.src], decode(message)
        if not _is_routine(server, body, is_sender=True):
            server.may_have_changed.set()
        if body is None:
            return
        self.bodies[message.number] = body
        if isinstance(body, wire.Request):
            self._numbers[id, message.msg_id] = message.number
            if id in self.scripted:
                self._on_scripted_request(id, body)
            elif isinstance(body, RequestVote):
                self._on_request_vote(id, body)
            else:
                self._on_leader_request(id, body)
        elif (number := self._numbers.get((message.dest, message.in_reply_to))) is not None:
            request = self.requests[message.number] = self.bodies[number]
            self.request_numbers[message.number] = number
            self._on_reply(id, request, body)
            server.log.note_reply(number)

    def _on_deliver(self, now: int, message: Message) -> None:
        server, body = self.servers[message.dest], self.bodies.get(message.number)
        if not _is_routine(server, body, is_sender=False):
            server.may_have_changed.set()
        if message.in_reply_to is not None:
            server.heard[message.src] = now
        if body is not None:
            server.received_term = max(server.received_term, body.term)
        if isinstance(body, AppendEntries | InstallSnapshot) and message.dest not in self.scripted:
            server.log.receive(message.number, body)
        if isinstance(body, InstallSnapshot):
            server.offered[body.last_included_index] = body
        request = self.requests.get(message.number)
        if isinstance(body, Vote) and request and body.term == request.term == server.term:
            self._report(facts.Counted(message.dest, message.src, body.term, body.vote_granted))

    def _on_scripted_request(self, id: str, request: wire.Request) -> None:
        server, log = self.servers[id], self.servers[id].log
        server.term = request.term
        server.role = "candidate" if isinstance(request, RequestVote) else "leader"
        if isinstance(request, AppendEntries):
            self._known.add_request(request)
            if request.entries:
                log.note_uncompacted(request.prev_log_index + 1)
            self._confirm_previous(id, request, "sent")
            log.store(entries_of(request), is_durable=True)
            log.note_committed(request.leader_commit)
        elif isinstance(request, InstallSnapshot):
            log.install(request.last)

    def _on_request_vote(self, id: str, request: RequestVote) -> None:
        server, last = self.servers[id], (request.last_log_index, request.last_log_term)
        if server.candidacy is not None and server.candidacy.term >= request.term:
            return
        server.candidacy = request
        if (server.term or 0) > request.term:  # a task has sent it late
            return
        if server.role == "leader":
            server.log.step_down()
        server.term, server.role = request.term, "candidate"
        self._report(facts.Campaigned(id, request.term))
        lost = server.log.deny_from(last[0] + 1)
        lost = server.log.confirm_up_to(last, is_durable=False) + lost
        self._lose(id, lost, f"sent RequestVote with lastLogIndex={last[0]}, lastLogTerm={last[1]}")

    def _on_leader_request(self, id: str, request: AppendEntries | InstallSnapshot) -> None:
        server, log = self.servers[id], self.servers[id].log
        if isinstance(request, AppendEntries):
            self._known.add_request(request)
        if (server.term or 0) > request.term:  # the log may have changed since
            return
        log.led.add(request.term)
        if isinstance(request, AppendEntries):
            self._confirm_previous(id, request, "sent")
            log.store(entries_of(request), is_durable=True)
            log.note_committed(max(log.committed, request.leader_commit))
            if request.entries:
                log.note_uncompacted(request.prev_log_index + 1)
        elif request.last_included_index >= log.snapshot:
            log.note_snapshot(request.last_included_index)
        self._note_leader(id, request.term)

    def _note_leader(self, id: str, term: int) -> None:
        server = self.servers[id]
        if server.won is None or term > server.won:
            server.term, server.role, server.won = term, "leader", term
            server.log.led.add(term)
            if self.latest_win is None or term >= self.latest_win.term:
                self.latest_win = facts.Won(id, term)
            self._report(facts.Won(id, term))

    def _on_reply(self, id: str, request: RequestOrReply, reply: RequestOrReply) -> None:
        server = self.servers[id]
        if server.term is None or reply.term > server.term or id in self.scripted:
            self._follow(id, reply.term)
        is_current = request.term == reply.term == server.term
        if is_current and server.role == "candidate" and not isinstance(reply, Vote):
            server.role = "follower"
        match request, reply:
            case RequestVote(), Vote(vote_granted=True) if request.candidate_id in self.servers:
                self._report(facts.Voted(id, request.candidate_id, request.term))
            case AppendEntries(), Appended(success=True) if reply.term >= (server.term or 0):
                self._on_acknowledgment(id, request)
            case AppendEntries(), Appended(success=False) if reply.term == request.term:
                # A follower may reject a request that begins in its snapshot, and suggest a later index.
                if request.prev_log_index >= max(reply.next_index, 1):
                    self._on_mismatch(id, (request.prev_log_index, request.prev_log_term))
            case InstallSnapshot(), Installed() if id in self.scripted and is_current:
                server.log.install(request.last)  # a real server's state machine reports it

    def _on_mismatch(self, id: str, previous: Place) -> None:
        log = self.servers[id].log
        self._report(facts.Rejected(id, previous))
        if log.has(previous):
            evidence = f"rejected AppendEntries with {wire.describe_previous(previous)}"
            self._lose(id, log.deny_from(previous[0]), evidence)

    def _on_acknowledgment(self, id: str, request: AppendEntries) -> None:
        log, entries = self.servers[id].log, entries_of(request)
        self._confirm_previous(id, request, "accepted")
        new = [each for each in entries if not log.has_stored(each.place)]
        self._overwrite(id, log.store(entries, is_durable=True), request.term)
        log.note_committed(max(log.committed, min(request.leader_commit, request.last[0])))
        if new:
            self._report(facts.Stored(id, new, request.term))

    def _confirm_previous(self, id: str, request: AppendEntries, verb: str) -> None:
        previous = request.prev_log_index, request.prev_log_term
        if lost := self.servers[id].log.confirm_up_to(previous, is_durable=True):
            self._lose(id, lost, f"{verb} AppendEntries with {wire.describe_previous(previous)}")

    # ---- state machines --------------------------------------------------------------------------

    def _on_notification(self, id: str, notification: list[object]) -> None:
        server, log = self.servers[id], self.servers[id].log
        match notification:
            case ["applied", int(index), int(term), command] if 0 < index <= MAX_NUMBER:
                entry = LogEntry(index, term, command)
                log.note_uncompacted(index)
                lost = log.confirm_up_to(entry.place, is_durable=False)
                self._lose(id, lost, f"applied {wire.describe_entry(entry.place)}")
                if not log.conflicts_with(entry.place):
                    log.store([entry], is_durable=False)
                log.note_applied(index)
                server.may_have_changed.set()  # the state machine may have taken a snapshot
                self._report(facts.Applied(id, entry))
            case ["restored", int(index), _] if 0 < index <= MAX_NUMBER:
                request = server.offered.pop(index, None)
                # A restarted server restores its own snapshot before it receives a message.
                is_from_leader = request is not None and server.received_term >= request.term
                if request is not None and index > log.snapshot:
                    self._overwrite(id, log.install(request.last), request.term)
                log.note_snapshot(index)
                log.note_applied(index)
                self._report(facts.Restored(id, index, is_from_leader))

    def _overwrite(self, id: str, copies: list[Copy], term: int) -> None:
        if copies:
            self._report(facts.Overwritten(id, [each.entry for each in copies], term))

    def _lose(self, id: str, copies: list[Copy], evidence: str) -> None:
        if copies:
            self._report(facts.Lost(id, copies, evidence))


def decode(message: Message) -> RequestOrReply | None:
    """Decode a Raft message. Return None for any other, and for one with an implausible number."""
    try:
        body = wire.read(message)
    except NodeFault:  # `Figure3` reports it
        return None
    return body if all(0 <= getattr(body, name, 0) <= MAX_NUMBER for name in _NUMBERS) else None


def _is_routine(server: ServerState, body: RequestOrReply | None, *, is_sender: bool) -> bool:
    """Return whether a message is replication that agrees with a server's known term and role."""
    if not isinstance(body, AppendEntries | Appended):
        return False
    role = "leader" if isinstance(body, AppendEntries) == is_sender else "follower"
    return (server.term, server.role) == (body.term, role)
