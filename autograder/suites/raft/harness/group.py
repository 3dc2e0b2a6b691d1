"""The harness of the group tests: several of the student's servers, called directly by the test."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable, Collection, Iterable, Iterator
from contextlib import ExitStack, contextmanager
from functools import partial
from typing import Any, NamedTuple, TypeVar

from autograder.base.catalog import SUITES
from autograder.base.wording import short
from autograder.suites.raft import requirements as req
from autograder.suites.raft.checks.invariants import Figure3, Figure3WithoutMajorities
from autograder.suites.raft.explanations.causes import find_cause
from autograder.suites.raft.harness import wire
from autograder.suites.raft.harness.exchanges import exchanges
from autograder.suites.raft.harness.timing import APPLY_LIMIT, ELECTION_LIMIT, LOSSY_ELECTION_LIMIT
from autograder.testkit import (
    Cluster,
    InstalledRule,
    Member,
    Message,
    Requirement,
    SessionLost,
    Violation,
)

ResultT = TypeVar("ResultT")
MEMBER = f"{SUITES}/raft/apps/member.py:Member"
RAFT = {"$class": "raft/raft.py:Raft"}
REQUEST_TYPES = "request_vote", "append_entries", "install_snapshot"
INVARIANTS = "What must always hold"  # a heading of the handout
_POLL_INTERVAL = 0.02  # seconds between two polls of the servers
_BUSY_DELAY = 0.002  # seconds by which a busy server may start a step late


class ServerStatus(NamedTuple):
    """A server's current term, and whether it considers itself the leader."""

    term: int
    leads: bool

    def __str__(self) -> str:
        return f"term={self.term}, leads={self.leads}"


def unexpected_status(status: ServerStatus, term: int) -> Requirement:
    """Classify a change of status in a server that should have kept its term and its role."""
    if status.term < term:
        return req.TERM_NEVER_DECREASES
    return req.LEADS_BY_MAJORITY if status.leads else req.KEEPS_LEADING


