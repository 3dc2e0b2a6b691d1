"""Random walks of a scripted group: requests, commits, elections, restarts and snapshots.

The test cannot read a student's commands, so it does not know whether a request that got Deposed
was executed. It tracks every sequence of executed requests that explains the replies so far.
"""

from __future__ import annotations

import asyncio
from abc import abstractmethod
from dataclasses import dataclass
from random import Random
from typing import Any

from autograder.suites.replicated.harness.services import MAX_COMMIT_DELAY, ServiceGroup
from autograder.suites.replicated.harness.symptoms import expect_result
from autograder.suites.support.groups.fake_raft import Server, Step, apply_after
from autograder.suites.support.groups.scripted_group import skip_time
from autograder.suites.support.operations.requests import (
    DEPOSED,
    REPLY_LIMIT,
    UNAVAILABLE,
    Outcome,
    Request,
    is_result,
)
from autograder.suites.support.scenarios.walks import Walk, action

Args = tuple[Any, ...]
Executed = tuple[Args, ...]  # the requests that have taken effect, in order
Effect = tuple[Outcome | None, Executed]  # a reply, or None for any, and the state after it

_MAX_WAITING = 4  # requests
_MAX_STATES = 16  # above which no more outcomes are left open
_IN_ORDER = "that is its result if each request is executed once, in order of arrival"


@dataclass
class _Sent:
    """A request whose outcome has yet to be checked."""

    args: Args
    request: Request
    time: float
    committed: int  # the length of the log when it arrived
    may_fail: bool = False
    may_execute: bool = True
    has_crashed: bool = False
    excuses: tuple[Outcome, ...] = ()


