"""Read committed on several nodes: no transaction reads aborted or intermediate writes."""

from __future__ import annotations

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.harness.nodes import drive, start_pair
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import (
    check_racing_transactions,
    check_write_as_sender_ends,
)
from autograder.suites.gossip.scenarios.transactions import (
    PARTITION,
    check_all_committed,
    check_crash_points,
    check_durable_replication,
    check_read,
    check_reads_own_write,
    check_rejected,
    check_same_value_writes,
    check_tied_writes,
    run_txn,
    wait_for_value,
)
from autograder.testkit import Cluster, Load, TxnRwRegister, enforces, points

STORE = "gossip/read_committed.py:CommittedStore"
MODEL = "read-committed"


@points(1)
@enforces(1, 7, section="Transactions")
async def test_dirty_reads(cluster: Cluster) -> None:
    """A transaction reads its own writes, and never the uncommitted writes of another.

    Two concurrent transactions never both read each other's writes.
    """
    load = Load(nodes=2, concurrency=8, rate=400, time_limit=1, calm=0)
    run = await drive(cluster, TxnRwRegister(MODEL, keys=3), STORE, load)
    check_history(run)
    await check_reads_own_write(cluster, "n1")
    await check_racing_transactions(cluster, run.nodes[0], serializable=False)


@points(1)
@enforces(5, 7, section="Transactions")
async def test_committed_reads(cluster: Cluster) -> None:
    """Every transaction commits, even in a partition, and ten seconds later all nodes agree."""
    load = Load(nodes=3, rate=60, time_limit=3, interval=1.5, timeout=0.5)
    workload = TxnRwRegister(MODEL, keys=4, writes=8, converging=True)
    run = await drive(cluster, workload, STORE, load, [PARTITION])
    check_history(run)
    check_all_committed(run)


@points(1)
@enforces(7, section="Transactions")
async def test_circular_information_flow(cluster: Cluster) -> None:
    """A transaction's write replaces the value that it read, despite clock skew and crashes."""
    n1, n2 = await start_pair(cluster, STORE)
    cluster.jump_wall_clock(n1, +3600)
    cluster.jump_wall_clock(n2, -3600)
    for value in range(1, 21):
        await run_txn(cluster, "n1", ["w", 1, value])
    await wait_for_value(cluster, "n2", 1, 20)
    await run_txn(cluster, "n2", ["r", 1, None], ["w", 1, 21])
    await wait_for_value(cluster, "n1", 1, 21)
    await wait_for_value(cluster, "n2", 1, 21)
    for value in range(22, 42):
        await run_txn(cluster, "n1", ["w", 1, value])
    await wait_for_value(cluster, "n2", 1, 41)
    await cluster.crash(n2)
    await cluster.restart(n2)
    await wait_for_value(cluster, "n2", 1, 41)
    await run_txn(cluster, "n2", ["r", 1, None], ["w", 1, 42])
    await wait_for_value(cluster, "n1", 1, 42)
    await wait_for_value(cluster, "n2", 1, 42)


@points(1)
@enforces(5, 6, 7, section="Transactions")
async def test_writes_of_what_is_there(cluster: Cluster) -> None:
    """Of two concurrent transactions on the same keys, one wins all keys, whatever their old values."""
    await start_pair(cluster, STORE)
    await check_same_value_writes(cluster)
    await check_tied_writes(cluster, STORE)


@points(1)
@enforces(2, 7, section="Transactions")
async def test_refused_writes(cluster: Cluster) -> None:
    """No node ever reads a write of a rejected transaction."""
    nodes = await start_pair(cluster, STORE)
    await run_txn(cluster, "n1", ["w", 1, 1])
    await check_rejected(cluster, "n1", ["w", 1, 2], ["w", 1, 4], ["w", 2, 3], ["increment", 1, 4])
    await run_txn(cluster, "n1", ["w", 3, 5])
    await wait_for_value(cluster, "n2", 3, 5)
    for node in nodes:
        await wait_for_value(cluster, node.id, 1, 1, refused=2)
        await check_read(
            cluster, node.id, 2, None, "n1 rejected the only write to that key", req.NEVER_COMMITS
        )


@points(1)
@enforces(3, 5, section="Transactions")
@with_generated_scenarios(STORE, nodes=3)
async def test_crashes_of_committers(cluster: Cluster) -> None:
    """Transactions are atomic, and an acknowledged one reaches every node, even if all nodes crash.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    await check_durable_replication(cluster, STORE)
    await check_write_as_sender_ends(cluster)
    await check_crash_points(cluster, STORE, lag=10.0)
