"""A replica group with the faults that a test can inject, and the clients that run meanwhile."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Coroutine, Iterator, Sequence
from contextlib import contextmanager
from typing import Any

from autograder.suites.support.clerks.versioned_clerk import OPERATION_TIMEOUT, Clerk
from autograder.suites.support.groups.fake_raft import Server
from autograder.testkit import Cluster, HarnessFault, Session

_REPLY_TYPES = "get_ok", "put_ok"
# Seconds for an operation on an unreliable network. A correct clerk can take ten seconds to try every
# server there, and one in five of its calls to the leader is lost.
LOSSY_OPERATION_LIMIT = 120.0
_POLL_INTERVAL = 0.02  # seconds between two searches of the trace for the leader
_THINK_TIME = 0.1  # mean seconds between two operations of a client


class Group:
    """The servers `n1`, `n2`, ... of one replica group, and the faults that a test can inject."""

    operation_limit = OPERATION_TIMEOUT  # seconds, for the clerks that are started later
    max_request_rate = 1_000  # per second and operation, which only a busy loop exceeds

    def __init__(self, cluster: Cluster, servers: Sequence[Server]) -> None:
        self.cluster = cluster
        self.servers = servers

    @property
    def names(self) -> list[str]:
        """The names of all servers."""
        return [server.member.id for server in self.servers]

    async def wait_for_leader(self) -> Server:
        """Return the server that sent the last successful reply, waiting until a running one has."""
        end = self.cluster.now + LOSSY_OPERATION_LIMIT
        while self.cluster.now < end:
            for event in reversed(self.cluster.trace.events):
                if event.kind == "send" and event.message and event.message.type in _REPLY_TYPES:
                    leader = next(
                        server for server in self.servers if server.member.id == event.node
                    )
                    if leader.member.running:
                        return leader
                    break
            await asyncio.sleep(_POLL_INTERVAL)
        raise AssertionError(f"no running server sent a result for {LOSSY_OPERATION_LIMIT:g} s")

    def clerk(self, session: Session, *, lenient: bool = False) -> Clerk:
        """Return a handle for a client, with the limits that apply to this kind of group."""
        clerk = Clerk(self.cluster, session, tolerates_maybe=lenient)
        clerk.max_rate, clerk.timeout = self.max_request_rate, self.operation_limit
        return clerk

    async def settle(self) -> None:
        """Wait until the group has recovered from its last fault, if that may take seconds."""

    async def crash(self, *servers: Server) -> None:
        """Crash these servers."""
        await self.cluster.crash(*(server.member for server in servers))

    async def lose_power(self) -> None:
        """Crash all servers, and discard the data that they have not synced."""
        await self.crash(*self.servers)
        await self.cluster.lose_power(*(server.member for server in self.servers))

    async def restart(self, *servers: Server) -> None:
        """Restart these servers."""
        await self.cluster.restart(*(server.member for server in servers))

    @contextmanager
    def split_off(self, *servers: Server) -> Iterator[None]:
        """Partition these servers from the rest while the block runs. Clients still reach them all."""
        minority = {server.member.id for server in servers}
        with self.cluster.network.partition(minority, {*self.names} - minority):
            yield


class Workload:
    """Concurrent clients of a group. Each client repeatedly calls its function in `visits`."""

    def __init__(self, group: Group, visits: Sequence[Callable[[], Awaitable[None]]]) -> None:
        self.group = group
        self._visits = visits
        self._faults: list[tuple[int, int]] = []  # start and end times, in microseconds
        self._thinking: list[asyncio.Event] = []  # each wakes a client between two operations

    async def run_during(self, meanwhile: Coroutine[Any, Any, None]) -> None:
        """Run each client a few times per second until the coroutine `meanwhile` has finished."""
        faults = asyncio.ensure_future(meanwhile)
        await asyncio.gather(*(self._run_client(visit, faults) for visit in self._visits))
        await faults

    async def _run_client(
        self, visit: Callable[[], Awaitable[None]], faults: asyncio.Future[None]
    ) -> None:
        while not faults.done():
            await self._think(self.group.cluster.random.uniform(0, 2 * _THINK_TIME))
            await visit()

    async def _think(self, seconds: float) -> None:
        wake = asyncio.Event()
        timer = asyncio.get_running_loop().call_later(seconds, wake.set)
        self._thinking.append(wake)
        try:
            await wake.wait()
        finally:
            timer.cancel()
            self._thinking.remove(wake)

    @contextmanager
    def fault(self) -> Iterator[None]:
        """Record that a fault is active during the block, for `must_overlap_faults`.

        Brief faults can all fall between operations. If the earlier ones did, a client starts now.
        """
        if self._faults and self._thinking and not self._count_overlapping():
            self._thinking[0].set()
        engine = self.group.cluster.engine
        begin = engine.now
        yield
        self._faults.append((begin, engine.now))

    def _count_overlapping(self) -> int:
        return sum(
            any(
                operation.invoked < end and operation.returned > begin
                for begin, end in self._faults
            )
            for operation in self.group.cluster.history
            if operation.returned is not None
        )

    def must_overlap_faults(self) -> None:
        """Raise an internal error if no operation overlapped a fault, since the run then proves nothing."""
        cluster, overlapping = self.group.cluster, self._count_overlapping()
        print(f"{overlapping} of {len(cluster.history)} operations overlapped a fault")
        cluster.count_rounds()
        if not overlapping:
            raise HarnessFault("no operation overlapped a fault")
