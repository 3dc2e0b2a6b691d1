"""The harness of the scripted tests: Raft scenarios for one server, and assertions on its state."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator
from contextlib import AbstractAsyncContextManager, contextmanager, nullcontext
from copy import deepcopy
from itertools import count
from typing import Any, NamedTuple

import msgspec

from autograder.checkers.history import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft import wire
from autograder.suites.raft.fakes import Peer
from autograder.suites.raft.group import MEMBER, RAFT, ServerStatus
from autograder.suites.raft.scripted_peers import Responder, ScriptedPeers, accepted, agree, silence
from autograder.suites.raft.timing import APPLY_LIMIT, ELECTION_LIMIT, REACTION_TIME, REPLY_LIMIT
from autograder.suites.raft.wire import (
    Appended,
    AppendEntries,
    Entry,
    InstallSnapshot,
    Request,
    RequestVote,
    Vote,
    describe_entry,
)
from autograder.testing import Cluster, Event, Requirement


class Leader(NamedTuple):
    """A scripted leader and the fields of its heartbeats."""

    peer: str
    term: int
    after: tuple[int, int]
    commit: int


class Harness(ScriptedPeers):
    """The server `n1` among scripted peers, with a model of the log that it should have.

    Attributes:
        log: The state of a correct server after the requests that this server has accepted.
        followers: The peers' logs since the last call of `follow`.
        compacted: The last index of the latest snapshot that the test made the server take or install.
        restarted: Whether the server has crashed, and so runs on the state that it recovered.
        applied_at: The time at which the server last applied each index.
    """

    def __init__(self, cluster: Cluster, number: int, every: int = 0) -> None:
        super().__init__(cluster, number)
        self._every = every
        self.log = Peer()
        self.followers: dict[str, Peer] = {}
        self.compacted = 0
        self.restarted = False
        self.applied_at: dict[int, float] = {}
        self._leader: Leader | None = None  # the leader whose entries the server accepted last
        self._reports: list[list[Any]] = []
        self._numbers = count(1)
        self._voted_for: dict[int, str] = {}  # by term
        self._snapshot_at_append = 0  # `_snapshot_end` when the server last accepted entries
        self._restarted_since_append = False
        self._installs: list[tuple[int, int]] = []  # since then: the previous end, and the new one
        self._snapshot_before: dict[int, int] = {}  # its end before the first reply of each term
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        if event.kind == "start":
            self._reports = []
        elif event.kind == "crash":
            self.restarted = self._restarted_since_append = True
        elif event.kind == "told":
            report = msgspec.json.decode(event.detail)
            self._reports.append(report)
            if report[0] == "applied":
                self.applied_at[report[1]] = self.cluster.now

    # ---- the server as a follower ----------------------------------------------------------------

    async def ask(self, peer: str, request: Request, timeout: float = REPLY_LIMIT) -> Any:
        """Send a request from a peer, update `log` if the server accepts it, and return the reply."""
        end = self._snapshot_end
        snapshot = max(end, self._recovered_snapshot)
        reply = await super().ask(peer, request, timeout)
        self._snapshot_before.setdefault(reply.term, snapshot)
        if isinstance(reply, Vote) and reply.vote_granted:
            self._voted_for[request.term] = peer
        elif isinstance(request, AppendEntries) and request.entries and reply.success:
            self._snapshot_at_append, self._restarted_since_append = self._snapshot_end, False
            self._installs.clear()
        elif isinstance(request, InstallSnapshot) and reply.term <= request.term:
            self._installs.append((end, request.last[0]))
        if reply.term <= request.term and accepted(reply):
            self.log.receive(request)
            self.compacted = max(self.compacted, self.log.installed)
        return reply

    async def vote(self, peer: str, term: int, last: tuple[int, int] = (0, 0)) -> Vote:
        """Request the server's vote for a peer whose last entry has this index and term."""
        result: Vote = await self.ask(peer, RequestVote(term, peer, *last))
        return result

    async def append(
        self,
        peer: str,
        term: int,
        *entries: Entry,
        after: tuple[int, int] = (0, 0),
        commit: int = 0,
    ) -> Appended:
        """Send `AppendEntries` from a peer. `after` is the index and term of the previous entry."""
        result: Appended = await self.ask(peer, AppendEntries(term, peer, *after, entries, commit))
        if result.success:
            last = (after[0] + len(entries), entries[-1].term) if entries else after
            self._leader = Leader(peer, term, last, commit)
        return result

    async def must_accept(
        self, peer: str, term: int, *entries: Entry, after: tuple[int, int], commit: int = 0
    ) -> None:
        """Send `AppendEntries` whose previous entry the server has acknowledged, and require success."""
        reply = await self.append(peer, term, *entries, after=after, commit=commit)
        if reply.success:
            return
        index = after[0]
        reason = ", because it had acknowledged that entry" if index else ""
        if reply.term != term:
            unmet = req.FOLLOWS if reply.term > term else req.ADOPTS_TERM
        elif self._snapshot_end < index and 0 < reply.next_index <= index:
            unmet, loss = self._lost_entry(index)  # the server asks for the entry again
            reason += loss
        elif self._voted_for.get(term, peer) != peer:
            unmet = req.ACCEPTS_ENTRIES
            reason += f"\nThe leader is {peer}, and n1 had voted for {self._voted_for[term]}."
        elif self._snapshot_end and index <= self._snapshot_end:
            unmet = req.ACCEPTS_AFTER_SNAPSHOT
        else:
            unmet = req.ACCEPTS_ENTRIES
        raise unmet.broken(
            f"n1 replied {reply} to AppendEntries of term {term} with "
            f"{wire.describe_previous(after)}; expected success{reason}",
            details={"index": index},
        )

    def _lost_entry(self, index: int) -> tuple[Requirement, str]:
        """Return the requirement for a missing entry, and a line on a snapshot since the last append."""
        end = self._snapshot_end
        if self._snapshot_at_append < end < index:
            step = ", then ".join(self._snapshot_steps())
            if self._snapshot_at_append:
                step += f" on a log that already had a snapshot up to {self._snapshot_at_append}"
            if self._restarted_since_append:
                step += ", and a restart"
            return req.KEEPS_ENTRIES_AFTER_SNAPSHOT, f"\nEntry {index} is missing after {step}."
        return req.KEEPS_ENTRIES_DESPITE_FAULTS if self.restarted or end else req.KEEPS_ENTRIES, ""

    def _snapshot_steps(self) -> list[str]:
        """Name the snapshots since the last append. Of consecutive compactions, name the last."""
        steps, covered = [], self._snapshot_at_append
        for before, installed in [*self._installs, (self._snapshot_end, 0)]:
            if before > covered:
                steps.append(f"compact({before})")
            if installed:
                steps.append(f"InstallSnapshot up to {installed}")
            covered = max(covered, before, installed)
        return steps

    async def extend(self, *commands: Any, commit: int = 0) -> int:
        """Make n2 the leader of a new term, append commands to the server's log, and return that term.

        The previous log and the first `commit` of the commands are committed.
        """
        self.stop_following()
        term, last = self.next_term(), self.log.last
        entries = (Entry(term, command) for command in commands)
        await self.must_accept("n2", term, *entries, after=last, commit=last[0] + commit)
        return term

    async def install(self, term: int, last: tuple[int, int]) -> InstallSnapshot:
        """Send a snapshot from n2 that ends at this index and term, and return the request."""
        request = self.log.snapshot("n2", term, last)
        await self.send_snapshot(request)
        return request

    async def send_snapshot(self, request: InstallSnapshot) -> None:
        """Send a snapshot. Unless the server rejects its term, heartbeats continue from its end."""
        reply = await self.ask(request.leader_id, request)
        if reply.term <= request.term:
            self.compacted = max(self.compacted, request.last[0])
            self._leader = Leader(request.leader_id, request.term, request.last, request.last[0])

    def with_heartbeats(self) -> AbstractAsyncContextManager[None]:
        """Keep the last scripted leader sending heartbeats, unless the server was elected since.

        A correct server may wait for the next message before it applies entries.
        """
        return self.leading(*self._leader) if self._leader else nullcontext()

    async def settle(self) -> None:
        """Wait for as long as the server may take to apply the committed entries."""
        async with self.with_heartbeats():
            await asyncio.sleep(APPLY_LIMIT)

    # ---- the server as a candidate or the leader -------------------------------------------------

    async def elect(self, answer: Responder | None = None) -> int:
        """Let the server win an election and return its term. Peers then reply with `answer`."""
        self._leader = None
        term = (await self.status()).term  # it may be a candidate in this very term
        since = len(self.received)
        self.responder = lambda request: (
            agree(request) if isinstance(request.body, RequestVote) else (answer or agree)(request)
        )

        def terms_led() -> list[int]:  # a leader may begin with its snapshot
            bodies = (request.body for request in self.received[since:])
            return [b.term for b in bodies if b.term >= term and not isinstance(b, RequestVote)]

        message = "every RequestVote was granted, but n1 sent no AppendEntries"
        await self.until(lambda: bool(terms_led()), ELECTION_LIMIT, message, req.WINS)
        return terms_led()[0]

    def follow(self, **logs: Peer) -> Responder:
        """Return a function that replies to the server's requests as correct followers would.

        `logs` gives the initial log of a peer by name. Other peers start with a copy of `self.log`.
        """
        whole = len(self.log.entries)
        self.followers = {peer: logs.get(peer) or self.log.prefix(whole) for peer in self.peers}
        return lambda request: self.followers[request.peer].receive(request.body)

    def stop_following(self) -> None:
        """Make the peers stop replying, and set `self.log` to the most up-to-date follower's log.

        The next scripted leader continues from that log.
        """
        self.responder = silence
        if self.followers:
            self.log = max(self.followers.values(), key=lambda peer: peer.last[::-1])
            self.followers = {}

    async def must_start_election_after(self, term: int, event: str) -> None:
        """Wait until the server starts an election for a term after `term`."""
        await self.next(
            RequestVote,
            fits=lambda body: body.term > term,
            since=0,
            what=f"{event}; n1 then received nothing from a leader, but did not start an election",
        )

    def command(self) -> str:
        """Return a command that differs from all earlier ones."""
        return f"c{next(self._numbers)}"

    async def submit(self, command: Any) -> tuple[int, int] | None:
        """Submit a command, and return its index and term, or None if the server is not the leader."""
        result: tuple[int, int] | None = await self.cluster.ask(
            self.server, "submit", deepcopy(command), type=tuple[int, int] | None
        )
        return result

    async def must_submit(self, command: Any) -> tuple[int, int]:
        """Submit a command to a server that must be the leader, and return the entry's index and term."""
        place = await self.submit(command)
        if place is None:
            raise req.ACCEPTS_COMMANDS.broken(
                f"n1 won an election, but submit({short(command)}) returned None; expected a Place"
            )
        return place

    # ---- the server's log and state machine ------------------------------------------------------

    async def must_apply(self, *commands: Any) -> None:
        """Wait until the server has applied exactly these commands since it last started."""
        await self._must_have(lambda: self.commands, list(commands))

    async def must_hold(self, commands: list[Any]) -> None:
        """Wait until the state machine holds exactly these commands, including its snapshot's."""
        await self._must_have(lambda: self.machine, commands)

    async def _must_have(self, observe: Callable[[], list[Any]], wanted: list[Any]) -> None:
        try:
            async with self.with_heartbeats():
                await self.cluster.until(lambda: observe() == wanted, APPLY_LIMIT)
        except AssertionError:
            result = observe()
            pairs = enumerate(zip(result, wanted, strict=False))
            same = next((n for n, (a, b) in pairs if a != b), min(len(result), len(wanted)))
            skip = max(same - 3, 0)
            shared = f"{skip} correct commands and then " if skip else ""
            raise self.mismatch(result, wanted).broken(
                f"after {APPLY_LIMIT:g} s, n1 had applied {shared}{short(result[skip:])}; "
                f"expected {short(wanted[skip:])}",
                details={"action": "applied"},
            ) from None

    def mismatch(self, applied: list[Any], wanted: list[Any]) -> Requirement:
        """Classify a state machine's unexpected commands, which are safe if it only lags behind."""
        if applied != wanted[: len(applied)]:
            return req.APPLIES_IN_ORDER if all(c in wanted for c in applied) else req.SAME_COMMANDS
        return req.APPLIES if self._leader else req.COMMITS

    async def must_match(self) -> None:
        """Check that the server applies exactly the committed entries of `log`, at their indexes."""
        if self._leader is not None:
            commit = self.log.commit
            self._leader = self._leader._replace(after=self.log.at(commit), commit=commit)
        await asyncio.sleep(REACTION_TIME)
        await self.must_hold(self.log.commands)
        for index, term, command in self.applied:
            if index > self.log.installed and self.log.entries[index - 1 : index] != [
                Entry(term, command)
            ]:
                raise req.SAME_COMMANDS.broken(
                    f"n1 applied {short(command)} as entry {index} of term {term}; the leader's log "
                    f"has {short(self.log.entries[index - 1 : index])} at that index",
                    details={"index": index, "action": "applied"},
                )

    async def last_entry(self) -> tuple[int, int]:
        """Return the index and term of the server's last entry, from its next `RequestVote`."""
        term = (await self.status()).term
        request = await self.next(RequestVote, fits=lambda body: body.term > term)
        return request.last_log_index, request.last_log_term

    async def must_have_last_entry(self) -> None:
        """Check that the server's log ends where `log` does."""
        last = await self.last_entry()
        if last != self.log.last:
            unmet, loss = self._wrong_last_entry(last)
            raise unmet.broken(
                f"n1's RequestVote shows that its log ends with {describe_entry(last)}; expected "
                f"{describe_entry(self.log.last)}, given the requests that it accepted{loss}",
                details={
                    "index": last[0],
                    "other_index": self.log.last[0],
                    "action": "request_vote",
                },
            )

    def _wrong_last_entry(self, last: tuple[int, int]) -> tuple[Requirement, str]:
        if 0 < self._snapshot_end == self.log.last[0]:
            return req.LOG_AFTER_SNAPSHOT, ""
        if last[0] >= 0 and self.log.has(*last):
            return self._lost_entry(last[0] + 1)
        return req.MERGES_ENTRIES, ""

    async def compact(self) -> None:
        """Make the server take a snapshot of all committed commands, unless it has one."""
        await self.must_match()
        if self.applied and self.applied[-1][0] > self.compacted:
            self.compacted = self.applied[-1][0]
            await self.cluster.ask(self.server, "compact", self.compacted, json.dumps(self.machine))

    async def restart(self) -> None:
        """Cut the server's power, start it again, and check that it has the term of its replies."""
        await self.cluster.lose_power(self.server)
        await self.cluster.restart(self.server)
        term = (await self.status()).term
        if term < self._replied_in:
            raise req.SAVES_TERM.broken(
                f"n1 replied in term {self._replied_in}, and after a restart it is in term {term}; "
                f"expected at least {self._replied_in}{self.snapshot_since(self._replied_in)}"
            )

    def snapshot_since(self, term: int) -> str:
        """Return a line on a recovered snapshot that the server saved in or after a lost term."""
        end = self._recovered_snapshot
        if end <= self._snapshot_before.get(term, end):
            return ""
        return (
            f"\nn1 saved a snapshot up to entry {end} between the first request that it answered in "
            f"term {term} and the restart. It recovered the snapshot, but not the term."
        )

    @property
    def _recovered_snapshot(self) -> int:
        """The last index of the snapshot with which the state machine began, or 0."""
        return next((int(each[1]) for each in self._reports[:1] if each[0] == "restored"), 0)

    @contextmanager
    def full_disk(self, room: int = 0) -> Iterator[None]:
        """Leave only `room` free bytes on the server's disk while the block runs."""
        self.cluster.injected(f"the disk of n1 is {'almost full' if room else 'full'}")
        disk = self.server.disk
        capacity, disk.capacity = disk.capacity, disk.size + room
        try:
            yield
        finally:
            disk.capacity = capacity

    async def status(self) -> ServerStatus:
        """Return the server's current term and whether it is the leader."""
        result: ServerStatus = await self.cluster.ask(self.server, "look", type=ServerStatus)
        return result

    @property
    def commands(self) -> list[Any]:
        """The commands that the server has applied since it last started."""
        return [command for _, _, command in self.applied]

    @property
    def applied(self) -> list[tuple[int, int, Any]]:
        """The index, term and command of each entry that the server has applied since it last started."""
        return [
            (report[1], report[2], report[3]) for report in self._reports if report[0] == "applied"
        ]

    @property
    def machine(self) -> list[Any]:
        """The commands in the state machine: those of its last snapshot, and those applied since."""
        result: list[Any] = []
        for report in self._reports:
            if report[0] == "restored":
                result = json.loads(report[2] or "[]")
            else:
                result.append(report[3])
        return result

    @property
    def _snapshot_end(self) -> int:
        """The last index of the latest snapshot, including those that the state machine takes itself."""
        if not self._every:
            return self.compacted
        covered = self._reports[::-1][len(self.machine) % self._every :]
        return max(self.compacted, int(covered[0][1]) if covered else 0)

    def reports(self) -> list[list[Any]]:
        """Return the recorded `apply` and `restore` calls on the state machine since the server started."""
        return self._reports


def unexpected_status(status: ServerStatus, term: int) -> Requirement:
    """Classify a change of status in a server that should have kept its term and its role."""
    if status.term < term:
        return req.TERM_NEVER_DECREASES
    return req.LEADS_BY_MAJORITY if status.leads else req.KEEPS_LEADING


async def start(cluster: Cluster, number: int = 3, every: int = 0) -> Harness:
    """Start n1 in a group of `number`. It takes a snapshot every `every` commands, or never if 0."""
    harness = Harness(cluster, number, every)
    ids = ("n1", *harness.peers)
    harness.server = await cluster.start(MEMBER, "n1", ids, raft=RAFT, every=every)
    return harness
