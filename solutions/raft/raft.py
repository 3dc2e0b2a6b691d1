"""Raft: a consensus algorithm that keeps the same log on every server of a group.

Section and figure numbers refer to Ongaro and Ousterhout, In Search of an Understandable
Consensus Algorithm (extended version). Figure 2 summarizes most of the rules on one page.
"""

from __future__ import annotations

import asyncio
import copy
import enum
from typing import Any

from labs.node import Node, Part, RPCError, Unavailable, handler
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

HEARTBEAT = 0.1  # seconds that an idle leader waits before its next AppendEntries
ELECTION_TIMEOUT = 0.3, 0.6  # seconds; every timeout is drawn at random from this range


class Role(enum.Enum):
    """The three server states of Figure 4."""

    FOLLOWER = enum.auto()
    CANDIDATE = enum.auto()
    LEADER = enum.auto()


class Raft(Part):
    """One server of a Raft group. `node.peers` names the servers, and may include this one."""

    def __init__(self, node: Node, machine: Machine) -> None:
        """Start as a follower. From part 3C on, recover the saved state before returning."""
        # BEGIN SOLUTION: Step 3A.1, all in memory. From step 3D.1 on, restore any snapshot too.
        self._machine = machine
        self._peers = [peer for peer in node.peers if peer != node.id]
        self._log = Log(node.disk)
        self._role = Role.FOLLOWER
        self._commit_index = self._last_applied = self._log.snapshot_index
        self._votes: set[str] = set()  # as a candidate: the servers that voted for it
        self._next_index: dict[str, int] = {}  # as the leader: the next entry to send to a peer
        self._match_index: dict[str, int] = {}  # as the leader: the last entry known to match
        self._log_grew = asyncio.Event()  # wakes the replication loops
        if self._log.snapshot_index:
            machine.restore(self._log.snapshot_index, self._log.snapshot)
        self._timer = self._start_timer()
        # END SOLUTION

    # ---- the service's interface -----------------------------------------------------------------

    @property
    def term(self) -> int:
        """The latest term that this server has seen (`currentTerm`)."""
        # BEGIN SOLUTION: Step 3A.1.
        return self._log.current_term
        # END SOLUTION

    @property
    def leads(self) -> bool:
        """Whether this server believes that it is the leader."""
        # BEGIN SOLUTION: Step 3A.1.
        return self._role is Role.LEADER
        # END SOLUTION

    @property
    def log_size(self) -> int:
        """The size of the log on disk in bytes, not counting the snapshot."""
        # BEGIN SOLUTION: Step 3D.4.
        return self._log.size
        # END SOLUTION

    def submit(self, command: Any) -> Place | None:
        """Append a command to the log and return its place, or None if this is not the leader.

        Return without waiting for replication, so the command may never be committed. If it is, the
        state machine receives it with this place.
        """
        # BEGIN SOLUTION: Step 3B.3. The entry is sent from step 3B.4 on, and committed from 3B.5.
        if not self.leads:
            return None
        self._log.append(Entry(self.term, copy.deepcopy(command)))
        place = Place(self._log.last_index, self.term)
        self._log_grew.set()
        self._advance_commit_index()  # in a group of one, the leader alone is a majority
        return place
        # END SOLUTION

    def compact(self, index: int, snapshot: str) -> None:
        """Replace the entries up to and including `index` with a snapshot of the state (§7)."""
        # BEGIN SOLUTION: Step 3D.1.
        if self._log.snapshot_index < index <= self._last_applied:
            self._log.compact(index, snapshot)
        # END SOLUTION

    # BEGIN SOLUTION: the rules for all servers (Figure 2)
    # ---- all servers -----------------------------------------------------------------------------

    def _observe_term(self, term: int) -> None:
        """Adopt a later term, in which this server has not voted yet, and step down (§5.1)."""
        if term > self.term:
            self._log.vote(term, candidate=None)
            self._role = Role.FOLLOWER

    def _commit(self, index: int) -> None:
        """Advance the commit index and apply the newly committed commands in log order (§5.3).

        `apply` may call `compact` and let its `Unavailable` propagate when the disk is full. That
        must neither repeat the command nor hold up the later ones, which need no disk space.
        """
        self._commit_index = max(self._commit_index, index)
        while self._last_applied < self._commit_index:
            self._last_applied += 1
            entry = self._log[self._last_applied]
            if entry.command is not None:
                place = Place(self._last_applied, entry.term)
                try:
                    self._machine.apply(place, copy.deepcopy(entry.command))
                except Unavailable:
                    pass  # the command was applied; only its snapshot could not be saved

    # END SOLUTION

    # ---- elections (§5.2) ------------------------------------------------------------------------

    @handler
    async def request_vote(self, request: RequestVote) -> Vote:
        """Grant or refuse a candidate this server's vote (Figure 2, RequestVote RPC)."""
        # BEGIN SOLUTION: Step 3A.2. From step 3B.2 on, the logs matter too (§5.4.1).
        self._observe_term(request.term)
        own_last = self._log.last_term, self._log.last_index
        up_to_date = (request.last_log_term, request.last_log_index) >= own_last  # §5.4.1
        can_vote = self._log.voted_for in (None, request.candidate_id)
        if request.term < self.term or not can_vote or not up_to_date:
            return Vote(self.term, False)
        self._log.vote(self.term, request.candidate_id)
        self._restart_timer()
        return Vote(self.term, True)
        # END SOLUTION

    # BEGIN SOLUTION: the election timer, candidates (§5.2) and leaders (§5.3)
    def _start_timer(self) -> asyncio.TimerHandle:
        """Start the election timer. A new random timeout each time makes split votes rare."""
        timeout = self.node.random.uniform(*ELECTION_TIMEOUT)
        return asyncio.get_running_loop().call_later(timeout, self._on_election_timeout)

    def _restart_timer(self) -> None:
        self._timer.cancel()
        self._timer = self._start_timer()

    def _on_election_timeout(self) -> None:
        """Start an election, unless this server is the leader. The timer runs in every role."""
        self._restart_timer()
        if not self.leads:
            self._start_election()

    def _start_election(self) -> None:
        """Become a candidate in the next term, and request all votes in parallel."""
        self._log.vote(self.term + 1, self.node.id)
        self._role = Role.CANDIDATE
        self._votes = {self.node.id}
        self._count_votes()
        request = RequestVote(self.term, self.node.id, self._log.last_index, self._log.last_term)
        for peer in self._peers:
            self.node.spawn(self._request_vote_from(peer, request))

    async def _request_vote_from(self, peer: str, request: RequestVote) -> None:
        try:
            vote = await self.node.call(peer, request)
        except RPCError:
            return
        self._observe_term(vote.term)
        if vote.vote_granted and self._role is Role.CANDIDATE and self.term == request.term:
            self._votes.add(peer)
            self._count_votes()

    def _count_votes(self) -> None:
        """Become the leader with a majority, which only one candidate per term can have."""
        if 2 * len(self._votes) > len(self._peers) + 1:
            self._become_leader()

    # ---- leaders (§5.3, §5.4) --------------------------------------------------------------------

    def _become_leader(self) -> None:
        """Start replicating, and append a no-op entry, whose commit covers all earlier ones (§8)."""
        self._role = Role.LEADER
        self._next_index = dict.fromkeys(self._peers, self._log.last_index + 1)
        self._match_index = dict.fromkeys(self._peers, 0)
        for peer in self._peers:
            self.node.spawn(self._replicate(peer, self.term))
        self.submit(None)

    async def _replicate(self, peer: str, term: int) -> None:
        """Replicate the log to one follower for as long as this server is the leader of `term`.

        Each follower has its own loop, so a slow follower does not delay the others. There is no
        separate code for heartbeats or retries: every pass sends whatever follows `next_index`,
        which is nothing (a heartbeat), new entries, or entries that were not acknowledged.
        """
        while self.leads and self.term == term:
            # The RPC is a task of its own, and `asyncio.wait` does not cancel it on a timeout.
            # So a lost message can't hold up the next heartbeat, and a slow reply still counts.
            sending = self.node.spawn(self._send(peer, term))
            finished, _ = await asyncio.wait([sending], timeout=HEARTBEAT)
            # Pause only if the follower has replied and has the whole log. Otherwise send again
            # at once: the reply is overdue, it was a rejection, or the log has grown meanwhile.
            if finished and self._next_index[peer] > self._log.last_index:
                await self._wait_for_new_entries()

    async def _send(self, peer: str, term: int) -> None:
        """Send one RPC to a follower and handle its reply, which may arrive after later RPCs."""
        if self.term != term:  # the term changed before this task started
            return
        try:
            if self._next_index[peer] > self._log.snapshot_index:
                await self._send_entries(peer)
            else:
                await self._send_snapshot(peer)
        except RPCError:  # a timeout, or an error reply such as a full disk
            # Stay unfinished, or `_replicate` would retry a failing follower without a pause.
            await asyncio.sleep(HEARTBEAT)

    async def _wait_for_new_entries(self) -> None:
        """Wait until `submit` appends an entry or the next heartbeat is due."""
        # No wakeup is lost: the caller has just compared `next_index` with the log, with no
        # `await` since, and clearing the event does not affect loops that it has already woken.
        self._log_grew.clear()
        try:
            async with asyncio.timeout(HEARTBEAT):
                await self._log_grew.wait()
        except TimeoutError:
            pass

    async def _send_entries(self, peer: str) -> None:
        """Send the entries from `next_index` on; move `next_index` back on a rejection (§5.3)."""
        log, previous = self._log, self._next_index[peer] - 1
        entries = log.after(previous)
        request = AppendEntries(
            self.term,
            self.node.id,
            previous,
            log.term_at(previous),
            entries,
            self._commit_index,
        )
        reply = await self.node.call(peer, request)
        self._observe_term(reply.term)
        if self.term != request.term:  # this server stepped down while it waited
            return
        if reply.success:
            # The reply acknowledges this request only. The log may be longer by now.
            self._record_match(peer, previous + len(entries))
        else:
            # Use the follower's hint, or go back one entry. A late rejection may move
            # `next_index` back too far, which only resends entries.
            self._next_index[peer] = reply.next_index or previous

    async def _send_snapshot(self, peer: str) -> None:
        """Send the snapshot to a follower that needs entries which were compacted (§7)."""
        log = self._log
        request = InstallSnapshot(
            self.term, self.node.id, log.snapshot_index, log.snapshot_term, log.snapshot
        )
        reply = await self.node.call(peer, request)
        self._observe_term(reply.term)
        if self.term == request.term:
            self._record_match(peer, request.last_included_index)

    def _record_match(self, peer: str, index: int) -> None:
        """Record that a follower's log matches up to `index`. Replies may arrive out of order."""
        self._match_index[peer] = max(self._match_index[peer], index)
        self._next_index[peer] = self._match_index[peer] + 1
        self._advance_commit_index()

    def _advance_commit_index(self) -> None:
        """Commit the last entry that a majority stores, if it is from the current term (§5.4.2)."""
        stored = sorted([*self._match_index.values(), self._log.last_index])
        index = stored[(len(stored) - 1) // 2]  # the lower median: a majority has at least this
        if index > self._commit_index and self._log.term_at(index) == self.term:
            self._commit(index)

    # END SOLUTION

    # ---- followers (§5.3, §7) --------------------------------------------------------------------

    @handler
    async def append_entries(self, request: AppendEntries) -> Appended:
        """Accept or reject a leader's heartbeat or entries (Figure 2, AppendEntries RPC)."""
        # BEGIN SOLUTION: Step 3A.3 handles only heartbeats. Steps 3B.1 and 3B.3 add the log.
        if request.term < self.term:
            return Appended(self.term, False)
        self._accept_leader(request.term)
        previous, log = request.prev_log_index, self._log
        if not log.matches(previous, request.prev_log_term):
            return Appended(self.term, False, next_index=log.go_back(previous))
        log.merge(previous, request.entries)
        self._commit(min(request.leader_commit, previous + len(request.entries)))
        return Appended(self.term, True)
        # END SOLUTION

    @handler
    async def install_snapshot(self, request: InstallSnapshot) -> Installed:
        """Install the leader's snapshot, unless this server has already committed that index."""
        # BEGIN SOLUTION: Step 3D.2. Follow Figure 13, but the snapshot arrives in one piece.
        if request.term < self.term:
            return Installed(self.term)
        self._accept_leader(request.term)
        index, data = request.last_included_index, request.data
        if index > self._last_applied:
            self._log.install(index, request.last_included_term, data)
            self._commit_index = self._last_applied = index
            self._machine.restore(index, data)
        return Installed(self.term)
        # END SOLUTION

    # BEGIN SOLUTION
    def _accept_leader(self, term: int) -> None:
        """Follow the leader of `term`, and restart the election timer (§5.2)."""
        self._observe_term(term)
        self._role = Role.FOLLOWER
        self._restart_timer()

    # END SOLUTION
