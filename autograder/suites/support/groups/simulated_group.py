"""A replica group on the fake Raft, with automatic elections and commits.

A command commits if the leader can reach a majority until it is replicated. Otherwise the seed decides
whether the next leader has it.
"""

from __future__ import annotations

import asyncio
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from autograder.suites.support.groups.fake_raft import LogEntry, Server, Step, apply_after
from autograder.suites.support.groups.group import Group
from autograder.testkit import Cluster, SessionLost, within

_REPLICATION_DELAY = 0.0005, 0.002  # range of seconds to replicate an entry
_ELECTION_DELAY = 0.15, 0.3  # range of seconds to elect a new leader
_FOLLOWER_LAG = 0.05, 0.15  # seconds until a follower learns of a commit; less than an election
_QUORUM_CHECK = 0.6, 1.5  # seconds until a leader without a majority steps down


class SimulatedGroup(Group):
    """Servers on the fake Raft, for which the test holds elections and commits entries.

    It reacts to events and never polls, so an idle group costs nothing. It notices a server's crash
    whatever the cause. Like a real Raft, it begins some terms with a no-op entry, lets followers lag,
    and sends them snapshots.

    As in the Raft paper, a leader steps down only when it learns of a later term. With `checks_quorum`, a
    leader that has lost its majority also steps down within its term, which is a hardening input.
    """

    def __init__(
        self, cluster: Cluster, servers: Sequence[Server], *, checks_quorum: bool = False
    ) -> None:
        super().__init__(cluster, servers)
        self._checks_quorum = checks_quorum
        self.leader: Server | None = None
        self._partitioned: set[Server] = set()  # the servers that cannot reach a majority
        self._leading = asyncio.Event()
        self._term = 0
        self._log: list[LogEntry] = []  # the committed entries, without no-ops
        self._last = 0  # the last committed index
        self._claimed_terms: dict[Server, int] = {}  # the term that each server believes it leads
        self._changed = asyncio.Event()  # set when a server's state changes
        # set when a server may need entries
        self._due = {server: asyncio.Event() for server in servers}
        self._tasks: set[asyncio.Task[None]] = set()
        self._spawn(self._elect())
        for server in servers:
            server.watchers.append(self._update)
            self._spawn(self._deliver_commits(server))

    @property
    def reachable(self) -> list[Server]:
        """The running servers that can reach each other, or none if they are not a majority."""
        reachable = [
            server
            for server in self.servers
            if server.applied is not None and server not in self._partitioned
        ]
        return reachable if 2 * len(reachable) > len(self.servers) else []

    @property
    def committed(self) -> Sequence[LogEntry]:
        """The committed entries, without no-ops."""
        return self._log

    def term_led_by(self, server: Server) -> int | None:
        """Return the term that a server believes it leads, if any."""
        return self._claimed_terms.get(server)

    async def wait_for_leader(self) -> Server:
        """Return the leader, as soon as there is one."""
        while self.leader is None:
            what = f"a majority of {', '.join(self.names)} runs and has created its Raft"
            await within(self.operation_limit, self._leading.wait(), what)
        return self.leader

    @contextmanager
    def split_off(self, *servers: Server) -> Iterator[None]:
        """Treat these servers as partitioned from the rest while the block runs."""
        names = ", ".join(server.id for server in servers)
        self.cluster.injected(f"a partition separates {names} from the rest of the group")
        self._partitioned.update(servers)
        self._update()
        yield
        self._partitioned.difference_update(servers)
        self._update()

    # ---- simulated Raft --------------------------------------------------------------------------

    def _update(self) -> None:
        """React to a server that has started, crashed, appended an entry, or lost or regained contact."""
        reachable = self.reachable
        self._claimed_terms = {
            member: term
            for member, term in self._claimed_terms.items()
            if member.applied is not None
        }
        if self.leader is not None and self.leader not in reachable:
            if self._checks_quorum:
                self._spawn(self._check_quorum(self.leader, self._term))
            self.leader = None
            self._leading.clear()
        self._changed.set()
        for server in reachable:
            self._due[server].set()

    async def _next_change(self) -> None:
        self._changed.clear()
        await self._changed.wait()

    async def _elect(self) -> None:
        """Elect a leader whenever there is none and a majority is present."""
        random = self.cluster.random
        while True:
            while not self.reachable:
                await self._next_change()
            await asyncio.sleep(random.uniform(*_ELECTION_DELAY))
            if self.reachable:
                await self._lead(random.choice(self.reachable))

    async def _lead(self, server: Server) -> None:
        """Make a server the leader, and commit its entries until it loses leadership."""
        random = self.cluster.random
        steps: list[Step] = self._depose(server)
        self._term += 1
        self._last += random.random() < 0.5  # a no-op entry, which is never applied
        self.leader, self._claimed_terms[server] = server, self._term
        self._leading.set()
        self._update()
        seen = len(server.appended)
        await self._order(server, *steps, ("lead", self._term, self._last))
        while self.leader is server:
            new = [entry for entry in server.appended[seen:] if entry.term == self._term]
            seen = len(server.appended)
            if not new:
                await self._next_change()
                continue
            await asyncio.sleep(random.uniform(*_REPLICATION_DELAY))
            if self.leader is server or random.random() < 0.5:
                self._log += new
                self._last = new[-1].index
                self._update()

    async def _check_quorum(self, server: Server, term: int) -> None:
        """Make a leader that lost its majority step down, unless it learns of a later term first."""
        await asyncio.sleep(self.cluster.random.uniform(*_QUORUM_CHECK))
        if self._claimed_terms.get(server) == term:
            del self._claimed_terms[server]
            await self._order(server, ("follow", term))

    async def _deliver_commits(self, server: Server) -> None:
        """Give a server the committed entries: the leader at once, a follower in batches."""
        due = self._due[server]
        while True:
            await due.wait()
            if server is not self.leader:
                await asyncio.sleep(self.cluster.random.uniform(*_FOLLOWER_LAG))
            due.clear()
            if server in self.reachable and (steps := self._catch_up_orders(server)):
                await self._order(server, *steps)

    def _catch_up_orders(self, server: Server) -> list[Step]:
        """Return the instructions for a server's fake Raft that bring it up to date with the log."""
        if server is self.leader:
            return server.catch_up_orders(self._log)
        steps = self._depose(server)
        if self.leader is not None and (saved := self.leader.saved).last > (server.applied or 0):
            return [*steps, ("restore", *saved), *apply_after(self._log, saved.last)]
        return steps + server.catch_up_orders(self._log)

    def _depose(self, server: Server) -> list[Step]:
        """Return the instruction that makes a server step down, if it believes that it leads."""
        term = self._claimed_terms.pop(server, None)
        if term is None:
            return []
        if term == self._term and not self._checks_quorum:
            return [("follow", term + 1)]  # the next election has begun
        return [("follow", self._term)]

    async def _order(self, server: Server, *steps: Step) -> None:
        with suppress(SessionLost):  # it has crashed, which `_update` handles
            await server.order(*steps)

    def _spawn(self, work: Coroutine[Any, Any, None]) -> None:
        """Run a task in the background. Its exception ends the test."""

        def finish(task: asyncio.Task[None]) -> None:
            self._tasks.discard(task)
            if not task.cancelled() and isinstance(error := task.exception(), Exception):
                self.cluster.engine.fail(error)

        task = asyncio.ensure_future(work)
        self._tasks.add(task)
        task.add_done_callback(finish)
