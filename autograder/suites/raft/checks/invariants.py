"""A checker for the safety properties in Figure 3 of the Raft paper.

It observes every message that the servers send and every entry that they apply. A server's report
that it has applied an entry is not trusted: a majority must first have sent or acknowledged that
entry.

No message shows a whole log, so the checker builds one tree from all logs. Each entry is identified by its
*place*, a pair of index and term, and points to the entry before it. For example:

    (0, 0) <- (1, 1) <- (2, 1)             from the leader of term 1
                     <- (2, 3) <- (3, 3)   from the leader of term 3, which lacked (2, 1)

A server that acknowledges (3, 3) thereby *holds* (2, 3) and (1, 1) too, but not (2, 1).
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any, NamedTuple

import msgspec

from autograder.base.wording import short
from autograder.cluster.runner.violation import add_rejected
from autograder.suites.raft import requirements as req
from autograder.suites.raft.checks.livelock import LivelockDetector
from autograder.suites.raft.explanations.evidence import last_replies
from autograder.suites.raft.explanations.rejected import leadership, votes_in
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.exchanges import Exchange, exchanges
from autograder.suites.raft.harness.wire import (
    AppendEntries,
    InstallSnapshot,
    Reply,
    Request,
    RequestOrReply,
    RequestVote,
    Vote,
    accepted,
)
from autograder.testkit import Cluster, Event, Message, NodeFault, Violation

Place = tuple[int, int]  # an index and a term, which identify an entry in all logs
_LOG_START: Place = (0, 0)
_STATE_MACHINE_SAFETY = "State Machine Safety (§5.4.3)"
_EMPTY_MACHINE = "\nSince it last started, it had called neither `restore` nor `apply`."


class _SentRequest(NamedTuple):
    """A request's message, its body, and the time in microseconds at which it was sent."""

    message: Message
    body: Request
    sent: int = 0


