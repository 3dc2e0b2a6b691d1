"""Replica groups on the student's own Raft, which the test does not control."""

from __future__ import annotations

import asyncio
import math
import zlib
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from typing import Any

from autograder.base.catalog import SUITES
from autograder.cluster.errors import Unfinished
from autograder.suites.raft.harness.timing import (
    ELECTION_LIMIT,
    LOSSY_ELECTION_LIMIT,
    MAX_HEARTBEAT_GAP,
)
from autograder.suites.support.clerks.versioned_clerk import Clerk
from autograder.suites.support.groups.fake_raft import Server, start_server
from autograder.suites.support.groups.group import Group
from autograder.suites.support.own_layers.monitors import (
    COMMITS,
    ELECTS_LEADER,
    LOG_SIZE,
    SENDS_SNAPSHOT,
    RaftContract,
    RsmContract,
)
from autograder.suites.support.own_layers.repeats import BrokenContract, Stall, use_labs
from autograder.testkit import Cluster, Event, Session, SessionLost, within

OWN_LOG = {"$class": f"{SUITES}/support/apps/watched_rsm.py:Log"}
_WATCHED_RAFT = {"$class": f"{SUITES}/support/apps/watched_raft.py:Raft"}
_STATUS = "order_of_the_test"  # shared with `apps/watched_raft.py`
_STATUS_INTERVAL = 0.1  # seconds between two rounds of asking the servers who leads
_STALL_LIMIT = 2 * LOSSY_ELECTION_LIMIT  # seconds without a leader, or without a finished operation
_MEASURABLE = 2_000  # characters of commands, which no estimate of `log_size` can overlook
_LOSS_LIMIT = 40.0  # seconds after which uninterrupted network faults end
_CALM_STALL_LIMIT = 4 * ELECTION_LIMIT  # seconds without a leader or a commit, if nothing is faulty


