"""Functions that start a whole group of the replicated store, and its clients."""

from __future__ import annotations

from functools import partial

from autograder.suites.replicated.explanations import diagnose_group, diagnose_history
from autograder.suites.replicated.harness.servers import ONCE_SERVER, SERVER, start
from autograder.suites.replicated.harness.symptoms import GROUP_SYMPTOMS, ONCE_GROUP_SYMPTOMS
from autograder.suites.support.clerks.versioned_clerk import Clerk, random_updates
from autograder.suites.support.groups.group import Group, Workload
from autograder.suites.support.groups.simulated_group import SimulatedGroup
from autograder.suites.support.operations.symptoms import declare_symptoms
from autograder.suites.support.own_layers.own_group import start_own_group
from autograder.suites.support.own_layers.repeats import uses_own_layers
from autograder.testkit import Cluster

CLERK = "replicated/clerk.py:Clerk"
FIRST_LIMIT = 15.0  # seconds for an operation before any fault
FAILOVER_LIMIT = 60.0  # seconds for an operation that meets silent servers or an election
_OWN_RAFT = {"$class": "raft/raft.py:Raft"}


async def start_group(
    cluster: Cluster, number: int, max_log: int = 0, program: str = SERVER
) -> Group:
    """Start a group of `number` servers on the fake Raft, or on the student's if the test uses that."""
    return await start_core_group(cluster, number, max_log, program, checks_quorum=True)


async def start_core_group(
    cluster: Cluster,
    number: int,
    max_log: int = 0,
    program: str = SERVER,
    *,
    checks_quorum: bool = False,
) -> Group:
    """Start a group like the public `start_group`, but by default without stepping down within a term."""
    if uses_own_layers(cluster):
        return await start_monitored(cluster, number, max_log, program)
    harness = await start(cluster, number, number, program, max_log=max_log)
    _declare_symptoms(cluster, program)
    cluster.trace.diagnoses += [
        partial(diagnose_group, cluster),
        partial(diagnose_history, cluster),
    ]
    group = SimulatedGroup(cluster, harness.servers, checks_quorum=checks_quorum)
    group.operation_limit = FAILOVER_LIMIT
    return group


def _declare_symptoms(cluster: Cluster, program: str) -> None:
    declare_symptoms(cluster, ONCE_GROUP_SYMPTOMS if program == ONCE_SERVER else GROUP_SYMPTOMS)


async def start_own(
    cluster: Cluster, number: int, max_log: int = 0, program: str = SERVER
) -> Group:
    """Start a group of `number` servers on the student's own Raft."""
    harness = await start(cluster, number, number, program, raft=_OWN_RAFT, max_log=max_log)
    return Group(cluster, harness.servers)


async def start_monitored(
    cluster: Cluster, number: int, max_log: int = 0, program: str = SERVER
) -> Group:
    """Start a group like `start_own`, but check Raft's invariants, and wait for the first leader."""
    names = [f"n{n + 1}" for n in range(number)]
    _declare_symptoms(cluster, program)
    cluster.trace.diagnoses.append(partial(diagnose_group, cluster))
    group = await start_own_group(cluster, program, names, max_log=max_log)
    await group.wait_for_leader()
    return group


async def start_workload(group: Group, clerks: int, readers: int = 0) -> Workload:
    """Start `clerks` clients that send random gets and puts, and `readers` that send only gets."""
    cluster = group.cluster
    sessions = await cluster.clients(clerks + readers, CLERK, servers=group.names)
    clients = [group.clerk(session) for session in sessions]
    visits = [partial(random_updates, cluster, clerk, 1) for clerk in clients[readers:]]
    return Workload(
        group, [*visits, *(partial(_random_get, cluster, clerk) for clerk in clients[:readers])]
    )


async def _random_get(cluster: Cluster, clerk: Clerk) -> None:
    """Get one of three keys at random."""
    await clerk.get(cluster.random.choice("xyz"))
