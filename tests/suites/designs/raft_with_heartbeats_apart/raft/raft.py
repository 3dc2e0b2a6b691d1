"""Entries are sent one request at a time, and heartbeats without entries go out all the while."""

from __future__ import annotations

import asyncio
from contextlib import suppress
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

HEARTBEAT = 0.1
ELECTION_TIMEOUT = 0.3, 0.6
PATIENCE = 0.5  # seconds until what was not answered is sent again


class Role(enum.Enum):
    FOLLOWER = enum.auto()
    CANDIDATE = enum.auto()
    LEADER = enum.auto()


class Raft(Part):
    def __init__(self, node: Node, machine: Machine) -> None:
        self.machine = machine
        self.log = Log(node.disk)
        self.others = [peer for peer in node.peers if peer != node.id]
        self.role = Role.FOLLOWER
        self.commit_index = self.last_applied = self.log.snapshot_index
        self.applying = False
        self.votes: set[str] = set()
        self.next_index: dict[str, int] = {}
        self.match_index: dict[str, int] = {}
        self.busy: set[str] = set()  # followers that have not answered yet what they were sent
        self.back: dict[str, int] = {}  # how far to go back at the next refusal
        if self.log.snapshot_index:
            machine.restore(self.log.snapshot_index, self.log.snapshot)
        self.timer: asyncio.TimerHandle | None = None
        self.wait_for_leader()

    @property
    def term(self) -> int:
        return self.log.current_term

    @property
    def leads(self) -> bool:
        return self.role is Role.LEADER

    @property
    def log_size(self) -> int:
        return self.log.size

    def submit(self, command: Any) -> Place | None:
        command = copy.deepcopy(command)
        if not self.leads:
            return None
        self.log.append(Entry(self.term, command))
        place = Place(self.log.last_index, self.term)
        for peer in self.others:
            if peer not in self.busy:
                self.send(peer)
        self.count()
        return place

    def compact(self, index: int, snapshot: str) -> None:
        self.log.compact(index, snapshot)

    # ---- all servers

    def wait_for_leader(self) -> None:
        if self.timer:
            self.timer.cancel()
        loop = asyncio.get_running_loop()
        self.timer = loop.call_later(self.node.random.uniform(*ELECTION_TIMEOUT), self.stand)

    def follow(self, term: int, candidate: str | None = None) -> None:
        """Be a follower in this later term."""
        self.log.vote(term, candidate)
        if self.leads:
            self.wait_for_leader()
        self.role = Role.FOLLOWER

    def apply(self) -> None:
        if self.applying:
            return
        self.applying = True
        try:
            while self.last_applied < self.commit_index:
                self.last_applied += 1
                entry = self.log[self.last_applied]
                if entry.command is not None:
                    with suppress(Unavailable):  # it is done, without a snapshot
                        self.machine.apply(Place(self.last_applied, entry.term), entry.command)
        finally:
            self.applying = False

    # ---- elections

    @handler
    async def request_vote(self, request: RequestVote) -> Vote:
        if request.term < self.term:
            return Vote(self.term, False)
        voted_for = self.log.voted_for if request.term == self.term else None
        mine = self.log.last_term, self.log.last_index
        good = (request.last_log_term, request.last_log_index) >= mine
        grant = good and voted_for in (None, request.candidate_id)
        if request.term > self.term:
            self.follow(request.term, request.candidate_id if grant else None)
        elif grant:
            self.log.vote(request.term, request.candidate_id)
        if grant:
            self.wait_for_leader()
        return Vote(self.term, grant)

    def stand(self) -> None:
        self.wait_for_leader()
        try:
            self.log.vote(self.term + 1, self.node.id)
        except Unavailable:
            return
        self.role = Role.CANDIDATE
        self.votes = {self.node.id}
        self.elected()
        request = RequestVote(self.term, self.node.id, self.log.last_index, self.log.last_term)
        for peer in self.others:
            self.node.spawn(self.canvass(peer, request))

    async def canvass(self, peer: str, request: RequestVote) -> None:
        try:
            vote = await self.node.call(peer, request)
            if vote.term > self.term:
                self.follow(vote.term)
        except RPCError:
            return
        if vote.vote_granted and self.role is Role.CANDIDATE and self.term == request.term:
            self.votes.add(peer)
            self.elected()

    def elected(self) -> None:
        if 2 * len(self.votes) <= len(self.others) + 1:
            return
        try:
            self.log.append(Entry(self.term, None))
        except Unavailable:
            return
        self.role = Role.LEADER
        if self.timer:
            self.timer.cancel()
        self.next_index = dict.fromkeys(self.others, self.log.last_index)
        self.match_index = dict.fromkeys(self.others, 0)
        self.back = dict.fromkeys(self.others, 1)
        self.busy = set()
        self.node.spawn(self.beat(self.term))
        self.count()

    # ---- leaders

    async def beat(self, term: int) -> None:
        while self.leads and self.term == term:
            for peer in self.others:
                self.send(peer)
            await asyncio.sleep(HEARTBEAT)

    def send(self, peer: str) -> None:
        next_index = self.next_index[peer]
        if peer not in self.busy and next_index <= self.log.snapshot_index:
            self.node.spawn(self.send_snapshot(peer))
            return
        entries = () if peer in self.busy else self.log.after(next_index - 1)
        previous = max(next_index - 1, self.log.snapshot_index)
        request = AppendEntries(
            self.term,
            self.node.id,
            previous,
            self.log.term_at(previous),
            entries,
            self.commit_index,
        )
        if request.entries:
            self.busy.add(peer)
        self.node.spawn(self.send_entries(peer, request))

    async def send_entries(self, peer: str, request: AppendEntries) -> None:
        try:
            reply = await self.node.call(peer, request, PATIENCE)
            if reply.term > self.term:
                self.follow(reply.term)
        except RPCError:
            reply = None
        if not self.leads or self.term != request.term:
            return
        if request.entries:
            self.busy.discard(peer)
        if reply is None:
            return
        if reply.success:
            self.back[peer] = 1
            self.has(peer, request.prev_log_index + len(request.entries))
        elif request.prev_log_index > self.match_index[peer]:
            self.refused(peer, request.prev_log_index, reply.next_index)

    def refused(self, peer: str, previous: int, hint: int) -> None:
        if previous != self.next_index[peer] - 1:
            return  # known already
        if not 1 <= hint <= previous:
            hint = previous + 1 - self.back[peer]
            self.back[peer] *= 2
        self.next_index[peer] = max(hint, self.match_index[peer] + 1)
        if peer not in self.busy:
            self.send(peer)

    async def send_snapshot(self, peer: str) -> None:
        if not self.leads:
            return
        self.busy.add(peer)
        log, term = self.log, self.term
        request = InstallSnapshot(
            term, self.node.id, log.snapshot_index, log.snapshot_term, log.snapshot
        )
        try:
            reply = await self.node.call(peer, request, PATIENCE)
            if reply.term > self.term:
                self.follow(reply.term)
        except RPCError:
            reply = None
        if self.leads and self.term == term:
            self.busy.discard(peer)
            if reply is not None:
                self.has(peer, request.last_included_index)

    def has(self, peer: str, index: int) -> None:
        """The log of `peer` is like mine up to `index`."""
        self.match_index[peer] = max(self.match_index[peer], index)
        self.next_index[peer] = max(self.next_index[peer], self.match_index[peer] + 1)
        self.count()
        if self.leads and peer not in self.busy and self.next_index[peer] <= self.log.last_index:
            self.send(peer)

    def count(self) -> None:
        """Commit what a majority has, if its last entry is of this term."""
        indexes = sorted([self.log.last_index, *self.match_index.values()], reverse=True)
        index = indexes[len(indexes) // 2]
        if index > self.commit_index and self.log.term_at(index) == self.term:
            self.commit_index = index
            self.apply()

    # ---- followers

    def hear(self, term: int) -> None:
        """A leader of this term speaks, which is not an old one."""
        if term > self.term:
            self.follow(term)
        self.role = Role.FOLLOWER
        self.wait_for_leader()

    @handler
    async def append_entries(self, request: AppendEntries) -> Appended:
        if request.term < self.term:
            return Appended(self.term, False)
        self.hear(request.term)
        previous, entries = request.prev_log_index, request.entries
        if not self.log.matches(previous, request.prev_log_term):
            return Appended(self.term, False, self.go_back(previous))
        hidden = max(self.log.snapshot_index - previous, 0)
        self.log.merge(previous + hidden, entries[hidden:])
        self.commit_index = max(
            self.commit_index, min(request.leader_commit, previous + len(entries))
        )
        self.apply()
        return Appended(self.term, True)

    def go_back(self, previous: int) -> int:
        if previous > self.log.last_index:
            return self.log.last_index + 1
        term = self.log.term_at(previous)
        while previous - 1 > self.log.snapshot_index and self.log.term_at(previous - 1) == term:
            previous -= 1
        return previous

    @handler
    async def install_snapshot(self, request: InstallSnapshot) -> Installed:
        if request.term < self.term:
            return Installed(self.term)
        self.hear(request.term)
        if request.last_included_index > self.commit_index:
            index = request.last_included_index
            self.log.install(index, request.last_included_term, request.data)
            self.commit_index = self.last_applied = index
            self.machine.restore(index, request.data)
        return Installed(self.term)