class Figure3:
    """An observer of a group that fails the run at the first violated invariant.

    An acknowledgment with an old term counts toward a majority only if `lenient` is set.

    Attributes:
        applied: The term and command that were applied at each index.
        machines: The state machine of each server.
        last_led: The time at which each server last sent a request as the leader.
    """

    def __init__(
        self, cluster: Cluster, servers: Collection[str], *, lenient: bool = False
    ) -> None:
        self.applied: dict[int, tuple[int, Any]] = {}
        # By index, the latest term in which the entry may have been committed.
        self._applied_in: dict[int, int] = {}
        self.machines = {server: Machine() for server in servers}
        self.has_restored = False  # whether any server has restored a snapshot
        self.last_led: dict[str, int] = {}
        self._term = 0  # the latest term that had a leader
        self._cluster = cluster
        self._lenient = lenient
        self._has_uncounted = False  # whether an acknowledgment was left out for its old term
        self._leaders: dict[int, str] = {}  # by term
        self._entries: dict[Place, Any] = {}  # the command at each place
        self._previous: dict[Place, Place] = {}  # the previous entry of each entry
        # The servers that have sent or acknowledged each entry.
        self._holders: dict[Place, set[str]] = {_LOG_START: set(servers)}
        self._requests: dict[tuple[str, int | None], _SentRequest] = {}
        self._first_sender: dict[Place, str] = {}
        self._first_applier: dict[int, str] = {}  # by index
        self._voters: dict[tuple[int, str], set[str]] = {}  # by term and candidate
        # By index, the first server that applied no command there, and the next entry that it applied.
        self._skipped: dict[int, tuple[str, Place]] = {}
        self._peers: Collection[str] = ()  # the scripted servers
        self._livelock = LivelockDetector()
        cluster.trace.watchers.append(self._on_event)

    @property
    def latest_leader(self) -> tuple[int, str] | None:
        """The latest term in which a server has acted as the leader, and that server's ID."""
        return (self._term, self._leaders[self._term]) if self._term else None

    def _on_event(self, event: Event) -> None:
        try:
            if event.kind == "send" and event.node in self.machines and event.message is not None:
                if (body := wire.read(event.message)) is not None:
                    self._on_send(event.message, body)
                else:
                    self._livelock.note_work(event)
            elif event.kind == "ask":
                self._livelock.note_work(event)
            elif event.kind == "told" and event.node in self.machines:
                self._livelock.note_work(event)
                self._on_report(event.node, event.notification)
            elif event.kind == "start" and event.node in self.machines:
                self.machines[event.node] = Machine()
        except (AssertionError, NodeFault) as violation:
            self._fail(add_rejected(violation, event))

    def _fail(self, violation: Exception) -> None:
        self._cluster.engine.fail(violation)

    # ---- messages --------------------------------------------------------------------------------

    def _on_send(self, message: Message, body: RequestOrReply) -> None:
        now = self._cluster.engine.now
        if isinstance(body, Request):
            self._requests[message.src, message.msg_id] = _SentRequest(message, body, now)
            if not isinstance(body, RequestVote):
                self._on_leader_request(message.src, body)
            elif message.src not in self._peers:
                self._livelock.check_election(message.src, body.term, now)
            return
        asked = self._requests.get((message.dest, message.in_reply_to))
        if asked is not None and asked.message.dest == message.src:
            self._on_reply(message.src, asked.body, body)
            if message.dest not in self._peers:
                call = Exchange(message.dest, message.src, asked.body, asked.sent, now, body, now)
                call.request_message = asked.message
                self._livelock.check(call)
            if isinstance(body, Vote) and body.vote_granted:
                self._voters.setdefault((asked.body.term, message.dest), set()).add(message.src)

    def _on_leader_request(self, leader: str, sent: AppendEntries | InstallSnapshot) -> None:
        self._check_leader(leader, sent.term)
        if isinstance(sent, AppendEntries):
            self._check_log_matching(leader, sent)
            self._record_holder(leader, sent.last)

    def _on_reply(self, server: str, request: Request, reply: Reply) -> None:
        counts = reply.term <= request.term if self._lenient else reply.term == request.term
        if accepted(reply) and counts and not isinstance(request, RequestVote):
            self._record_holder(server, request.last)
        elif accepted(reply) and reply.term < request.term:
            self._has_uncounted = True

    def _check_leader(self, server: str, term: int) -> None:
        first = self._leaders.setdefault(term, server)
        if first != server:
            raise self._two_leaders(term, first, server)
        self._term = max(self._term, term)
        self.last_led[server] = self._cluster.engine.now

    def _two_leaders(self, term: int, first: str, second: str) -> Violation:
        """Describe two leaders of one term, beginning with the server at fault.

        If both had a majority, some server voted twice. Otherwise, the one with fewer votes is at fault.
        """
        votes = {each: {each, *self._voters.get((term, each), ())} for each in (second, first)}
        weaker, other = sorted(votes, key=lambda leader: len(votes[leader]))
        both = f"both sent requests as the leader of term {term}"
        twice = sorted(votes[first] & votes[second])
        details = {"led": term, "voted_in": term}
        calls = exchanges(self._cluster)
        if twice and 2 * len(votes[weaker]) > len(self.machines):
            return req.ONE_VOTE.broken(
                f"Election Safety (§5.2): {twice[0]} voted for {first} and for {second}, which "
                f"{both}; expected one vote per term",
                at_fault=twice[0],
                involved=[first, second],
                details=details,
                rejected=votes_in(calls, twice[0], term),
            )
        return req.LEADS_BY_MAJORITY.broken(
            f"Election Safety (§5.2): {weaker} and {other} {both}; {weaker} had "
            f"{len(votes[weaker])} of {len(self.machines)} votes; expected a majority",
            at_fault=weaker,
            involved=[other],
            details=details,
            rejected=[each.request_message for each in leadership(calls, weaker, term)[:1]],
        )

    def _check_log_matching(self, leader: str, sent: AppendEntries) -> None:
        """Add a request's entries to the tree, where a place has one command and one predecessor."""
        before = sent.prev_log_index, sent.prev_log_term
        for entry in sent.entries:
            place = before[0] + 1, entry.term
            if place not in self._entries:
                self._entries[place], self._previous[place] = entry.command, before
                self._first_sender[place] = leader
                # These servers acknowledged the entry before its predecessor was known.
                for server in [*self._holders.get(place, ())]:
                    self._record_holder(server, before)
                self._check_leader_completeness(leader, sent, place)
            known = self._entries[place]
            same = known == entry.command and self._previous[place] == before
            if not same:
                raise req.SAME_ENTRIES.broken(
                    f"Log Matching (§5.3): {leader} sent {wire.describe_request(sent)}, in which entry "
                    f"{place[0]} of term {place[1]} is {_describe_command(entry.command)} and follows an "
                    f"entry of term {before[1]}; in {self._first_sender[place]}'s earlier request, it is "
                    f"{_describe_command(known)} and follows an entry of term {self._previous[place][1]}",
                    involved=[leader, self._first_sender[place]],
                    details={"index": place[0], "action": "append_entries"},
                )
            before = place

    def _check_leader_completeness(self, leader: str, sent: AppendEntries, place: Place) -> None:
        """Check that a later leader's entry matches the entry that was applied at its index."""
        index, term = place[0], sent.term
        if index not in self.applied or term <= self._applied_in[index]:
            return
        applied_term, applied_command = self.applied[index]
        if applied_term != place[1]:
            raise req.LEADER_HAS_COMMITTED.broken(
                f"Leader Completeness (§5.4): {leader} is the leader of term {term}, and its entry "
                f"{index} is {_describe_command(self._entries[place])} of term {place[1]}; expected "
                f"{short(applied_command)} of term {applied_term}, which {self._first_applier[index]} "
                f"had applied at that index\n{leader} sent {wire.describe_request(sent)}.",
                involved=[leader, self._first_applier[index]],
                details={"index": index, "led": term, "action": "append_entries"},
            )

    def _record_holder(self, server: str, place: Place) -> None:
        """Record that a server has an entry, and therefore all entries before it."""
        while server not in (holders := self._holders.setdefault(place, set())):
            holders.add(server)
            if place not in self._previous:
                return
            place = self._previous[place]

    # ---- state machines --------------------------------------------------------------------------

    def _on_report(self, server: str, report: list[Any]) -> None:
        """Check a call of `apply` or `restore`, which `apps/member.py` has reported."""
        machine = self.machines[server]
        match report:
            case ["applied", int(index), int(term), command]:
                self._check_apply(server, index, term, command)
                self._check_committed(server, index, term)
                self._record_skipped(server, range(machine.index + 1, index), (index, term))
                machine.apply(server, index, command)
            case ["restored", int(index), str(snapshot)]:
                self._check_restore(server, index, snapshot)
            case _:
                raise NodeFault(server, f"sent the test an invalid report: {short(report)}")

    def _check_restore(self, server: str, index: int, snapshot: str) -> None:
        machine = self.machines[server]
        machine.restore(server, index, snapshot)
        self.has_restored = True
        expected = [self.applied[n][1] for n in sorted(self.applied) if n <= index]
        if machine.commands != expected:
            raise req.TRUE_SNAPSHOT.broken(
                f"§7: {server} restored {short(machine.commands)} as the snapshot up to entry {index}; "
                f"expected {short(expected)}, the commands applied up to that index",
                involved=[server],
                details={"index": index, "action": "restored"},
            )

    def _check_apply(self, server: str, index: int, term: int, command: Any) -> None:
        first_term, first_command = self.applied.setdefault(index, (term, command))
        applier = self._first_applier.setdefault(index, server)
        self._applied_in.setdefault(index, self._term)
        if index in self._skipped:
            raise self._command_and_none(index, *self._skipped[index])
        if (first_term, first_command) != (term, command):
            raise req.SAME_COMMANDS.broken(
                f"{_STATE_MACHINE_SAFETY}: {server} applied {short(command)} of term {term} at index "
                f"{index}, where {applier} had applied {short(first_command)} of term {first_term}",
                involved=[server, applier],
                details={"index": index, "action": "applied"},
            )

    def _check_committed(self, server: str, index: int, term: int) -> None:
        holders = self._holders.get((index, term), set())
        if 2 * len(holders) <= len(self.machines):
            others = ", ".join(sorted(holders - {server}))
            known = f"only {others}" if others else "no other server"
            unmet = req.TRUE_PLACE if self._has_wrong_term(index, term) else req.COMMITS_BY_MAJORITY
            if self._has_uncounted:  # a majority may have the entry after all
                unmet = req.ADOPTS_TERM
            raise unmet.broken(
                f"§5.3: {server} applied entry {index} of term {term} when, in a group of "
                f"{len(self.machines)}, {known} had confirmed that entry; "
                f"a majority is {len(self.machines) // 2 + 1} servers{self._last_replies(server)}",
                involved=[server, *sorted(holders)],
                details={"index": index, "action": "applied"},
            )

    def _last_replies(self, server: str) -> str:
        """Describe the replies to a server if it is the latest leader, or else its last request."""
        calls = [e for e in exchanges(self._cluster) if not isinstance(e.request, RequestVote)]
        if self._leaders.get(self._term) == server:
            sent = [each for each in calls if each.src == server]
            return last_replies(sent, self._term) or "\nIt had sent no entry yet."
        received = sorted((e for e in calls if e.dest == server), key=lambda each: each.arrived)
        return "".join(
            f"\nThe leader {each.src} had sent it {wire.describe_request(each.request)}."
            for each in received[-1:]
        )

    def _has_wrong_term(self, index: int, term: int) -> bool:
        """Return whether leaders sent the command that was applied at an index only with other terms."""
        _, command = self.applied[index]
        sent = (each for place, each in self._entries.items() if place[0] == index)
        return (index, term) not in self._entries and command in sent

    def _record_skipped(self, server: str, indexes: range, following: Place) -> None:
        """Record that a server applied nothing at these indexes, which is correct only for no-ops."""
        for index in indexes:
            if index in self.applied:
                raise self._command_and_none(index, server, following)
            self._skipped.setdefault(index, (server, following))

    def _command_and_none(self, index: int, skipper: str, following: Place) -> Violation:
        """Describe an index at which one server applied a command and `skipper` applied none.

        `skipper` is at fault if its own entry there has a command. The entry that it applied next,
        `following`, determines that entry: if it applied (5, 2) right after (3, 1), its entry 4 is the
        predecessor of (5, 2) in the tree.
        """
        place = following
        while place[0] > index and place in self._previous:
            place = self._previous[place]
        own = self._entries.get(place) if place[0] == index else None
        term, command = self.applied[index]
        applied = f"{self._first_applier[index]} applied {short(command)} of term {term}"
        if own is not None:
            empty = "" if self.machines[skipper].index else _EMPTY_MACHINE
            return req.SAME_COMMANDS.broken(
                f"{_STATE_MACHINE_SAFETY}: {skipper} applied entry {following[0]} without entry "
                f"{index} (the command {short(own)} of term {place[1]}); "
                f"expected that entry first, or a snapshot that covers it{empty}",
                involved=[skipper, self._first_applier[index]],
                details={"index": index, "other_index": following[0], "action": "applied"},
                rejected=self._application(skipper, following[0]),
            )
        no_op = f" (its entry is a no-op of term {place[1]})" if place[0] == index else ""
        return req.SAME_COMMANDS.broken(
            f"{_STATE_MACHINE_SAFETY}: {applied} at index {index}, where {skipper} applied no "
            f"command{no_op}",
            involved=[self._first_applier[index], skipper],
            details={"index": index, "action": "applied"},
        )

    def _application(self, server: str, index: int) -> Event | None:
        own = (event for event in reversed(self._cluster.trace.events) if event.node == server)
        return next((event for event in own if event.notification[:2] == ["applied", index]), None)