class OwnGroup(Group):
    """Servers on the student's Raft, which is monitored, and may be as slow as its handout allows."""

    def __init__(self, cluster: Cluster, names: Sequence[str]) -> None:
        super().__init__(cluster, [])
        self._raft = RaftContract(cluster, names)
        self._partitioned: set[Server] = set()
        self._last_fault = cluster.now
        self._network_faults = 0  # the number that are active
        self._network_was_whole = cluster.now  # the last time at which none was
        use_labs(cluster, "raft").diagnoses.append(self._diagnose)
        cluster.trace.watchers.append(self._on_event)
        self._watchdog = asyncio.ensure_future(self._watch_progress())

    @property
    def reachable(self) -> list[Server]:
        """The running servers that can reach each other, or none if they are not a majority."""
        up = [
            each for each in self.servers if each.member.running and each not in self._partitioned
        ]
        return up if 2 * len(up) > len(self.servers) else []

    def clerk(self, session: Session, *, lenient: bool = False) -> Clerk:
        """Return a handle for a client, whose operation may outlast all faults of a test."""
        clerk = super().clerk(session, lenient=lenient)
        clerk.timeout = 5 * _STALL_LIMIT
        return clerk

    async def wait_for_leader(self) -> Server:
        """Return the leader, once all reachable servers are in its term."""
        what = f"{', '.join(self.names)} agree on a leader"
        return (await within(_STALL_LIMIT, self._find_leader(), what))[0]

    async def settle(self) -> None:
        """Wait for a leader that lasts, because a server that has just returned may yet depose it."""

        async def wait() -> None:
            previous = None
            while (current := await self._find_leader()) != previous:
                previous = current
                await asyncio.sleep(1.5 * MAX_HEARTBEAT_GAP * (len(self.servers) > 1))

        await within(_STALL_LIMIT, wait(), f"{', '.join(self.names)} keep a leader")

    async def _find_leader(self) -> tuple[Server, int]:
        while True:
            with suppress(SessionLost):
                states = {
                    server: await self.cluster.ask(server.member, _STATUS, type=tuple[int, bool])
                    for server in self.reachable
                }
                for server, (term, leads) in states.items():
                    if leads:
                        self._raft.last_led[server.id] = self.cluster.engine.now
                    if leads and all(other == term for other, _ in states.values()):
                        return server, term
            await asyncio.sleep(_STATUS_INTERVAL)

    @contextmanager
    def split_off(self, *servers: Server) -> Iterator[None]:
        """Partition these servers from the rest while the block runs. Clients still reach them all."""
        self._partitioned.update(servers)
        with super().split_off(*servers):
            yield
        self._partitioned.difference_update(servers)

    async def check_snapshots(self, write: Callable[[], Awaitable[object]]) -> None:
        """Check `log_size`, and that a follower catches up after the others have compacted their logs.

        All servers must be running and connected. Eight calls of `write` must bring on a snapshot.
        """
        await self.settle()
        leader, machines = await self.wait_for_leader(), self._raft.machines
        behind = next(server for server in self.servers if server is not leader)
        await self.crash(behind)
        before = max(self._raft.applied, default=0)
        for _ in range(8):
            await write()
            await self._check_log_size(leader)
        if (goal := self._raft.last_snapshot) <= before:
            return  # the tests of `Rsm` report that
        await self.restart(behind)
        for _ in range(int(_CALM_STALL_LIMIT)):
            await asyncio.sleep(1)
            if machines[behind.id].index >= goal:
                return
            await write()  # a new leader commits older entries only with one of its own
        problem = (
            f"{behind.id} was down while the others compacted their logs up to entry {goal}. "
            f"{_CALM_STALL_LIMIT:g} s after its restart, it is at entry {machines[behind.id].index}; "
            "expected it to install the leader's snapshot"
        )
        raise BrokenContract(
            "raft", SENDS_SNAPSHOT.broken(problem, involved=[leader.id, behind.id])
        )

    async def _check_log_size(self, server: Server) -> None:
        raft, last = self._raft, self._raft.machines[server.id].index
        size = await self.cluster.ask(server.member, _STATUS, True, type=float)
        held = [
            raft.applied[n][1] for n in range(raft.last_snapshot + 1, last + 1) if n in raft.applied
        ]
        length = sum(len(str(command)) for command in held)
        least = len(zlib.compress(ascii(held).encode())) / 2  # even a compressed log takes more
        if length > _MEASURABLE and size < least:
            problem = (
                f"{server.id}'s log_size is {size:g}, although its log holds {len(held)} commands of "
                f"{length:,} characters in total; expected the size in bytes"
            )
            raise BrokenContract("raft", LOG_SIZE.broken(problem, at_fault=server.id))

    def _on_event(self, event: Event) -> None:
        if event.kind == "start" and event.node in self.names:
            self._raft.waiting = None  # a lone server may have lost that entry
        if not self._network_faults:
            self._network_was_whole = self.cluster.now
        self._network_faults += (event.kind == "cut") - (event.kind == "heal")
        if event.kind in ("cut", "heal") or (
            event.kind in ("start", "crash") and event.node in self.names
        ):
            self._last_fault = self.cluster.now

    async def _watch_progress(self) -> None:
        """End a run that is stuck, whose heartbeats and retries would otherwise go on for an hour."""
        while True:
            await asyncio.sleep(ELECTION_LIMIT)
            ends = (each.returned or each.invoked for each in self.cluster.history)
            if self.cluster.now - max(ends, default=math.inf) / 1e6 > _STALL_LIMIT:
                error = f"no client's operation has ended for {_STALL_LIMIT:g} s; expected progress"
                self.cluster.engine.fail(Unfinished(error))
            # Losses can make slow layers fall behind their clients' retries for good.
            if self._network_faults and self.cluster.now - self._network_was_whole > _LOSS_LIMIT:
                self.cluster.network.heal()
            if not self._network_faults:
                self._check_raft_progress()

    def _check_raft_progress(self) -> None:
        if stall := self._find_missing_leader(_CALM_STALL_LIMIT):
            requirement = ELECTS_LEADER
        elif stall := self._find_missing_commit(_CALM_STALL_LIMIT):
            requirement = COMMITS
        else:
            return
        violation = requirement.broken(stall.sentence, involved=stall.involved)
        self.cluster.engine.fail(BrokenContract("raft", violation))

    def _calm_majority(self, seconds: float) -> list[str]:
        """Return the servers of a connected majority, if no fault has begun or ended for `seconds`."""
        is_calm = self.cluster.now - self._last_fault > seconds
        return [server.id for server in self.reachable] if is_calm else []

    def _find_missing_leader(self, limit: float) -> Stall | None:
        up, raft = self._calm_majority(limit), self._raft
        if not up or (
            len(self.servers) == 1 and raft.last_led
        ):  # a lone leader sends no heartbeats
            return None
        since = max(self._last_fault, *(raft.last_led.get(id, 0) / 1e6 for id in up))
        if (leaderless := self.cluster.now - since) <= limit:
            return None
        return Stall(
            f"{', '.join(up)} had no leader for {leaderless:.0f} s; expected one within "
            f"{ELECTION_LIMIT:g} s, because a majority can communicate",
            up,
        )

    def _find_missing_commit(self, limit: float) -> Stall | None:
        entry = self._raft.waiting
        if entry is None or entry.server not in self._calm_majority(limit):
            return None
        waited = self.cluster.now - entry.time
        leads = len(self.servers) == 1 or self._raft.latest_leader == (entry.term, entry.server)
        if waited <= limit or not leads:
            return None
        return Stall(
            f"{entry}, and no server has applied it in the {waited:.0f} s since; expected a majority "
            "to commit it",
            [entry.server],
        )

    def _find_slow_commit(self) -> Stall | None:
        if self._raft.late is None or self._network_faults:
            return None
        entry, applied = self._raft.late
        if entry.time < self._last_fault + ELECTION_LIMIT:
            return None
        return Stall(
            f"{entry}, and applied it only after {applied - entry.time:.1f} s; expected a prompt "
            "commit, because the network had no faults",
            [entry.server],
        )

    def _diagnose(self) -> Stall | None:
        """Describe a stall or a slow commit that may explain a timeout, or return None."""
        return (
            self._find_missing_leader(ELECTION_LIMIT)
            or self._find_missing_commit(ELECTION_LIMIT)
            or self._find_slow_commit()
        )


async def start_own_group(
    cluster: Cluster, program: str, names: Sequence[str], **options: Any
) -> OwnGroup:
    """Start a monitored group on the student's Raft.

    If `options` has a `log`, it must be `OWN_LOG`, and the student's `Rsm` is monitored too.
    """
    group = OwnGroup(cluster, names)
    if "log" in options:
        watch_rsm(cluster, names)
    else:
        options["raft"] = _WATCHED_RAFT
    starting = (start_server(cluster, program, id, (*names,), **options) for id in names)
    group.servers = await asyncio.gather(*starting)
    return group


def watch_rsm(cluster: Cluster, names: Sequence[str]) -> None:
    """Monitor the student's `Rsm` in the servers of one group."""
    use_labs(cluster, "replicated")
    RsmContract(cluster, names)
