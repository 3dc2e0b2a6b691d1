"""A server asks whether it would be elected before it begins a term, and heeds no candidate while it
hears a leader (§6). A leader that has heard no majority for the time of an election steps down.
"""

import asyncio
from contextlib import suppress
import copy
from dataclasses import dataclass
from typing import Any

from labs.node import Message, Node, NotSupported, Part, Request, RPCError, Unavailable, handler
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

SHORTEST, LONGEST = 0.4, 0.8
BEAT = 0.08


@dataclass(frozen=True)
class Chance(Message):
    term: int
    good: bool


@dataclass(frozen=True)
class PreVote(Request[Chance]):
    """Would you vote for a candidate of this term, with a log that ends so?"""

    term: int
    last: tuple[int, int]


class Raft(Part):
    def __init__(self, node: Node, machine: Machine) -> None:
        self.machine, self.log = machine, Log(node.disk)
        self.peers = sorted({*node.peers} - {node.id})
        self.leads = False
        self.campaign = 0  # which one counts; each ends the one before
        self.committed = self.applied = self.log.base
        self.heard = -SHORTEST  # when a leader was, and by a leader when each follower was
        self.heard_from: dict[str, float] = {}
        if self.log.base:
            machine.restore(self.log.base, self.log.snapshot)
        self.clock = asyncio.get_running_loop().time
        self.timer = self.set_timer()

    @property
    def term(self) -> int:
        return self.log.term

    @property
    def log_size(self) -> int:
        return self.log.size

    @property
    def majority(self) -> int:
        return (len(self.peers) + 1) // 2 + 1

    def submit(self, command: Any) -> Place | None:
        command = copy.deepcopy(command)
        if not self.leads:
            return None
        index = self.log.last[1] + 1
        self.log.put(index - 1, [Entry(self.term, command)])
        for peer in self.peers:
            if peer not in self.waiting:
                self.waiting.add(peer)
                self.node.spawn(self.replicate(peer))
        self.advance()
        return Place(index, self.term)

    def compact(self, index: int, snapshot: str) -> None:
        if index > self.log.base:
            self.log.rebase(index, self.log.term_at(index), snapshot)

    # ---- elections

    def set_timer(self) -> asyncio.TimerHandle:
        seconds = self.node.random.uniform(SHORTEST, LONGEST)
        return asyncio.get_running_loop().call_later(seconds, self.on_silence)

    def put_off(self) -> None:
        self.timer.cancel()
        self.timer = self.set_timer()

    def on_silence(self) -> None:
        self.timer = self.set_timer()
        if self.leads:
            since = self.clock() - LONGEST
            self.leads = sum(at > since for at in self.heard_from.values()) + 1 >= self.majority
        else:
            self.campaign += 1
            self.node.spawn(self.stand(self.campaign))

    async def stand(self, campaign: int) -> None:
        """First ask whether there is a chance, then for votes."""
        term, last = self.term + 1, self.log.last
        if not await self.poll(campaign, PreVote(term, last)) or self.term >= term:
            return
        self.log.set(term=term, vote=self.node.id)
        request = RequestVote(term, self.node.id, last[1], last[0])
        if await self.poll(campaign, request) and self.term == term:
            self.lead()

    async def poll(self, campaign: int, question: PreVote | RequestVote) -> bool:
        """Whether a majority says yes before this campaign is over."""
        calls = {self.node.spawn(self.ask(peer, question)) for peer in self.peers}
        count = 1
        while count < self.majority and calls and campaign == self.campaign:
            done, calls = await asyncio.wait(calls, return_when=asyncio.FIRST_COMPLETED)
            count += sum(call.result() for call in done)
        return count >= self.majority and campaign == self.campaign

    async def ask(self, peer: str, question: PreVote | RequestVote) -> bool:
        try:
            answer: Chance | Vote = await self.node.call(peer, question, 2.0)  # type: ignore[arg-type]
            self.see(answer.term)
        except NotSupported:
            return True  # it knows no pre-votes, so it gives none away
        except RPCError:
            return False
        return answer.good if isinstance(answer, Chance) else answer.vote_granted

    @handler
    async def pre_vote(self, request: PreVote) -> Chance:
        good = not self.has_leader and request.term > self.term and request.last >= self.log.last
        return Chance(self.term, good)

    @property
    def has_leader(self) -> bool:
        return self.leads or self.clock() < self.heard + SHORTEST

    @handler
    async def request_vote(self, request: RequestVote) -> Vote:
        if self.has_leader and request.term > self.term:
            return Vote(self.term, False)
        fits = (request.last_log_term, request.last_log_index) >= self.log.last
        vote = request.candidate_id if fits else ""
        if request.term > self.term:
            self.see(request.term, vote)
        elif request.term == self.term and not self.log.hard["vote"]:
            self.log.set(vote=vote)
        granted = (self.term, self.log.hard["vote"]) == (request.term, request.candidate_id)
        if granted:
            self.put_off()
        return Vote(self.term, granted)

    def see(self, term: int, vote: str = "") -> None:
        if term > self.term:
            self.log.set(term=term, vote=vote)
            self.leads = False
            self.campaign += 1

    # ---- leading

    def lead(self) -> None:
        self.leads = True
        self.next = dict.fromkeys(self.peers, self.log.last[1] + 1)
        self.match = dict.fromkeys(self.peers, 0)
        self.heard_from = dict.fromkeys(self.peers, self.clock())
        self.waiting: set[str] = set()
        self.node.spawn(self.beat(self.term))
        self.submit(None)

    async def beat(self, term: int) -> None:
        """Send heartbeats; they carry nothing, so that nothing large is sent twice."""
        while self.leads and self.term == term:
            await asyncio.sleep(BEAT)
            for peer in self.peers:
                if self.leads and self.term == term:
                    self.node.spawn(self.replicate(peer, heartbeat=peer in self.waiting))

    async def replicate(self, peer: str, heartbeat: bool = False) -> None:
        """Send what a follower lacks, and go on until it lacks nothing."""
        term, log = self.term, self.log
        while self.leads and self.term == term:
            before = max(self.next[peer] - 1, log.base) if heartbeat else self.next[peer] - 1
            if before < log.base:
                before = log.base
                data = log.snapshot
                request: Any = InstallSnapshot(
                    term, self.node.id, before, log.term_at(before), data
                )
                last = before
            else:
                new = () if heartbeat else log.entries(before)
                last = before + len(new)
                sent = (before, log.term_at(before), new, self.committed)
                request = AppendEntries(term, self.node.id, *sent)
            if not heartbeat:
                self.waiting.add(peer)
            try:
                answer = await self.node.call(peer, request, BEAT if heartbeat else 3 * BEAT)
                self.see(answer.term)
            except RPCError:
                return
            finally:
                if not heartbeat and self.term == term:
                    self.waiting.discard(peer)
            if self.term != term:
                return
            self.heard_from[peer] = self.clock()
            if isinstance(answer, Installed) or answer.success:
                self.match[peer] = max(self.match[peer], last)
                self.next[peer] = max(self.next[peer], last + 1)
                self.advance()
            elif not heartbeat:
                self.next[peer] = max(answer.next_index or before - 20, 1)
            if heartbeat or self.match[peer] == log.last[1]:
                return

    def advance(self) -> None:
        have = sorted([self.log.last[1], *self.match.values()], reverse=True)
        index = have[self.majority - 1]
        if index > self.committed and self.log.term_at(index) == self.term:
            self.apply_to(index)

    def apply_to(self, index: int) -> None:
        self.committed = max(self.committed, index)
        while self.applied < self.committed:
            self.applied += 1
            [entry, *_] = self.log.entries(self.applied - 1)
            if entry.command is not None:
                with suppress(Unavailable):  # it is done, without a snapshot
                    self.machine.apply(Place(self.applied, entry.term), entry.command)

    # ---- following

    def follow(self, term: int) -> None:
        self.see(term)
        self.campaign += 1
        self.heard = self.clock()
        self.put_off()

    @handler
    async def append_entries(self, request: AppendEntries) -> Appended:
        if request.term < self.term:
            return Appended(self.term, False)
        self.follow(request.term)
        log, before = self.log, request.prev_log_index
        if not log.has(before, request.prev_log_term):
            return Appended(self.term, False, min(before, log.last[1] + 1, self.committed + 1))
        for n, entry in enumerate(request.entries):
            if not log.has(before + n + 1, entry.term):
                log.put(before + n, request.entries[n:])
                break
        self.apply_to(min(request.leader_commit, before + len(request.entries)))
        return Appended(self.term, True)

    @handler
    async def install_snapshot(self, request: InstallSnapshot) -> Installed:
        if request.term < self.term:
            return Installed(self.term)
        self.follow(request.term)
        index = request.last_included_index
        if index > self.committed:
            self.log.rebase(index, request.last_included_term, request.data)
            self.committed = self.applied = index
            self.machine.restore(index, request.data)
        return Installed(self.term)