class LogWalk(Walk):
    """The actions that both services share. Each begins and ends with a leader.

    Args:
        group: The servers. They need to support snapshots only if it has a `max_log`.
        short_logs: Whether to check the size of the logs.
        full_disks: Whether a disk may be full, which is a hardening input.
    """

    def __init__(
        self, group: ServiceGroup, *, short_logs: bool = False, full_disks: bool = False
    ) -> None:
        super().__init__(group.cluster)
        self.group = group
        self.states: list[Executed] = [()]
        self.sent: list[Args] = []
        self._short_logs, self._full_disks = short_logs, full_disks
        self._open: list[_Sent] = []
        self._full: list[Server] = []

    @abstractmethod
    def draw(self, random: Random) -> Args:
        """Choose the next request."""

    @abstractmethod
    def overwrite(self, args: Args, random: Random) -> Args:
        """Return another client's write to the key of a request."""

    @abstractmethod
    def final_requests(self) -> list[Args]:
        """Return requests that reveal the state that the walk has changed."""

    @abstractmethod
    def effects(self, executed: Executed, args: Args) -> list[Effect]:
        """Return the allowed effects of executing a request, with the usual one first."""

    @abstractmethod
    def follow_up(self, args: Args, random: Random) -> Args:
        """Return a new request with the same arguments, or a get of the same key."""

    def may_skip_log(self, args: Args) -> bool:
        """Return whether a server may reply to a request without an entry."""
        return False

    def is_abandoned(self, args: Args, others: list[Args]) -> bool:
        """Return whether a request may get any error, because its client has sent another."""
        return False

    # ---- actions ---------------------------------------------------------------------------------

    @action(4, always=True)
    async def execute(self, random: Random) -> None:
        """Send a request, and commit everything."""
        await self._execute(self.draw(random))

    @action(3)
    async def overlap(self, random: Random) -> None:
        """Send requests that wait in the log, and perhaps commit the first entry."""
        for _ in range(random.randint(1, 3)):
            await self._send(self.draw(random))
        if random.random() < 0.4 and self.group.uncommitted:
            self.log("one entry commits")
            await self.group.commit(1)

    @action(2, always=True)
    async def commit_older(self, random: Random) -> None:
        """Send a request while a similar one waits in the log, and commit only the older entries."""
        await self._settle()
        await self._send(args := self.draw(random))
        if earlier := len(self.group.uncommitted):
            request = await self._submit(self.follow_up(args, random))
            self.log("the entries from before that request commit")
            await self.group.expect_own_entry(request, earlier)

    @action(2, always=True)
    async def retry(self, random: Random) -> None:
        """Send requests again, after a change of leader and often after writes to their keys."""
        first = self.draw(random)
        requests = random.sample([first, self.overwrite(first, random)], 2)
        for args in requests:
            await self._send(args)
        faults = [self.step_down, self.reelect, self.partition]
        await random.choice(faults + 4 * [self._hand_over] * bool(self.group.max_log))(random)
        await self._settle()
        for args in requests:
            if random.random() < 0.7:
                await self._execute(self.overwrite(args, random))
            await self._execute(args)

    @action()
    async def ask_follower(self, random: Random) -> None:
        """Send a request to a follower."""
        if follower := await self._follower():
            await self._settle()
            self._send_in_vain(follower, self.draw(random))
            await self._check()

    @action()
    async def update_follower(self, random: Random) -> None:
        """Give a follower some of the committed entries, or the leader's snapshot."""
        if follower := await self._follower():
            await follower.order(("follow", self.group.term), *self._updates(follower, random))

    @action(2)
    async def step_down(self, random: Random) -> None:
        """Have the leader step down, and elect any server."""
        group = self.group
        within_term = group.exact_errors and random.random() < 0.5
        await self._interrupt(random)
        self.log(f"{group.leader.id} steps down{' within its term' * within_term}")
        await group.step_down(*self._updates(group.leader, random), within_term=within_term)
        await self._check()
        await self._elect(random.choice(group.servers), random)

    @action()
    async def reelect(self, random: Random) -> None:
        """Begin a new term with the same leader, before it can notice the end of the old one."""
        if not self.group.exact_errors:  # a real election takes long enough for a timer to notice
            await self.step_down(random)
            return
        await self._interrupt(random)
        for sent in self._open:  # the server may have queued it, and submit it in the new term
            sent.may_execute = True
        self.log(f"{self.group.leader.id} is elected in a new term")
        no_op, skip = random.random() < 0.5, random.random() < 0.5
        await self.group.elect_at_once(self.group.leader, no_op=no_op, skip=skip)
        if self._open and random.random() < 0.5:  # a retry may fail together with the first attempt
            await self._submit(self._open[-1].args, may_fail=True)
        await self._settle()

    @action(2)
    async def partition(self, random: Random) -> None:
        """Replace the leader without its knowledge, and tell it after some more requests."""
        group, old = self.group, self.group.leader
        if not (new := await self._follower()):
            return
        await self._interrupt(random)
        self.log(f"{old.id} is partitioned, and still believes that it leads")
        await self._elect(new, random, announce=False)
        for _ in range(random.randrange(3)):
            await group.finish(await self._submit(self.draw(random)))
        if random.random() < 0.5:
            await self._pad(random)
        if random.random() < 0.5:
            await self._send_in_vain(old, self.draw(random)).ends_within(0.01)
        self.log(f"{old.id} learns of the new term")
        await old.order(("follow", group.term), *self._updates(old, random))
        await self._check()
        if random.random() < 0.5:
            await self._elect(old, random)

    @action(0.7)
    async def restart(self, random: Random) -> None:
        """Crash and restart the leader, and elect it."""
        await self._interrupt(random)
        self.log(f"{self.group.leader.id} crashes and restarts")
        await asyncio.sleep(0.002)  # for the replies in flight
        for sent in self._open:
            sent.has_crashed = sent.request.task.cancel()
        await self.group.restart()
        await self._check()
        await self._elect(self.group.leader, random)

    @action(1.5)
    async def fill_log(self, random: Random) -> None:
        """Bring on a snapshot."""
        await self._settle()
        await self._pad(random)

    @action(1.5)
    async def relay_snapshot(self, random: Random) -> None:
        """Pass the state from leader to leader, in snapshots that no write has brought on."""
        if self.group.max_log:
            for step in (self._hand_over, self.execute, self._hand_over, self._hand_over):
                await step(random)

    @action()
    async def refuse_entry(self, random: Random) -> None:
        """Have a full disk refuse one entry, while another one waits in the log."""
        group = self.group
        if not self._full_disks or group.size == 1 or self._full:
            return
        await self._settle()
        await self._send(self.draw(random))
        self.log(f"the disk of {group.leader.id} is full during the next request")
        await group.leader.order(("fill", True, True))
        request = await self._submit(self.draw(random), may_fail=True)
        await group.leader.order(("fill", False))
        await request.ends_within(REPLY_LIMIT)  # a server may also retry until there is space
        waiting, _ = self._open
        await group.finish(waiting.request, request)
        is_logged_write = waiting.request.index and "get" not in waiting.args
        waiting.may_fail = not is_logged_write or await waiting.request.outcome() != UNAVAILABLE
        await self._settle()

    @action()
    async def toggle_disk(self, random: Random) -> None:
        """Make the leader's disk too full for snapshots, or free all disks."""
        if self._full:
            await self._free_disks()
        elif self._full_disks:
            self.log(f"the disk of {self.group.leader.id} has no space for snapshots")
            self._full.append(self.group.leader)
            await self.group.leader.order(("fill", True))
            await self.fill_log(random)

    @action()
    async def idle(self, random: Random) -> None:
        """Let time pass without requests."""
        await self._settle()
        seconds = random.choice((1, 6, 70, 1_800))
        self.log(f"{seconds:,} s pass")
        self.cluster.allow(self.cluster.now + 2 * 1_800)
        await skip_time(self.cluster, seconds, *(each.member for each in self.group.servers))

    async def verify(self) -> None:
        """Check the state on the leader, and on a successor that has the leader's snapshot."""
        await self._free_disks()
        await self._settle()
        async for _ in self.group.each_leader():
            for args in self.final_requests():
                await self._execute(args)

    # ---- parts of actions ------------------------------------------------------------------------

    async def _execute(self, args: Args) -> None:
        await self._send(args)
        await self._settle()

    async def _hand_over(self, random: Random) -> None:
        """Commit everything, and elect a follower. With `max_log`, it installs a new snapshot."""
        await self._settle()
        group, last = self.group, self.group.last
        if not (follower := await self._follower()):
            return
        for _ in range(3):
            if group.max_log and group.leader.saved.last <= last:
                self.log(f"a get of a long key fills {group.leader.id}'s log")
                await group.read(group.max_log * "k")
                await group.await_timed_snapshot()
        await follower.order(("follow", group.term), *self._snapshot_for(follower))
        await self._elect(follower, random)

    async def _follower(self) -> Server | None:
        return None if self.group.size == 1 else await self.group.follower()

    async def _elect(self, server: Server, random: Random, announce: bool = True) -> None:
        self.log(f"{server.id} is elected in a new term")
        no_op, skip = random.random() < 0.5, random.random() < 0.5
        await self.group.elect(server, no_op=no_op, announce=announce, skip=skip)
        if self.group.size == 1:  # its Raft applies new entries at once
            await self.group.catch_up(server)

    async def _pad(self, random: Random) -> None:
        group = self.group
        if size := int(group.max_log * random.choice((0.4, 0.4, 0.8, 2.5))):
            self.log(f"three puts of {size:,} characters to another key fill the log")
            group.padding = size * "p"
            for _ in range(3):
                await group.pad()
                if self._short_logs:
                    await group.check_log_size(group.leader)
            await group.await_timed_snapshot()

    async def _free_disks(self) -> None:
        while self._full:
            self.log(f"the disk of {self._full[-1].id} has space again")
            await self._full.pop().order(("fill", False))

    def _snapshot_for(self, server: Server) -> list[Step]:
        leader = self.group.leader
        if leader.saved.last <= (server.applied or 0):
            return []
        self.log(f"{server.id} installs {leader.id}'s snapshot of index {leader.saved.last}")
        return [("restore", *leader.saved)]

    def _updates(self, server: Server, random: Random) -> list[Step]:
        """Return orders that bring a server partly or fully up to date."""
        steps = self._snapshot_for(server) if random.random() < 0.7 else []
        entries = apply_after(self.group.log, steps[0][1] if steps else server.applied or 0)
        if entries := entries[: random.choice((0, 1, None, None))]:
            self.log(f"{server.id} applies the entries up to index {entries[-1][1]}")
        return steps + entries

    async def _interrupt(self, random: Random) -> None:
        """Prepare the end of a term, by choosing the waiting requests' entries that survive it."""
        group = self.group
        if random.random() < 0.6:
            await self._send(self.draw(random))
        if total := len(group.uncommitted):
            kept = random.randint(0, total) * (len(self.states) <= _MAX_STATES)
            group.replicate(kept)
            self.log(f"{kept} of {group.leader.id}'s {total} uncommitted entries will survive")
        for sent in self._open:
            sent.may_fail, sent.may_execute = True, len(group.log) > sent.committed

    async def _send(self, args: Args) -> None:
        waited = self.cluster.now - self._open[0].time if self._open else 0
        if len(self._open) >= _MAX_WAITING or waited > MAX_COMMIT_DELAY:
            await self._settle()
        await self._submit(args)
        if self.group.size == 1:
            await self._settle()

    async def _submit(self, args: Args, may_fail: bool = False) -> Request:
        group, now = self.group, self.cluster.now
        must_wait = group.size > 1 and not (may_fail or self.may_skip_log(args))
        self.log(f"{group.leader.id} receives {group.describe(args)}")
        self.sent.append(args)
        request = await group.send(*args)
        self._open.append(_Sent(args, request, now, len(group.log), may_fail))
        if must_wait:
            await request.expect_pending(
                "no entry has committed since it arrived", *group.excuses(now)
            )
        return request

    def _send_in_vain(self, server: Server, args: Args) -> Request:
        self.log(f"{server.id}, which is not the leader, receives {self.group.describe(args)}")
        self.sent.append(args)
        request = self.group.request(server, *args)
        self._open.append(_Sent(args, request, 0, 0, may_fail=True, may_execute=False))
        return request

    async def _settle(self) -> None:
        for sent in self._open:
            sent.excuses = self.group.excuses(sent.time)
        if self._open[1:]:
            self.log("the waiting entries commit")
        await self.group.finish(*(sent.request for sent in self._open))
        await self._check()

    # ---- the model -------------------------------------------------------------------------------

    async def _check(self) -> None:
        """Wait for the open requests, and keep the states that explain their outcomes."""
        batch, self._open = self._open, []
        await asyncio.gather(
            *(self.group.expect_end(s.request) for s in batch if not s.has_crashed)
        )
        for position, sent in enumerate(batch):
            others = [each.args for each in batch if each is not sent]
            states = await self._explain(sent, others, others[position:])
            self.states = [*dict.fromkeys(states)]
        for server in self.group.servers * self._short_logs:
            await self.group.check_log_size(server)

    async def _explain(self, sent: _Sent, others: list[Args], later: list[Args]) -> list[Executed]:
        """Return the states after a request that agree with its outcome, or fail if none does."""
        request, args = sent.request, sent.args
        outcome = DEPOSED if sent.has_crashed else await request.outcome()
        effects = [
            (reply, after)
            for state in self.states
            for reply, after in self.effects(state, args)
            if sent.may_execute or (after == state and self.may_skip_log(args))
        ]
        is_abandoned = self.is_abandoned(args, others)
        gave_up = outcome in sent.excuses
        if not is_result(outcome) and (sent.may_fail or is_abandoned or gave_up):
            is_open = outcome != UNAVAILABLE or is_abandoned or not self.group.exact_errors
            return self.states + [after for _, after in effects if is_open]
        if states := [after for reply, after in effects if reply in (outcome, None)]:
            return states
        if not effects:
            await request.expect_error(because="no entry for it was committed")
        if "get" not in args or outcome not in self._later_results(args, later):
            usual = (self.effects(state, args)[0][0] for state in self.states)
            allowed = dict.fromkeys(reply for reply in usual if reply is not None)
            await expect_result(request, *allowed, because=_IN_ORDER)
        return [after for _, after in effects]

    def _later_results(self, get: Args, later: list[Args]) -> set[Outcome | None]:
        states = {after for state in self.states for _, after in self.effects(state, get)}
        for args in later:
            states |= {after for state in states for _, after in self.effects(state, args)}
        return {reply for state in states for reply, _ in self.effects(state, get)}
