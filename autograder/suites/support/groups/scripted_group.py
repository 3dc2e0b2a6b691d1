"""A replica group whose elections and commits the test performs one by one.

The functions after the class are *transitions*, such as a restart or a failover, which put the
group into the states in which tests repeat their checks.
"""

from __future__ import annotations

import asyncio
from abc import ABC, abstractmethod
from collections.abc import Awaitable, Callable
from contextlib import suppress
from itertools import count
from typing import Any

from autograder.suites.support.groups.fake_raft import LogEntry, Server, Step, start_server
from autograder.suites.support.operations.requests import (
    REPLY_LIMIT,
    Outcome,
    Request,
    RequestFailed,
)
from autograder.testkit import Cluster, Member

_APPEND_WAIT = 0.5  # seconds after which a request without an entry counts as queued in the server


class ScriptedGroup(ABC):
    """The student's servers on the fake Raft. Servers start when the test first needs them.

    A server applies committed entries as late as Raft allows. A new leader therefore accepts requests
    before it has applied the entries of earlier terms.

    Nothing here assumes one entry for each request. A server may reply without an entry, queue a
    request behind another, or submit commands of its own.

    Attributes:
        leader: The server that was elected last. It may have stepped down since.
        log: The committed entries, without the no-op entries that the state machine never sees.
        last: The last committed index.
    """

    def __init__(
        self, cluster: Cluster, program: str, names: tuple[str, ...], **options: Any
    ) -> None:
        self.cluster = cluster
        self.servers: list[Server] = []
        self.leader: Server
        self.term = self.last = 0
        self.log: list[LogEntry] = []
        self._program, self._names, self._options = program, names, options
        self._keys = count(1)
        self._unlogged: set[Request] = set()  # those for which `send` saw no entry
        self._awaited: set[Request] = set()

    @abstractmethod
    def request(self, server: Server, *args: Any) -> Request:
        """Send one of the service's requests to a server."""

    @abstractmethod
    async def take_snapshot(self) -> None:
        """Make the leader take a snapshot of everything that is committed."""

    def new_key(self) -> str:
        """Return a key that no request has used."""
        return f"x{next(self._keys)}"

    # ---- servers and elections -------------------------------------------------------------------

    async def add_server(self) -> Server:
        """Start the next server, as a follower with an empty log."""
        id = self._names[len(self.servers)]
        server = await start_server(self.cluster, self._program, id, self._names, **self._options)
        self.servers.append(server)
        self.leader = self.leader if self.term else self.servers[0]
        return server

    async def follower(self) -> Server:
        """Return a server other than the leader."""
        others = [server for server in self.servers if server is not self.leader]
        return others[0] if others else await self.add_server()

    async def elect(
        self, server: Server, *, no_op: bool = True, announce: bool = True, skip: bool = True
    ) -> None:
        """Make a server the leader of a new term. Uncommitted entries are lost.

        Args:
            server: The new leader.
            no_op: Whether the term begins with a no-op entry. The first term never does.
            announce: Whether the old leader learns of the new term.
            skip: Whether another term passes before a leader is reelected.
        """
        steps: list[Step] = []
        if self.term:
            self.last += no_op
            if server is self.leader:
                self.term += skip
                steps.append(("follow", self.term))
            elif announce:
                await self.leader.follow(self.term + 1)
        self.term += 1
        if self.term > 1:
            change = (
                "is reelected in a later term"
                if server is self.leader
                else f"replaces {self.leader.id} as the leader"
            )
            self.cluster.injected(f"{server.id} {change}")
        self.leader = server
        await server.order(*steps, ("lead", self.term, self.last))

    async def step_down(self, *steps: Step, within_term: bool = False) -> None:
        """Make the leader a follower, and have its fake Raft execute `steps` immediately afterward.

        The term increases unless `within_term` is true, which only a hardening test may ask for.
        """
        self.term += not within_term
        self.cluster.injected(f"{self.leader.id} steps down{' within its term' * within_term}")
        await self.leader.order(("follow", self.term), *steps)

    async def restart(self) -> None:
        """Crash the leader, and restart it from its snapshot as a follower."""
        await self.cluster.restart(self.leader.member)

    # ---- the log ---------------------------------------------------------------------------------

    @property
    def uncommitted(self) -> list[LogEntry]:
        """The entries that the leader has appended in this term and that are not committed."""
        appended = self.leader.appended
        return [entry for entry in appended if entry.term == self.term and entry.index > self.last]

    def replicate(self, number: int | None = None) -> None:
        """Commit the leader's first `number` uncommitted entries, or all, without notifying any server."""
        for entry in self.uncommitted[:number]:
            self.log.append(entry)
            self.last = entry.index

    async def catch_up(self, server: Server) -> None:
        """Have a server apply all committed entries, in one step."""
        if steps := server.catch_up_orders(self.log):
            await server.order(*steps)

    async def commit(self, number: int | None = None) -> None:
        """Commit the leader's first `number` uncommitted entries, or all, and have it apply them."""
        self.replicate(number)
        await self.catch_up(self.leader)

    # ---- requests --------------------------------------------------------------------------------

    async def send(self, *args: Any) -> Request:
        """Send a request to the leader, and wait until it has appended an entry or replied."""
        leader, before = self.leader, len(self.leader.appended)
        request = self.request(leader, *args)
        await self._wait(
            lambda: len(leader.appended) > before or request.task.done(), _APPEND_WAIT, request
        )
        if len(leader.appended) > before:
            request.index = leader.appended[-1].index
        else:
            self._unlogged.add(request)
        return request

    async def expect_own_entry(self, request: Request, earlier: int) -> None:
        """Commit the `earlier` entries that waited when a request arrived. It must keep waiting.

        A later leader may have committed those entries and further writes before the request was
        sent. A get that shares the result of an equal get in the log could therefore be stale.
        """
        await self.commit(earlier)
        await request.expect_pending("only entries from before its arrival have committed")

    async def finish(self, *requests: Request) -> None:
        """Commit the leader's entries until it has replied to these requests, or fail if it does not."""

        def all_done() -> bool:
            return all(request.task.done() for request in requests)

        for _ in range(4 * len(requests)):
            await self.commit()
            await self._wait(lambda: all_done() or bool(self.uncommitted), REPLY_LIMIT, *requests)
            if all_done() or not self.uncommitted:
                break
        for request in requests:
            if not request.task.done():
                entries = (
                    "has appended no entry for it"
                    if request in self._unlogged
                    else "has applied its whole log"
                )
                raise RequestFailed(
                    request,
                    f"got no reply from the leader {self.leader.id}, which {entries}; expected a reply "
                    f"within {REPLY_LIMIT:g} s",
                )

    async def do(self, *args: Any) -> Request:
        """Send a request to the leader, commit it, and wait for the reply."""
        request = await self.send(*args)
        await self.finish(request)
        return request

    async def expect(self, args: tuple[Any, ...], *allowed: Outcome, because: str = "") -> Request:
        """Execute a request, which must end with one of the allowed outcomes."""
        request = await self.do(*args)
        await request.expect(*allowed, because=because)
        return request

    async def _wait(
        self, condition: Callable[[], bool], seconds: float, *requests: Request
    ) -> None:
        """Wait until a condition on servers or these requests holds, or else for `seconds`."""
        for request in requests:
            if request not in self._awaited:
                self._awaited.add(request)
                request.task.add_done_callback(lambda _: self.cluster.notify())
        with suppress(AssertionError):
            await self.cluster.until(condition, seconds)


