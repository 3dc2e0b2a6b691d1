"""The whole store: the student's participants, coordinator and clerks, under the monitors."""

from __future__ import annotations

import asyncio
import itertools
from collections.abc import Awaitable, Callable, Mapping, Sequence
from functools import partial
from typing import Any

from autograder.base.error_codes import error_name
from autograder.checkers import judge_transactions
from autograder.suites.support.groups.group import Group
from autograder.suites.support.own_layers.own_group import OwnGroup
from autograder.suites.support.own_layers.repeats import MIN_OWN_SERVERS, uses_own_layers
from autograder.suites.twopc import requirements as req
from autograder.suites.twopc.checks.coordinator_monitor import Monitor
from autograder.suites.twopc.checks.ledger import COORDINATOR, GROUPS, list_keys
from autograder.suites.twopc.checks.participant_monitor import ParticipantMonitor
from autograder.suites.twopc.explanations.causes import find_cause, find_exit
from autograder.suites.twopc.harness import nodes
from autograder.suites.twopc.harness.group import SteeredGroup
from autograder.testkit import Cluster, Session, Verdict, within
from labs.node import RPCError, TransactionConflict

KEYS = "alice", "amy", "bob", "carol", "zoe"
END_LIMIT = 60.0  # seconds within which a transaction must end after the last fault
_CALM_LIMIT = 20.0  # seconds for five gets and a commit without faults
_FAULTY_PERIOD = 15.0  # seconds after which a random workload's faults end at the latest
_STRICT_RELEASE_LIMIT = 5.0  # seconds; the tests of instructors rely on it
_TRANSACTION_TIME = 0.02  # seconds that a transaction takes at most without faults
# seconds added to a limit on the student's Raft, for an election and slow commits
_OWN_SLACK = 10.0
_IN_FLIGHT = 4.0  # seconds; longer than any random delay of a message

Step = list[Any]  # a read or an append, as `Client.txn` in `apps/users.py` takes it


def read(*keys: str) -> list[Step]:
    """Return the steps that read these keys."""
    return [["r", key, None] for key in keys]


