"""Whole groups under a client workload, with crashes, restarts and network partitions."""

from __future__ import annotations

from functools import partial
from itertools import count

from autograder.checkers import VersionedStore
from autograder.suites.replicated import requirements as req
from autograder.suites.replicated.explanations import diagnose_group, slow_puts
from autograder.suites.replicated.harness.group import (
    CLERK,
    FIRST_LIMIT,
    start_core_group,
    start_monitored,
    start_workload,
)
from autograder.suites.replicated.harness.services import MAX_LOG, PADDING, start_kv
from autograder.suites.replicated.scenarios.doubtful_puts import FAULTS, check_doubtful_put
from autograder.suites.replicated.scenarios.faults import (
    all_faults,
    crash_leaders,
    cut_power,
    split,
)
from autograder.suites.support.clerks.versioned_clerk import Clerk
from autograder.suites.support.groups.group import LOSSY_OPERATION_LIMIT, Group, Workload
from autograder.suites.support.operations.stalls import end_after_stall
from autograder.suites.support.own_layers.own_group import OwnGroup
from autograder.suites.support.own_layers.repeats import on_own_layers
from autograder.testkit import (
    Cluster,
    assert_linearizable,
    cases,
    enforces,
    fallback,
    optional,
    points,
    verify_at_end,
)

INVARIANTS = "What must always hold"
_MIN_THROUGHPUT = 15  # sequential puts per second that one clerk must achieve


async def _start_clients(group: Group, clerks: int, readers: int = 0) -> Workload:
    """Start a workload, whose final state and history are checked when the test ends."""
    cluster = group.cluster
    workload = await start_workload(group, clerks, readers)
    clerk = _first_clerk(group)
    if not isinstance(group, OwnGroup):  # so that a store that never works fails quickly
        clerk.timeout = FIRST_LIMIT
        await clerk.get("x")
        await clerk.put("x", "first", 0)
    verify_at_end(cluster, partial(_verify, workload), is_audit=False)
    return workload


def _first_clerk(group: Group) -> Clerk:
    return group.clerk(group.cluster.sessions[0], lenient=True)


async def _verify(workload: Workload) -> None:
    group = workload.group
    for key in "xyz":
        await _first_clerk(group).get(key)
    group.cluster.trace.script.clear()  # the history's flaw may be anywhere in the run
    with req.LINEARIZABLE.checking():
        assert_linearizable(group.cluster.history, VersionedStore)
    workload.must_overlap_faults()


@points(2)
@enforces(4, 8)
@enforces(section=INVARIANTS)
async def test_put_outlives_its_leader(cluster: Cluster) -> None:
    """A put that commits after its leader has stopped waiting for it is never reported as rejected."""
    group = await start_kv(cluster, MAX_LOG)
    cluster.trace.diagnoses.append(partial(diagnose_group, cluster))
    for _ in range(2):
        await group.add_server()
    [clerk] = await cluster.clients(1, CLERK, servers=[server.id for server in group.servers])
    for fault in cases(cluster, FAULTS):
        await check_doubtful_put(group, clerk, fault)


@points(3)
@enforces(section=INVARIANTS)
async def test_leaders_are_killed(cluster: Cluster) -> None:
    """The store stays linearizable while one leader after another crashes."""
    workload = await _start_clients(await start_core_group(cluster, 3), 5)
    await workload.run_during(crash_leaders(workload))


@points(4)
@enforces(section=INVARIANTS)
async def test_leaders_of_minorities(cluster: Cluster) -> None:
    """The store stays linearizable while leaders are partitioned into a minority."""
    workload = await _start_clients(await start_core_group(cluster, 5), 5, readers=3)
    await workload.run_during(split(workload))


@points(3)
@enforces(section=INVARIANTS)
async def test_all_are_killed(cluster: Cluster) -> None:
    """No result that a client has received is lost when all servers lose power at once.

    The servers take snapshots, which keep their logs short.
    """
    workload = await _start_clients(await start_core_group(cluster, 5, MAX_LOG), 5)
    await workload.run_during(cut_power(workload))
    if isinstance(group := workload.group, OwnGroup):
        clerk, versions = _first_clerk(group), count()
        await group.check_snapshots(
            lambda: clerk.put(
                "padding", cluster.random.randbytes(len(PADDING)).hex(), next(versions)
            )
        )


@points(3)
@enforces(section=INVARIANTS)
async def test_everything_at_once(cluster: Cluster) -> None:
    """The store stays linearizable under lost and delayed messages, crashes, partitions and snapshots."""
    group = await start_core_group(cluster, 5, MAX_LOG)
    group.operation_limit = LOSSY_OPERATION_LIMIT
    workload = await _start_clients(group, 8)
    end_after_stall(cluster, cluster.network.unreliable().remove, LOSSY_OPERATION_LIMIT)
    await workload.run_during(all_faults(workload))


async def _run_on_fake_raft(cluster: Cluster) -> None:
    """Run the faults of `test_own_raft` on the fake Raft."""
    await _check_under_crashes(await start_core_group(cluster, 3))
    print("your own raft/ is missing or failed, so this test ran on the fake Raft")


@points(2)
@enforces(section=INVARIANTS)
@fallback(_run_on_fake_raft)
async def test_own_raft(cluster: Cluster) -> None:
    """The store stays linearizable while servers crash, on your own Raft or else on the fake one."""
    await _check_under_crashes(await start_monitored(cluster, 3))


@optional
@enforces(section=INVARIANTS)
async def test_own_raft_without_fallback(cluster: Cluster) -> None:
    """The store stays linearizable on your own Raft while servers crash."""
    await test_own_raft(cluster)


async def _check_under_crashes(group: Group) -> None:
    """Crash successive leaders and then all servers under a workload."""
    workload = await _start_clients(group, 3)
    await workload.run_during(crash_leaders(workload))
    await workload.run_during(cut_power(workload, times=2))


@points(1)
@enforces(9)
async def test_pace(cluster: Cluster) -> None:
    """On a fast, reliable network, a clerk completes 15 sequential puts per second."""
    group = await start_core_group(cluster, 3)
    await group.wait_for_leader()
    [session] = await cluster.clients(1, CLERK, servers=group.names)
    clerk = Clerk(cluster, session, tolerates_maybe=True)
    clerk.timeout = FIRST_LIMIT
    await clerk.must_put("x", "v", 0)
    begin = cluster.now
    for n in range(_MIN_THROUGHPUT):
        await clerk.must_put("x", f"v{n}", n + 1)
    took = cluster.now - begin
    if took > 1.0:
        message = f"{clerk.id} took {took:.2f} s for {_MIN_THROUGHPUT} puts; expected at most 1 s"
        raise slow_puts(cluster, message)
    await clerk.must_get("x", f"v{_MIN_THROUGHPUT - 1}", _MIN_THROUGHPUT + 1)


test_leaders_are_killed_on_own_layers = on_own_layers(test_leaders_are_killed)
test_leaders_of_minorities_on_own_layers = on_own_layers(test_leaders_of_minorities)
test_all_are_killed_on_own_layers = on_own_layers(test_all_are_killed)
test_everything_at_once_on_own_layers = on_own_layers(test_everything_at_once)
