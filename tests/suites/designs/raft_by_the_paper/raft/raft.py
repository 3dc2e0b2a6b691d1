"""Raft: a model-written solution from the paper and chapter."""

import asyncio
import enum
import time
from typing import Any

from labs.node import Node, Part, RPCError, handler
from raft.log import Log
from raft.machine import Machine, Place
from raft.messages import (
    Appended,
    AppendEntries,
    Entry,
    Installed,
    InstallSnapshot,
    RequestVote,
    Vote,
)

TICK = 0.01  # seconds between checks of the election deadline
HEARTBEAT = 0.1  # seconds between a leader's rounds of AppendEntries
ELECTION_TIMEOUT = 0.3, 0.6  # seconds; every timeout is drawn at random from this range


class Role(enum.Enum):
    """The three server states of Figure 4."""

    FOLLOWER = enum.auto()
    CANDIDATE = enum.auto()
    LEADER = enum.auto()


class Raft(Part):
    """One server of a Raft group. The other servers are the peers of its node."""

    def __init__(self, node: Node, machine: Machine) -> None:
        self._machine = machine
        self._others = [peer for peer in node.peers if peer != node.id]
        self._majority = (len(self._others) + 1) // 2 + 1
        self._log = Log(node.disk)
        self._role = Role.FOLLOWER
        self._commit_index = self._last_applied = self._log.snapshot_index
        self._committed = asyncio.Event()
        self._votes: set[str] = set()
        self._next_index: dict[str, int] = {}
        self._match_index: dict[str, int] = {}
        self._reset_election_timer()
        if self._log.snapshot_index:
            machine.restore(self._log.snapshot_index, self._log.snapshot)
        node.spawn(self._ticker())
        node.spawn(self._applier())

    # ---- the service's interface -----------------------------------------------------------------

    @property
    def term(self) -> int:
        """The latest term that this server has seen (`currentTerm`)."""
        return self._log.term

    @property
    def leads(self) -> bool:
        """Whether this server believes that it is the leader."""
        return self._role is Role.LEADER

    @property
    def log_size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        return self._log.size

    def submit(self, command: Any) -> Place | None:
        """Append a command, which the next heartbeat sends. Return None if not the leader."""
        if not self.leads:
            return None
        index = self._log.last_index + 1
        self._log.write(index, [Entry(self.term, command)])
        return Place(index, self.term)

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot of the state (§7)."""
        if index > self._log.snapshot_index:
            self._log.set_snapshot(index, self._log.term_at(index), snapshot)

    # ---- all servers -----------------------------------------------------------------------------

    def _observe(self, term: int) -> None:
        """Become a follower if a request or reply has a later term."""
        if term > self.term:
            if self.leads:
                self._reset_election_timer()
            self._log.set_term(term, None)
            self._role = Role.FOLLOWER

    def _still(self, role: Role, term: int) -> bool:
        return self._role is role and self.term == term

    def _commit(self, index: int) -> None:
        if index > self._commit_index:
            self._commit_index = index
            self._committed.set()

    async def _applier(self) -> None:
        """Pass installed snapshots and committed commands to the state machine, in order."""
        while True:
            await self._committed.wait()
            self._committed.clear()
            while self._last_applied < self._commit_index:
                if self._last_applied < self._log.snapshot_index:
                    self._last_applied = self._log.snapshot_index
                    self._machine.restore(self._last_applied, self._log.snapshot)
                    continue
                self._last_applied += 1
                entry = self._log.entry(self._last_applied)
                if entry.command is not None:  # None is a no-op entry (§8)
                    self._machine.apply(Place(self._last_applied, entry.term), entry.command)

    # ---- elections (§5.2) ------------------------------------------------------------------------

    def _reset_election_timer(self) -> None:
        self._deadline = time.monotonic() + self.node.random.uniform(*ELECTION_TIMEOUT)

    async def _ticker(self) -> None:
        while True:
            await asyncio.sleep(TICK)
            if not self.leads and time.monotonic() >= self._deadline:
                self._start_election()

    def _start_election(self) -> None:
        self._log.set_term(self.term + 1, self.node.id)
        self._role = Role.CANDIDATE
        self._votes = {self.node.id}
        self._reset_election_timer()
        request = RequestVote(self.term, self.node.id, self._log.last_index, self._log.last_term)
        for peer in self._others:
            self.node.spawn(self._ask_for_vote(peer, request))

    async def _ask_for_vote(self, peer: str, request: RequestVote) -> None:
        try:
            reply = await self.node.call(peer, request)
        except RPCError:
            return
        self._observe(reply.term)
        if reply.vote_granted and self._still(Role.CANDIDATE, request.term):
            self._votes.add(peer)
            if len(self._votes) >= self._majority:
                self._become_leader()

    @handler
    async def request_vote(self, request: RequestVote) -> Vote:
        """Grant or refuse a candidate this server's vote (Figure 2, RequestVote RPC)."""
        self._observe(request.term)
        log = self._log
        free = log.voted_for in (None, request.candidate_id)
        behind = (request.last_log_term, request.last_log_index) < (log.last_term, log.last_index)
        if request.term < self.term or not free or behind:
            return Vote(self.term, False)
        log.set_term(self.term, request.candidate_id)
        self._reset_election_timer()
        return Vote(self.term, True)

    # ---- leaders (§5.3, §5.4, §7) ----------------------------------------------------------------

    def _become_leader(self) -> None:
        self._role = Role.LEADER
        self._next_index = dict.fromkeys(self._others, self._log.last_index + 1)
        self._match_index = dict.fromkeys(self._others, 0)
        self.node.spawn(self._send_heartbeats(self.term))

    async def _send_heartbeats(self, term: int) -> None:
        while self._still(Role.LEADER, term):
            for peer in self._others:
                self.node.spawn(self._replicate(peer, term))
            await asyncio.sleep(HEARTBEAT)

    async def _replicate(self, peer: str, term: int) -> None:
        """Send a follower what it lacks. The next heartbeat makes up for a failed call."""
        if not self._still(Role.LEADER, term):
            return
        if self._next_index[peer] <= self._log.snapshot_index:
            await self._send_snapshot(peer, term)
        else:
            await self._send_entries(peer, term)

    async def _send_entries(self, peer: str, term: int) -> None:
        previous = self._next_index[peer] - 1
        entries = self._log.after(previous)
        request = AppendEntries(
            term, self.node.id, previous, self._log.term_at(previous), entries, self._commit_index
        )
        try:
            reply = await self.node.call(peer, request)
        except RPCError:
            return
        self._observe(reply.term)
        if not self._still(Role.LEADER, term):
            return
        if reply.success:
            self._record_match(peer, previous + len(entries))
        elif self._next_index[peer] == previous + 1 and previous > self._match_index[peer]:
            # The rejection is not outdated, so back up and retry.
            resume = min(reply.next_index or previous, previous)
            self._next_index[peer] = max(resume, self._match_index[peer] + 1)
            self.node.spawn(self._replicate(peer, term))

    async def _send_snapshot(self, peer: str, term: int) -> None:
        log, index = self._log, self._log.snapshot_index
        request = InstallSnapshot(term, self.node.id, index, log.term_at(index), log.snapshot)
        try:
            reply = await self.node.call(peer, request)
        except RPCError:
            return
        self._observe(reply.term)
        if self._still(Role.LEADER, term):
            self._record_match(peer, index)

    def _record_match(self, peer: str, index: int) -> None:
        """Note that a follower has `index`, and commit what a majority has from this term."""
        self._match_index[peer] = max(self._match_index[peer], index)
        self._next_index[peer] = max(self._next_index[peer], index + 1)
        matches = sorted([self._log.last_index, *self._match_index.values()], reverse=True)
        stored = matches[self._majority - 1]
        if stored > self._commit_index and self._log.term_at(stored) == self.term:
            self._commit(stored)

    # ---- followers (§5.3, §7) --------------------------------------------------------------------

    def _follow(self, term: int) -> bool:
        """Accept the sender of a request as the leader, unless its term is outdated."""
        self._observe(term)
        if term < self.term:
            return False
        self._role = Role.FOLLOWER
        self._reset_election_timer()
        return True

    @handler
    async def append_entries(self, request: AppendEntries) -> Appended:
        """Accept or reject a leader's heartbeat or entries (Figure 2, AppendEntries RPC)."""
        if not self._follow(request.term):
            return Appended(self.term, False)
        log, previous = self._log, request.prev_log_index
        # Whatever the snapshot covers is committed, so it matches the leader's log.
        if previous >= log.snapshot_index and not log.has(previous, request.prev_log_term):
            return Appended(self.term, False, self._resume_index(previous))
        for offset, entry in enumerate(request.entries):
            index = previous + 1 + offset
            if index > log.snapshot_index and not log.has(index, entry.term):
                log.write(index, request.entries[offset:])
                break
        self._commit(min(request.leader_commit, previous + len(request.entries)))
        return Appended(self.term, True)

    def _resume_index(self, index: int) -> int:
        """Return the end of a short log, or the first index of the conflicting term (§5.3)."""
        log = self._log
        if index > log.last_index:
            return log.last_index + 1
        term = log.term_at(index)
        while index - 1 > log.snapshot_index and log.term_at(index - 1) == term:
            index -= 1
        return index

    @handler
    async def install_snapshot(self, request: InstallSnapshot) -> Installed:
        """Install the leader's snapshot, unless this server has already committed that index."""
        index = request.last_included_index
        if self._follow(request.term) and index > self._commit_index:
            self._log.set_snapshot(index, request.last_included_term, request.data)
            self._commit(index)
        return Installed(self.term)