class ScriptedFigure3(Figure3):
    """The checker for one real server among scripted peers.

    The peers' requests are recorded but not checked. A script leaves out the messages between
    peers, so an entry counts as stored on all servers once a scripted leader reports it as committed.
    """

    def __init__(self, cluster: Cluster, server: str, peers: Collection[str]) -> None:
        super().__init__(cluster, (server, *peers), lenient=True)
        self._peers = peers
        self._scripted_term = 0  # the latest term that had a scripted leader

    def _on_leader_request(self, leader: str, sent: AppendEntries | InstallSnapshot) -> None:
        if leader not in self._peers:
            super()._on_leader_request(leader, sent)
            return
        self._scripted_term = max(self._scripted_term, sent.term)
        committed = sent.last
        if isinstance(sent, AppendEntries):
            before = sent.prev_log_index, sent.prev_log_term
            for entry in sent.entries:
                place = before[0] + 1, entry.term
                self._entries[place], self._previous[place], before = entry.command, before, place
                self._first_sender[place] = leader
            while committed[0] > sent.leader_commit:
                committed = self._previous.get(committed, _LOG_START)
        for server in self.machines:
            self._record_holder(server, committed)

    def _check_restore(self, server: str, index: int, snapshot: str) -> None:
        """Check only the index, because a script makes up the contents of its snapshots."""
        self.machines[server].restore(server, index, snapshot or "[]")

    def _check_committed(self, server: str, index: int, term: int) -> None:
        if not self._peers:
            return
        if self._term > self._scripted_term:  # the real server is the latest leader
            super()._check_committed(server, index, term)
            return
        holders = self._holders.get((index, term), ())
        if (index, term) in self._entries and 2 * len(holders) > len(self.machines):
            return
        raise self._uncommitted_on_follower(server, index, term)

    def _uncommitted_on_follower(self, server: str, index: int, term: int) -> Violation:
        """Describe an entry that the server applied although no scripted leader had committed it."""
        _, applied = self.applied[index]
        inputs = (e for e in reversed(self._cluster.trace.events) if e.kind in ("ask", "deliver"))
        last_input = next((event for event in inputs if event.node == server), None)
        if last_input and last_input.calls("submit"):
            return req.ONLY_LEADER_APPENDS.broken(
                f"{server} was not the leader, but `submit` made it apply {short(applied)}",
                details={"index": index, "action": "applied"},
            )
        event = f"{server} applied the command {short(applied)} as entry {index} of term {term}"
        sent = ", and ".join(
            f"{_describe_command(command)} of term {place[1]}"
            for place, command in self._entries.items()
            if place[0] == index
        )
        if (index, term) in self._entries:
            unmet = req.APPLIES_ONLY_COMMITTED
            event += ", which no leader has confirmed as committed"
        else:
            unmet = req.TRUE_PLACE if self._has_wrong_term(index, term) else req.SAME_COMMANDS
            event += f"; for that index, leaders have sent {sent or 'no entry'}"
        return unmet.broken(event, details={"index": index, "action": "applied"})