# ---- transitions: each leaves the group with a leader --------------------------------------------

Transition = Callable[[ScriptedGroup], Awaitable[None]]


async def stay(group: ScriptedGroup) -> None:
    """Leave the group as it is. This is the transition for cases without a fault."""


async def _reelect(group: ScriptedGroup) -> None:
    """Have the leader step down, and elect it again."""
    await group.step_down()
    await group.elect(group.leader)


async def fail_over(group: ScriptedGroup) -> None:
    """Elect another server, which has applied the committed entries as a follower."""
    await group.catch_up(await group.follower())
    await fail_over_to_laggard(group)


async def fail_over_to_laggard(group: ScriptedGroup) -> None:
    """Elect another server, which has yet to apply the committed entries."""
    await group.elect(await group.follower())


async def restart(group: ScriptedGroup) -> None:
    """Restart the leader and elect it. It has yet to apply the entries after its snapshot."""
    await group.restart()
    await group.elect(group.leader)


async def compact(group: ScriptedGroup) -> None:
    """Have the leader take a snapshot."""
    await group.take_snapshot()
    group.cluster.injected(f"{group.leader.id} has compacted its log")


async def restart_from_snapshot(group: ScriptedGroup) -> None:
    """Have the leader take a snapshot, restart it, and elect it."""
    await group.take_snapshot()
    await restart(group)


async def install_snapshot(group: ScriptedGroup) -> None:
    """Have another server install the leader's snapshot over its own older state, and elect it."""
    await group.take_snapshot()
    await hand_over(group)


async def hand_over(group: ScriptedGroup) -> None:
    """Elect another server, which first installs the leader's snapshot if that is ahead of it."""
    follower = await group.follower()
    if group.leader.saved.last > (follower.applied or 0):
        group.cluster.injected(f"{follower.id} installs {group.leader.id}'s snapshot")
        await follower.order(("follow", group.term), ("restore", *group.leader.saved))
    await group.elect(follower)


async def pause(group: ScriptedGroup) -> None:
    """Let half an hour pass for the servers."""
    await skip_time(group.cluster, 1_800, *(server.member for server in group.servers))


async def skip_time(cluster: Cluster, seconds: float, *members: Member) -> None:
    """Let a long time pass, with these nodes paused so that their timers cost nothing."""
    for member in members:
        await cluster.pause(member)
    await asyncio.sleep(seconds if cluster.engine.virtual else REPLY_LIMIT)
    for member in members:
        await cluster.resume(member)


# A test enters these states one after another on the same servers, so later states also include the
# effects of earlier ones. `LOG_STATES` needs no support for snapshots.
LOG_STATES: dict[str, Transition] = {
    "on a fresh server": stay,
    "after a reelection": _reelect,
    "after a restart": restart,
    "after a failover": fail_over,
    "after a failover to a lagging server": fail_over_to_laggard,
}
SNAPSHOT_STATES: dict[str, Transition] = {
    "after a compaction": compact,
    "after a restart from a snapshot": restart_from_snapshot,
    "after installing a snapshot": install_snapshot,
    "after installing a snapshot over older state": install_snapshot,
    "after installing a second snapshot": install_snapshot,
    "after a restart from an installed snapshot": restart,
    "after a restart from a snapshot of restored state": restart_from_snapshot,
}