class Deployment:
    """The running store. Its keys hold lists, so that the checker can infer the order of writes."""

    def __init__(
        self,
        cluster: Cluster,
        coordinator: Group,
        groups: Mapping[str, Group],
        clients: Sequence[Session],
        *,
        lenient: bool = False,
    ) -> None:
        self.cluster = cluster
        self.coordinator = coordinator
        self.groups = groups
        self.clients = clients
        self.monitor = Monitor(cluster, lenient=lenient)
        if not lenient:
            self.monitor.release_limit = _STRICT_RELEASE_LIMIT
        if isinstance(coordinator, OwnGroup):
            self.monitor.slack = _OWN_SLACK
        for group in groups.values():
            ParticipantMonitor(cluster, self.monitor.ledger, group)
        cluster.trace.diagnoses.append(partial(find_cause, cluster, self.monitor.ledger))
        cluster.trace.diagnoses.append(partial(find_exit, cluster))
        self._numbers = itertools.count(1)
        self._attempts = nodes.COMMIT_ATTEMPTS if lenient else 1

    @property
    def simulated_groups(self) -> list[SteeredGroup]:
        """The groups on the fake log, including the coordinator unless it is on a real one."""
        every = [self.coordinator, *self.groups.values()]
        return [group for group in every if isinstance(group, SteeredGroup)]

    def append(self, *keys: str) -> list[Step]:
        """Return the steps that append a new number to each of these keys."""
        return [["append", key, next(self._numbers)] for key in keys]

    async def wait_for_leaders(self) -> None:
        """Wait until every group has a leader."""
        for group in (self.coordinator, *self.groups.values()):
            await group.wait_for_leader()
            await group.settle()
        await asyncio.sleep(0.01)  # the leaders learn that they lead

    def begin(self, client: Session, steps: list[Step]) -> asyncio.Task[bool]:
        """Run a transaction in a task that returns whether it has committed."""
        return asyncio.ensure_future(self._run(client, steps))

    async def _run(self, client: Session, steps: list[Step]) -> bool:
        try:
            await client.invoke("txn", *steps)
        except TransactionConflict:
            return False
        except RPCError as error:
            raise req.ENDS.broken(
                f"{client}'s clerk raised {error_name(error.code)} ({error.text:.200}); expected no "
                "error other than TransactionConflict",
                involved=[client.id],
            ) from None
        return True

    async def end(self, transaction: Awaitable[bool], what: str, limit: float = END_LIMIT) -> bool:
        """Wait for a transaction that `begin` has started, and return whether it has committed."""
        extra = _OWN_SLACK * isinstance(self.coordinator, OwnGroup)
        with req.ENDS.checking():
            return await within(limit + extra, transaction, f"{what} ends")

    async def must_commit(self, client: Session, steps: list[Step], why: str) -> None:
        """Run a transaction that has no reason to abort."""
        what = f"{client}'s transaction on {list_keys(key for _, key, _ in steps)}"
        for _ in range(self._attempts):
            with req.ENDS.checking(involved=[client.id]):
                if await within(
                    _CALM_LIMIT, self.begin(client, steps), f"{what} ends, because {why}"
                ):
                    return
            steps = [(read if verb == "r" else self.append)(key)[0] for verb, key, _ in steps]
            await asyncio.sleep(nodes.RETRY_PAUSE)
        times = f" {self._attempts} times in a row" if self._attempts > 1 else ""
        raise req.COMMITS.broken(
            f"{what} was aborted{times}; expected it to commit, because {why}", involved=[client.id]
        )

    async def run_concurrently(self, rounds: int) -> None:
        """Run up to `rounds` random transactions on each client, and then heal the network."""
        cluster = self.cluster
        is_over = asyncio.Event()

        async def run_client(client: Session) -> None:
            for _ in cluster.rounds(rounds):
                await asyncio.sleep(cluster.random.uniform(0, 0.02))
                if not is_over.is_set():
                    await self._run(client, self._random_steps())

        work = {client: asyncio.ensure_future(run_client(client)) for client in self.clients}
        await asyncio.wait(work.values(), timeout=_FAULTY_PERIOD)
        is_over.set()
        cluster.network.heal()
        await self._end_all(work)
        await asyncio.sleep(_IN_FLIGHT)

    async def run_with_faults(self, rounds: int, fault: Callable[[], Awaitable[None]]) -> None:
        """In each round, begin a random transaction on every client, and inject a fault meanwhile."""
        for _ in self.cluster.rounds(rounds):
            work = {client: self.begin(client, self._random_steps()) for client in self.clients}
            await asyncio.sleep(self.cluster.random.uniform(0, _TRANSACTION_TIME))
            await fault()
            await self._end_all(work)

    async def _end_all(self, work: Mapping[Session, Awaitable[object]]) -> None:
        waits = (
            within(END_LIMIT, task, f"{client}'s transaction ends after the last fault")
            for client, task in work.items()
        )
        with req.ENDS.checking():
            await asyncio.gather(*waits)

    def _random_steps(self) -> list[Step]:
        random = self.cluster.random
        keys = random.sample(KEYS, random.choice((1, 2, 2, 3)))
        return [(read if random.random() < 0.5 else self.append)(key)[0] for key in keys]

    async def check(self) -> None:
        """Check that the history is strictly serializable, and that no lock has been left behind.

        The last transactions use all keys at once, which exposes a half-applied commit.
        """
        self.check_history()
        await self.wait_for_leaders()
        await self.monitor.must_release("the last fault")
        why = "every earlier transaction has finished and must hold no locks"
        for steps in (read(*KEYS), self.append(*KEYS)):
            await self.must_commit(self.clients[-1], steps, why)
            await self.monitor.must_release("the last vote")
            self.check_history()

    def check_history(self) -> None:
        """Check that the transactions so far are strictly serializable."""
        finding, _ = judge_transactions(self.cluster.history, "strict-serializable", appends=True)
        if finding.verdict is Verdict.FAIL:
            raise req.SERIALIZABLE.broken(finding.sentence, finding.evidence, finding.cycle)


async def deploy(
    cluster: Cluster,
    clients: int = 2,
    coordinators: int = 1,
    replicas: int = 1,
    own_raft: bool = False,
    *,
    lenient: bool = False,
) -> Deployment:
    """Start the store, and wait until its groups have leaders.

    Args:
        cluster: The cluster.
        clients: The number of clerks. The first two are in different processes.
        coordinators: The number of the coordinator's servers.
        replicas: The number of servers in each participant group.
        own_raft: Whether the coordinator runs on the student's Raft instead of the fake log. In a
            test on the student's own layers, all groups do.
        lenient: Whether to accept a transaction number below 1, and a coordinator that sends a group
            needless writes or decisions, occasionally aborts for no reason, or takes up to 10 s to
            release locks.
    """
    if uses_own_layers(cluster):
        coordinators = max(coordinators, MIN_OWN_SERVERS)
        replicas = max(replicas, MIN_OWN_SERVERS)
    sessions = await nodes.start_clerks(
        cluster, clients, coordinators, replicas, own_raft or uses_own_layers(cluster)
    )

    async def start(name: str) -> Group:
        if uses_own_layers(cluster) or (own_raft and name == COORDINATOR):
            return await nodes.start_own(cluster, name, coordinators, replicas)
        if name != COORDINATOR:
            return await nodes.start_participant(cluster, name, replicas)
        servers = await nodes.start_coordinator_servers(cluster, coordinators, replicas)
        return SteeredGroup(cluster, servers)

    coordinator = await start(COORDINATOR)
    groups = {name: await start(name) for name in GROUPS}
    deployment = Deployment(cluster, coordinator, groups, sessions, lenient=lenient)
    await deployment.wait_for_leaders()
    return deployment