def _describe_command(command: Any) -> str:
    return "a no-op" if command is None else short(command)


class Machine:
    """The commands that a server has applied or restored since it last started."""

    def __init__(self) -> None:
        self.index = 0
        self.commands: list[Any] = []

    def apply(self, server: str, index: int, command: Any) -> None:
        """Record the next command. Indexes may skip no-op entries."""
        if index <= self.index:
            raise req.APPLIES_IN_ORDER.broken(
                f"{server} applied entry {index} after entry {self.index}; expected each entry once, "
                "in log order",
                at_fault=server,
                details={"index": index, "other_index": self.index, "action": "applied"},
            )
        self.index = index
        self.commands.append(command)

    def restore(self, server: str, index: int, snapshot: str) -> None:
        """Replace all commands with those of a snapshot."""
        if index < self.index:
            raise req.NO_ROLLBACK.broken(
                f"§7: {server} restored a snapshot up to entry {index} after it had already applied a "
                f"later index, {self.index}",
                at_fault=server,
                details={"index": index, "other_index": self.index, "action": "restored"},
            )
        self.index = index
        try:
            self.commands = msgspec.json.decode(snapshot, type=list[Any])
        except msgspec.DecodeError:
            unmet = req.TRUE_SNAPSHOT if index else req.NO_NEEDLESS_RESTORE
            raise unmet.broken(
                f"§7: {server} restored {short(snapshot)} as a snapshot up to entry {index}, but "
                "no state machine produced that snapshot",
                involved=[server],
                details={"index": index, "action": "restored"},
            ) from None


class Figure3WithoutMajorities(Figure3):
    """The checker without its counts of servers, which assume a fixed configuration."""

    def _check_committed(self, server: str, index: int, term: int) -> None:
        pass

    def _two_leaders(self, term: int, first: str, second: str) -> Violation:
        return req.ONE_LEADER.broken(
            f"Election Safety (§5.2): {first} and {second} both sent requests as the leader of "
            f"term {term}",
            involved=[first, second],
            details={"led": term},
        )
