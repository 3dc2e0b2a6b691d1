"""The harness of the scripted tests: Raft scenarios for one server, and assertions on its state."""

from __future__ import annotations

import asyncio
import json
from collections.abc import Callable, Iterator
from contextlib import (
    AbstractAsyncContextManager,
    AbstractContextManager,
    contextmanager,
    nullcontext,
    suppress,
)
from functools import partial
from itertools import count
from typing import Any, NamedTuple

from autograder.base.wording import short
from autograder.cluster.runner.rejected import Receipt
from autograder.suites.raft import requirements as req
from autograder.suites.raft.explanations.evidence import add_evidence
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.fakes import Peer
from autograder.suites.raft.harness.group import MEMBER, RAFT, ServerStatus
from autograder.suites.raft.harness.scripted_peers import Responder, ScriptedPeers, agree, silence
from autograder.suites.raft.harness.timing import (
    APPLY_LIMIT,
    ELECTION_LIMIT,
    REACTION_TIME,
    REPLY_LIMIT,
)
from autograder.suites.raft.harness.wire import (
    Appended,
    AppendEntries,
    Entry,
    InstallSnapshot,
    Request,
    RequestVote,
    Vote,
    accepted,
    describe_entry,
)
from autograder.testkit import Cluster, Event, Message, Requirement, Violation
from labs.node import RPCError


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
        self._changes: list[Event] = []  # the last `restore` and each later `apply`
        self._numbers = count(1)
        self._snapshot_at_append = 0  # `_snapshot_end` before the server last accepted entries
        cluster.trace.diagnoses.append(partial(add_evidence, cluster, every))
        cluster.trace.watchers.append(self._on_event)

    def _on_event(self, event: Event) -> None:
        if event.kind == "start":
            self._reports, self._changes = [], []
        elif event.kind == "crash":
            self.restarted = True
        elif event.kind == "told":
            report = event.notification
            self._reports.append(report)
            if report[0] == "applied":
                self.applied_at[report[1]] = self.cluster.now
                self._changes.append(event)
            elif report[0] == "restored":
                self._changes = [event]

    def relabeled(self, label: str = "during the test's setup") -> AbstractContextManager[None]:
        """Replace the test's labels for a failure in a block in which they are not true."""
        return self.cluster.trace.relabeled(label)

    # ---- the server as a follower ----------------------------------------------------------------

    async def ask(self, peer: str, request: Request, timeout: float = REPLY_LIMIT) -> Any:
        """Send a request from a peer, update `log` if the server accepts it, and return the reply."""
        end = self._snapshot_end
        reply = await super().ask(peer, request, timeout)
        if isinstance(request, AppendEntries) and request.entries and reply.success:
            self._snapshot_at_append = end
        if reply.term <= request.term and accepted(reply):
            self.log.receive(request)
            self.compacted = max(self.compacted, self.log.installed)
        return reply

    async def vote(self, peer: str, term: int, last: tuple[int, int] = (0, 0)) -> Vote:
        """Request the server's vote for a peer whose last entry has this index and term."""
        result: Vote = await self.ask(peer, RequestVote(term, peer, *last))
        return result

    async def must_keep_vote(
        self,
        peer: str,
        term: int,
        event: str,
        unmet: Requirement = req.ONE_VOTE,
        last: tuple[int, int] | None = None,
        moment: int | None = None,
    ) -> Vote:
        """Require the server to reject a candidate, by default with a longer log, because it has voted."""
        vote = await self.vote(peer, term, last or (self.log.last[0] + 9, term))
        if vote.vote_granted and vote.term > term:  # the candidate will step down, and not count it
            raise req.REJECTS_OLD_TERM.broken(
                f"n1 replied {vote} to RequestVote of term {term}; expected a rejection",
                rejected=self.sending(vote),
            )
        if vote.vote_granted:
            votes = (e for e in exchanges(self.cluster, dest="n1") if e.reply == Vote(term, True))
            raise unmet.broken(
                f"{event}; then it voted for {peer} in term {term} too",
                involved=[each.src for each in votes],
                details={"voted_in": term},
                moment=moment,
            )
        return vote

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
        self,
        peer: str,
        term: int,
        *entries: Entry,
        after: tuple[int, int],
        commit: int = 0,
        event: str = "",
        lost: Requirement | None = None,
    ) -> None:
        """Send `AppendEntries` whose previous entry the server has acknowledged, and require success.

        A failure message begins with `event`, and cites `lost` if that entry is no longer in the log.
        """
        reply = await self.append(peer, term, *entries, after=after, commit=commit)
        if reply.success:
            return
        unmet, reason, moment = req.ACCEPTS_ENTRIES, "", self.cluster.engine.now
        rejection = self.sending(reply)
        if reply.term != term:
            unmet = req.FOLLOWS if reply.term > term else req.ADOPTS_TERM
        elif after[0]:
            with suppress(AssertionError):  # the server starts no election
                unmet, reason = await self._explain_rejection(after, lost)
        raise unmet.broken(
            f"{event or 'n1'} replied {reply} to AppendEntries of term {term} with "
            f"{wire.describe_previous(after)}; expected success{reason}",
            details={"index": after[0]},
            moment=moment if unmet is req.ACCEPTS_ENTRIES else None,
            rejected=[rejection, self._promise(after)],
        )

    async def _explain_rejection(
        self, entry: tuple[int, int], lost: Requirement | None
    ) -> tuple[Requirement, str]:
        """Distinguish a missing entry from a wrong consistency check, by the next `RequestVote`."""
        self.responder = silence
        last = await self.last_entry()
        shown = f"\nIts next RequestVote named {describe_entry(last)} as its last"
        if last == self.log.last:
            is_compacted = entry != last and entry[0] <= self._snapshot_end
            unmet = req.ACCEPTS_AFTER_SNAPSHOT if is_compacted else req.ACCEPTS_ENTRIES
            return unmet, f"{shown}, which is correct."
        shown += f", instead of {describe_entry(self.log.last)}."
        requests = exchanges(self.cluster)
        led = {
            e.request.term
            for e in requests
            if e.src == "n1" and isinstance(e.request, AppendEntries)
        }
        origin = next((e for e in requests if getattr(e.request, "last", None) == entry), None)
        if origin and origin.src == "n1":
            shown = f", because as the leader it had sent {wire.describe_request(origin.request)}{shown}"
            if any(e.kind == "crash" and e.now > origin.sent for e in self.cluster.trace.events):
                lost = req.SAVES_ENTRIES
            # The entries of a later term that it led would hide whether it has this one.
            elif last[0] >= entry[0] and not (last[1] > entry[1] and last[1] in led):
                return req.SENDS_OWN_LOG, shown
        if last[::-1] > self.log.last[::-1] and last[1] in led:
            return req.ACCEPTS_ENTRIES, ""  # `log` lacks its entries as a leader
        return self._wrong_log(last, self.log.last[0], lost), shown

    def _promise(self, entry: tuple[int, int]) -> Message | None:
        """Find the message with which the server acknowledged or sent an entry before its restart."""
        started = self.last_start.now
        for each in reversed(exchanges(self.cluster)):
            request = each.request
            if each.sent >= started or isinstance(request, RequestVote):
                continue
            if getattr(request, "prev_log_index", 0) < entry[0] <= request.last[0]:
                if each.src == "n1":
                    return each.request_message
                if each.reply and accepted(each.reply) and each.reply.term <= request.term:
                    return each.reply_message
        return None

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
            self.followers, self._snapshot_at_append = {}, self._snapshot_end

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
            self.server, "submit", command, type=tuple[int, int] | None
        )
        return result

    async def must_submit(self, command: Any) -> tuple[int, int]:
        """Submit a command to a server that must be the leader, and return the entry's index and term."""
        place = await self.submit(command)
        if place is None:
            raise req.ACCEPTS_COMMANDS.broken(
                f"n1 won an election, but submit({short(command)}) returned None; expected a Place. "
                f"n1 now reports {await self.status()}",
                rejected=self.submission(command),
            )
        return place

    def submission(self, command: Any) -> Event | None:
        """Return the test's last call of `submit` with a command."""
        events = reversed(self.cluster.trace.events)
        return next((event for event in events if event.call == ("submit", (command,))), None)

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
            raise self.mismatch(observe(), wanted) from None

    def mismatch(self, result: list[Any], wanted: list[Any]) -> Violation:
        """Describe a state machine's unexpected commands, which are safe if it only lags behind."""
        pairs = enumerate(zip(result, wanted, strict=False))
        same = next((n for n, (a, b) in pairs if a != b), min(len(result), len(wanted)))
        found, due = (", ".join(map(short, c[same : same + 3])) for c in (result, wanted))
        shared = f" after the correct commands {short(result[:same])}" if same else ""
        unmet, unrestored = req.APPLIES if self._leader else req.COMMITS, ""
        if None in result:
            unmet = req.SKIPS_NO_OPS
        elif found:
            unmet = req.APPLIES_IN_ORDER if all(c in wanted for c in result) else req.SAME_COMMANDS
        if self.log.installed and all(report[0] != "restored" for report in self._reports):
            unmet = req.RESTORES if found else req.APPLIES
            unrestored = "\nn1 has acknowledged a snapshot, but has not called `restore`."
        wrong = self._changes[same - len(result) :] if found else []
        return unmet.broken(
            f"n1's state machine received {found or f'nothing for {APPLY_LIMIT:g} s'}{shared}; "
            f"expected {due or 'nothing'}{unrestored}",
            details={"action": "applied"},
            moment=wrong[0].now if wrong else None,
            rejected=wrong[0] if wrong else self._ignored_commit(),
        )

    def _ignored_commit(self) -> Receipt | None:
        """Find the first request since the server's start that committed the next command of `log`."""
        done = self._reports[-1][1] if self._reports else 0
        entries = enumerate(self.log.entries[done:], done + 1)
        due = next((index for index, entry in entries if entry.command is not None), None)
        started = self.last_start.now
        for each in exchanges(self.cluster, dest="n1") if due and self._leader else ():
            request = each.request
            if each.arrived > started and each.reply and not isinstance(request, RequestVote):
                commit = min(request.last[0], getattr(request, "leader_commit", request.last[0]))
                if (
                    accepted(each.reply)
                    and each.reply.term <= request.term
                    and commit >= (due or 0)
                ):
                    return each.request_receipt
        return None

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
                    rejected=self.application(command, index),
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
            raise await self.wrong_last_entry(last, [self.log.last])

    async def wrong_last_entry(
        self,
        last: tuple[int, int],
        allowed: list[tuple[int, int]],
        event: str = "",
        lost: Requirement | None = None,
    ) -> Violation:
        """Describe a `RequestVote` with the wrong last entry. Heartbeats show if the log is wrong too."""
        unmet, proof, moment = self._wrong_log(last, allowed[0][0], lost), "", None
        asked, own = self.cluster.engine.now, allowed[0]
        claims = (each.body for each in reversed(self.received))
        elections = (each for each in claims if isinstance(each, RequestVote))
        claim = next((e for e in elections if (e.last_log_index, e.last_log_term) == last), None)
        is_behind = last[::-1] < own[::-1]
        # Swapped fields need no second heartbeat, which a server without a consistency check accepts.
        is_evident = last[0] < own[0] or last == own[::-1]
        if await self.has_entry(own) and (is_evident or await self.has_entry(last) is False):
            unmet, moment = req.CLAIMS_WHOLE_LOG if is_behind else req.CLAIMS_OWN_LOG, asked
            proof = f"\nn1 then accepted a heartbeat with {wire.describe_previous(own)}."
            if is_behind and (await self.vote("n3", self.next_term(), last)).vote_granted:
                unmet = req.ELECTION_RESTRICTION
                proof += f" It also voted for n3, whose log ends with {describe_entry(last)}."
        return unmet.broken(
            f"{event or 'n1'} sent RequestVote with lastLogIndex={last[0]}, lastLogTerm={last[1]}; "
            f"expected its log to end with {' or '.join(map(describe_entry, allowed))}{proof}",
            details={"index": last[0], "other_index": allowed[-1][0], "action": "request_vote"},
            moment=moment,
            rejected=[self.sending(claim) if claim else None, self._promise(own)],
        )

    async def has_entry(self, entry: tuple[int, int]) -> bool | None:
        """Return whether the server accepts a heartbeat after an entry, or None if the call fails."""
        with suppress(RPCError):
            reply: Appended = await super().ask("n2", AppendEntries(self.next_term(), "n2", *entry))
            return reply.success
        return None

    def _wrong_log(
        self, last: tuple[int, int], length: int, lost: Requirement | None
    ) -> Requirement:
        """Classify a log that ends with the wrong entry. `lost` applies if it is shorter than `length`."""
        is_short, end = last[0] < length, self._snapshot_end
        if is_short and lost:
            return lost
        if self._snapshot_at_append < end:
            has_suffix = is_short and end < length and self.log.has(max(last[0], 0), last[1])
            return req.KEEPS_ENTRIES_AFTER_SNAPSHOT if has_suffix else req.LOG_AFTER_SNAPSHOT
        is_prefix = last[0] >= 0 and self.log.has(*last)
        return req.KEEPS_ENTRIES if is_prefix else req.MERGES_ENTRIES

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
                f"expected at least {self._replied_in}",
                rejected=self.last_start,
            )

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

    def application(self, command: Any, index: int | None = None) -> Event | None:
        """Return the server's first `apply` of a command since it last started or restored a snapshot."""
        for event in self._changes:
            call, applied_at, *_, applied = event.notification
            if (call, applied) == ("applied", command) and index in (None, applied_at):
                return event
        return None

    @property
    def last_change(self) -> Event | None:
        """The server's last call of `apply` or `restore` since it last started."""
        return self._changes[-1] if self._changes else None

    @property
    def last_restore(self) -> Event | None:
        """The server's last call of `restore` since it last started."""
        return next((event for event in self._changes[:1] if event.notifies("restored")), None)

    @property
    def last_start(self) -> Event:
        """The server's last start, at which it recovered its state."""
        return next(each for each in reversed(self.cluster.trace.events) if each.kind == "start")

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


async def start(cluster: Cluster, number: int = 3, every: int = 0) -> Harness:
    """Start n1 in a group of `number`. It takes a snapshot every `every` commands, or never if 0."""
    harness = Harness(cluster, number, every)
    ids = ("n1", *harness.peers)
    harness.server = await cluster.start(MEMBER, "n1", ids, raft=RAFT, every=every)
    return harness
