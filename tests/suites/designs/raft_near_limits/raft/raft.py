"""A Raft whose timers are near the handout's limits.

The leader collects commands, then writes and sends them as one batch. It announces each commit at once,
but the followers apply it late.
"""

import asyncio
from contextlib import suppress
import copy
from typing import Any

from labs.node import Node, Part, RPCError, Unavailable, handler
from raft.log import Log
from raft.machine import Machine, Place
from raft.messages import (
    Appended,
    AppendEntries,
    Installed,
    InstallSnapshot,
    RequestVote,
    Vote,
)

TIMEOUT = 2.3, 2.95  # rule 1 allows 3 s
CANDIDATE_TIMEOUT = 0.4, 1.0  # 5 s for an election, which includes two split votes
HEARTBEAT = 0.19  # rule 2 allows 0.2 s
COLLECT = 0.027  # rule 3 allows the leader 30 ms to apply a command
APPLY_DELAY = 1.7  # and the followers 2 s, which may include the wait for a heartbeat
LARGEST = 30  # entries in a message


class Raft(Part):
    def __init__(self, node: Node, machine: Machine) -> None:
        self.machine = machine
        self.log = Log(node.disk)
        self.peers = set(node.peers) - {node.id}
        self.leader: Leader | None = None
        self.votes: set[str] | None = None  # of a candidate
        self.commit_index = self.done = self.log.base
        if self.log.base:
            machine.restore(self.log.base, self.log.snapshot)
        self.alarm = self.set_alarm()

    @property
    def term(self) -> int:
        return self.log.term

    @property
    def leads(self) -> bool:
        return self.leader is not None

    @property
    def log_size(self) -> int:
        return self.log.size

    def submit(self, command: Any) -> Place | None:
        command = copy.deepcopy(command)
        return self.leader.collect(command) if self.leader else None

    def compact(self, index: int, snapshot: str) -> None:
        if index > self.log.base:
            self.log.begin(index, self.log.term_at(index), snapshot)

    def commit(self, index: int) -> None:
        if index > self.commit_index:
            self.commit_index = index
            if self.leads:
                self.apply(index)
            else:
                asyncio.get_running_loop().call_later(APPLY_DELAY, self.apply, index)

    def apply(self, index: int) -> None:
        while self.done < index:
            self.done += 1
            entry = self.log.entries[self.done]
            if entry.command is not None:
                with suppress(Unavailable):  # it is done, without a snapshot
                    self.machine.apply(Place(self.done, entry.term), entry.command)

    def set_alarm(self) -> asyncio.TimerHandle:
        seconds = self.node.random.uniform(*(TIMEOUT if self.votes is None else CANDIDATE_TIMEOUT))
        return asyncio.get_running_loop().call_later(seconds, self.stand)

    def snooze(self) -> None:
        self.alarm.cancel()
        self.alarm = self.set_alarm()

    def enter(self, term: int, vote: str = "") -> None:
        """Be in a later term; of what was collected in the old one, nobody has heard."""
        self.log.write(term=term, vote=vote)
        if vote or self.leads:
            self.snooze()
        self.leader = self.votes = None

    def stand(self) -> None:
        try:
            self.enter(self.term + 1, self.node.id)
        except Unavailable:
            self.snooze()
            return
        self.votes = {self.node.id}
        self.snooze()
        last = self.log.last
        request = RequestVote(self.term, self.node.id, last, self.log.term_at(last))
        for peer in self.peers:
            self.node.spawn(self.ask(peer, request))
        self.win()

    async def ask(self, peer: str, request: RequestVote) -> None:
        """Ask until there is an answer, or it does not matter any more."""
        while self.votes is not None and self.term == request.term:
            try:
                vote = await self.node.call(peer, request, 0.4)
                if vote.term > self.term:
                    self.enter(vote.term)
            except RPCError:
                continue
            if vote.vote_granted and self.votes is not None and self.term == request.term:
                self.votes.add(peer)
                self.win()
            return

    def win(self) -> None:
        if self.votes is not None and 2 * len(self.votes) > len(self.peers) + 1:
            self.votes = None
            self.alarm.cancel()
            self.leader = Leader(self)
            self.leader.collect(None)

    @handler
    async def request_vote(self, request: RequestVote) -> Vote:
        log = self.log
        fits = (request.last_log_term, request.last_log_index) >= (log.term_at(log.last), log.last)
        if request.term > self.term:
            self.enter(request.term, request.candidate_id if fits else "")
        elif request.term == self.term and not log.vote and fits:
            log.write(term=self.term, vote=request.candidate_id)
            self.snooze()
        return Vote(self.term, (log.term, log.vote) == (request.term, request.candidate_id))

    def follow(self, term: int) -> None:
        if term > self.term:
            self.enter(term)
        self.votes = None
        self.snooze()

    @handler
    async def append_entries(self, request: AppendEntries) -> Appended:
        if request.term < self.term:
            return Appended(self.term, False)
        self.follow(request.term)
        log, before = self.log, request.prev_log_index
        if before > log.last:
            return Appended(self.term, False, log.last + 1)
        if before > log.base and log.term_at(before) != request.prev_log_term:
            return Appended(self.term, False, max(self.commit_index, 1))
        for n, entry in enumerate(request.entries, before + 1):
            if n > log.base and (n > log.last or log.term_at(n) != entry.term):
                new = [[each.term, each.command] for each in request.entries[n - before - 1 :]]
                log.write(put=[n, new])
                break
        self.commit(min(request.leader_commit, before + len(request.entries)))
        return Appended(self.term, True)

    @handler
    async def install_snapshot(self, request: InstallSnapshot) -> Installed:
        if request.term < self.term:
            return Installed(self.term)
        self.follow(request.term)
        index = request.last_included_index
        if index > self.commit_index:
            self.log.begin(index, request.last_included_term, request.data)
            self.commit_index = self.done = index
            self.machine.restore(index, request.data)
        return Installed(self.term)