class Group:
    """The servers `n1`, `n2`, ..., whose invariants are checked throughout the run.

    Attributes:
        servers: One `Member` for each server.
    """

    _checker = Figure3

    def __init__(self, cluster: Cluster, ids: Collection[str], *, lenient: bool = False) -> None:
        self.cluster = cluster
        self.servers: list[Member] = []
        self.invariants = self._checker(cluster, ids, lenient=lenient)
        cluster.trace.diagnoses.append(partial(find_cause, cluster))
        self.unreachable: set[Member] = set()  # the servers that the test does not wait for
        self._random_faults = ExitStack()

    @property
    def reachable(self) -> list[Member]:
        """The servers that are running and can reach the others."""
        return [
            server for server in self.servers if server.running and server not in self.unreachable
        ]

    async def look(self, server: Member) -> ServerStatus:
        """Return a server's current term and whether it is the leader."""
        result: ServerStatus = await self.cluster.ask(server, "look", type=ServerStatus)
        return result

    async def leader(self, timeout: float = ELECTION_LIMIT) -> Member:
        """Wait until a reachable server is the leader of the latest term among them, and return it."""
        return await _within(
            timeout,
            self._find_leader(),
            lambda: req.ELECTS_LEADER.broken(
                f"{', '.join(ids(self.reachable))} did not elect a leader for their latest term "
                f"within {timeout:g} s{self.last_exchange(*ids(self.reachable))}",
                involved=ids(self.reachable),
            ),
        )

    async def _find_leader(self) -> Member:
        stalled_at = self.cluster.now + LOSSY_ELECTION_LIMIT / 2
        while True:
            if self.cluster.now >= stalled_at:
                self._random_faults.close()
            statuses = {server: await self.look(server) for server in self.reachable}
            term = max(status.term for status in statuses.values())
            for server, status in statuses.items():
                if status.leads and status.term == term:
                    return server
            await self._wait_for_a_leader_to_send()

    async def _wait_for_a_leader_to_send(self) -> None:
        """Sleep until a reachable server sends a request as the leader, for at most a second.

        This is cheaper than polling the servers for their status.
        """
        sent, since = self.invariants.last_led, self.cluster.engine.now
        for _ in range(round(1 / _POLL_INTERVAL)):
            await asyncio.sleep(_POLL_INTERVAL)
            if any(sent.get(server.id, -1) >= since for server in self.reachable):
                return

    async def submit(self, server: Member, command: Any) -> tuple[int, int] | None:
        """Submit a command, and return its index and term, or None if the server is not the leader."""
        result: tuple[int, int] | None = await self.cluster.ask(
            server, "submit", command, type=tuple[int, int] | None
        )
        return result

    def command(self) -> str:
        """Return a random command, which a server cannot guess."""
        return f"{self.cluster.random.getrandbits(40):010x}"

    async def agree(
        self, command: Any = None, timeout: float = ELECTION_LIMIT + APPLY_LIMIT
    ) -> int:
        """Commit a command, wait until all reachable servers have applied it, and return its index.

        The command is submitted to the leader, and again to the next one if its entry is lost.
        """
        command = command or self.command()

        def failure() -> Violation:
            lagging = [
                server for server in self.reachable if command not in self.commands_of(server)
            ]
            names = ids(lagging or self.reachable)
            since = self.cluster.now - APPLY_LIMIT
            rejects = any(self.rejections(since, a, b) for a in lagging for b in self.reachable)
            is_stable = not self.sent(since, "request_vote")
            unmet = req.REPAIRS if rejects and is_stable else req.ALL_APPLY
            return unmet.broken(
                f"{', '.join(names)} did not apply {short(command)} within {timeout:g} s"
                + self.last_exchange(*names),
                involved=names,
                details={"command": short(command)},
            )

        return await _within(timeout, self._commit(command, timeout - APPLY_LIMIT), failure)

    async def settle(self) -> None:
        """Commit one more command, and check that all servers have then applied the same commands."""
        await self.agree()
        logs = {server: self.commands_of(server) for server in self.servers}
        longest = max(logs.values(), key=len)
        for server, log in logs.items():
            if log != longest:
                unmet = req.ALL_APPLY if log == longest[: len(log)] else req.SAME_COMMANDS
                raise unmet.broken(
                    f"{server.id} has applied {len(log)} commands, ending with {short(log[-2:])}; "
                    f"expected the {len(longest)} that another server has applied, ending with "
                    f"{short(longest[-2:])}",
                    involved=[server.id],
                )

    async def _commit(self, command: Any, election: float) -> int:
        while True:
            place = await self._offer(command, election)
            if place is not None and await self._applied(place):
                return place[0]

    async def _offer(self, command: Any, election: float) -> tuple[int, int] | None:
        try:
            return await self.submit(await self.leader(max(election, ELECTION_LIMIT)), command)
        except SessionLost:
            return None

    async def _applied(self, place: tuple[int, int]) -> bool:
        """Wait until all reachable servers apply an entry. Return False if it is lost or too late."""
        end = self.cluster.now + APPLY_LIMIT
        index, term = place
        while self.cluster.now < end:
            entry = self.invariants.applied.get(index)
            if entry is not None and entry[0] != term:
                return False
            if all(self.index_of(server) >= index for server in self.reachable):
                return entry is not None
            await asyncio.sleep(_POLL_INTERVAL)
        return False

    def index_of(self, server: Member) -> int:
        """Return the last index that a server has applied."""
        return self.invariants.machines[server.id].index

    def commands_of(self, server: Member) -> list[Any]:
        """Return all commands that a server has applied, including those in its snapshot."""
        return self.invariants.machines[server.id].commands

    @contextmanager
    def random_faults(self, *rules: InstalledRule) -> Iterator[None]:
        """Remove these network rules after the block, or as soon as they have stalled an election.

        Random faults can spoil any number of elections in a row, so no deadline is safe while they last.
        """
        with self._random_faults as faults:
            for rule in rules:
                faults.enter_context(rule)
            yield

    @contextmanager
    def cut_off(self, *servers: Member) -> Iterator[None]:
        """Isolate each of these servers from all other nodes while the block runs."""
        with self.cluster.network.isolate(*ids(servers)), self.missing(*servers):
            yield

    @contextmanager
    def split_off(self, *servers: Member) -> Iterator[None]:
        """Partition these servers from the rest while the block runs. They still reach each other."""
        rest = [id for id in self.invariants.machines if id not in ids(servers)]
        with self.cluster.network.partition(ids(servers), rest), self.missing(*servers):
            yield

    @contextmanager
    def missing(self, *servers: Member) -> Iterator[None]:
        """Treat these servers as unreachable while the block runs, so that nothing waits for them."""
        self.unreachable.update(servers)
        yield
        self.unreachable.difference_update(servers)

    def make_busy(self) -> None:
        """Delay every server's steps a little, so that messages often arrive between two of its tasks."""
        for server in self.servers:
            self.cluster.slow(server, _BUSY_DELAY)

    async def submit_many(self, server: Member, number: int) -> None:
        """Submit `number` commands to a server without waiting for them to commit."""
        for _ in range(number):
            await self.submit(server, self.command())

    async def submit_to_leaders(self) -> None:
        """Submit three batches of commands, each to the current leader."""
        for _ in range(3):
            await self.submit_many(await self.leader(LOSSY_ELECTION_LIMIT), 3)
            await asyncio.sleep(self.cluster.random.uniform(0, 0.2))

    def choose(self, *servers: Member) -> Member:
        """Choose one of these servers at random."""
        return self.cluster.random.choice(servers)

    def sent(self, since: float, *types: str, between: tuple[Member, Member] | None = None) -> int:
        """Count the messages of these types since a time, among all servers or `between` two.

        `between` is a sender and a receiver.
        """
        pairs = [between] if between else [(a, b) for a in self.servers for b in self.servers]
        links = {(source.id, target.id) for source, target in pairs}
        matching = (message for message in self._messages(since) if message.type in types)
        return sum((message.src, message.dest) in links for message in matching)

    def rejections(self, since: float, follower: Member, leader: Member) -> int:
        """Count the leader's `AppendEntries` requests that a follower has rejected since a time."""
        link = follower.id, leader.id
        bodies = (
            wire.read(each) for each in self._messages(since) if (each.src, each.dest) == link
        )
        return sum(isinstance(body, wire.Appended) and not body.success for body in bodies)

    def last_exchange(self, *servers: str) -> str:
        """Return a line on the last request that one of these servers answered."""
        answered = [e for e in exchanges(self.cluster) if e.replied and e.dest in servers]
        return "".join(f"\n{each.dest} last {each} from {each.src}." for each in answered[-1:])

    def sent_bytes(self, since: float) -> int:
        """Return the number of bytes that the servers have sent since a time."""
        return sum(len(bytes(message.line)) for message in self._messages(since))

    def _messages(self, since: float) -> Iterator[Message]:
        servers = set(ids(self.servers))
        for event in reversed(self.cluster.trace.events):
            if event.now < since * 1e6:
                return
            if event.kind == "send" and event.node in servers and event.message is not None:
                yield event.message


class ChangingGroup(Group):
    """A `Group` whose membership may change, so its checks do not count majorities.

    Attributes:
        spares: The servers outside the configuration. Nothing waits for them.
    """

    _checker = Figure3WithoutMajorities
    spares: list[Member]

    def set_members(self, *servers: Member) -> None:
        """Make these the group's `servers`, and all others its `spares`. No server is notified."""
        self.spares = [each for each in (*self.servers, *self.spares) if each not in servers]
        self.servers = list(servers)


async def _within(
    seconds: float, operation: Awaitable[ResultT], failure: Callable[[], Violation]
) -> ResultT:
    try:
        async with asyncio.timeout(seconds):
            return await operation
    except TimeoutError:
        raise failure() from None


async def start(cluster: Cluster, number: int, every: int = 0, *, lenient: bool = False) -> Group:
    """Start `number` servers. Each takes a snapshot every `every` commands, or never if it is 0."""
    names = tuple(f"n{n}" for n in range(1, number + 1))
    group = Group(cluster, names, lenient=lenient)
    starting = [cluster.start(MEMBER, id, names, raft=RAFT, every=every) for id in names]
    group.servers += await asyncio.gather(*starting)
    return group


async def start_with_spares(
    cluster: Cluster, number: int, spares: int, every: int = 0
) -> ChangingGroup:
    """Start a group as `start` does, and `spares` more servers, whose `Node.peers` is empty."""
    names = tuple(f"n{n}" for n in range(1, number + spares + 1))
    group, first = ChangingGroup(cluster, names), names[:number]
    servers = [
        await cluster.start(MEMBER, id, first if id in first else (), raft=RAFT, every=every)
        for id in names
    ]
    group.servers, group.spares = servers[:number], servers[number:]
    return group


def ids(servers: Iterable[Member]) -> list[str]:
    """Return the names of the servers."""
    return [server.id for server in servers]