class Leader:
    """What a server knows and does in a term in which it leads."""

    def __init__(self, raft: Raft) -> None:
        self.raft, self.log, self.term = raft, raft.log, raft.term
        self.batch: list[Any] = []
        self.have = dict.fromkeys(raft.peers, 0)
        self.followers = [Follower(self, peer) for peer in raft.peers]

    @property
    def here(self) -> bool:
        return self.raft.leader is self

    def collect(self, command: Any) -> Place:
        if not self.batch:
            asyncio.get_running_loop().call_later(COLLECT, self.write)
        self.batch.append(command)
        return Place(self.log.last + len(self.batch), self.term)

    def write(self) -> None:
        if not self.here:
            return
        try:
            new = [[self.term, command] for command in self.batch]
            self.log.write(put=[self.log.last + 1, new])
        except Unavailable:  # the places are given away, so the commands must wait for room
            asyncio.get_running_loop().call_later(0.1, self.write)
            return
        self.batch = []
        self.count()
        self.wake()

    def wake(self) -> None:
        for follower in self.followers:
            follower.news.set()

    def count(self) -> None:
        index = sorted([self.log.last, *self.have.values()])[len(self.have) // 2]
        if index > self.raft.commit_index and self.log.term_at(index) == self.term:
            self.raft.commit(index)
            self.wake()


class Follower:
    """A follower, as its leader sees it: asked one thing at a time, and once more if it is silent."""

    def __init__(self, leader: Leader, peer: str) -> None:
        self.leader, self.peer = leader, peer
        self.next = leader.log.last + 1
        self.known = 0  # what it knows to be committed
        self.news = asyncio.Event()
        leader.raft.node.spawn(self.feed())

    async def feed(self) -> None:
        leader, raft = self.leader, self.leader.raft
        while leader.here:
            self.news.clear()
            asking = raft.node.spawn(self.ask())
            if not (await asyncio.wait([asking], timeout=HEARTBEAT))[0]:
                continue
            if leader.here and self.next > leader.log.last and self.known >= raft.commit_index:
                try:
                    await asyncio.wait_for(self.news.wait(), HEARTBEAT)
                except TimeoutError:
                    pass

    async def ask(self) -> None:
        if not self.leader.here:
            return
        try:
            await (self.copy() if self.next > self.leader.log.base else self.install())
        except RPCError:
            await asyncio.sleep(HEARTBEAT)

    async def call(self, request: Any) -> Any:
        answer = await self.leader.raft.node.call(self.peer, request, 0.4)
        if answer.term > self.leader.raft.term:
            self.leader.raft.enter(answer.term)
        return answer

    async def copy(self) -> None:
        log, raft, before = self.leader.log, self.leader.raft, self.next - 1
        entries = log.slice(self.next, min(log.last, before + LARGEST))
        me, known = raft.node.id, raft.commit_index
        answer = await self.call(
            AppendEntries(self.leader.term, me, before, log.term_at(before), entries, known)
        )
        if answer.success:
            self.known = known
            self.has(before + len(entries))
        else:
            self.next = answer.next_index or max(1, before - 10)

    async def install(self) -> None:
        log, index = self.leader.log, self.leader.log.base
        me, data = self.leader.raft.node.id, log.snapshot
        await self.call(InstallSnapshot(self.leader.term, me, index, log.base_term, data))
        self.has(index)

    def has(self, index: int) -> None:
        if self.leader.here:
            self.next = index + 1
            self.leader.have[self.peer] = max(self.leader.have[self.peer], index)
            self.leader.count()
