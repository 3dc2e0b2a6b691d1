"""Read uncommitted on several nodes: transactions overwrite each other in a single order."""

from __future__ import annotations

import asyncio
from contextlib import nullcontext

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.harness.nodes import drive, start_pair
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import check_write_as_sender_ends
from autograder.suites.gossip.scenarios.transactions import (
    DUPLICATION,
    LOSS,
    PARTITION,
    check_all_committed,
    check_convergence,
    check_crash_points,
    check_durable_replication,
    check_read,
    check_reads_own_write,
    check_rejected,
    check_same_value_writes,
    check_tied_writes,
    overwrite,
    run_txn,
    wait_for_value,
)
from autograder.testkit import Cluster, Load, TxnRwRegister, enforces, hardening, points

STORE = "gossip/read_uncommitted.py:UncommittedStore"
MODEL = "read-uncommitted"


@points(1)
@enforces(1, 5, section="Transactions")
async def test_always_answers(cluster: Cluster) -> None:
    """A partitioned node commits every transaction, and a transaction reads its own writes."""
    load = Load(nodes=2, rate=30, time_limit=5, calm=0, interval=3, timeout=1)
    run = await drive(cluster, TxnRwRegister(MODEL), STORE, load, [PARTITION])
    check_history(run)
    check_all_committed(run)
    await check_reads_own_write(cluster, "n1")


@points(2)
@enforces(5, 6, section="Transactions")
async def test_no_dirty_writes(cluster: Cluster) -> None:
    """If two transactions write the same keys, all those keys end up with the values of one of them."""
    nodes = ("n1", "n2")
    await start_pair(cluster, STORE)
    with cluster.network.partition({"n1"}, {"n2"}):
        # This is each node's first write, so a counter alone cannot order the two.
        for node in nodes:
            await overwrite(cluster, node, [30])
    for first in range(0, 30, 3):
        cut = cluster.network.partition({"n1"}, {"n2"}) if first % 2 else nullcontext()
        with cut:
            keys = range(first, first + 3)
            # Each node first writes a different key several times.
            for key, node in enumerate(nodes, first):
                for _ in range(3):
                    await overwrite(cluster, node, [key])
            await asyncio.gather(*(overwrite(cluster, node, keys) for node in nodes))
    await check_convergence(cluster, MODEL, nodes, range(31))
    await check_same_value_writes(cluster)
    await check_tied_writes(cluster, STORE)


@hardening(1)
@enforces(2, section="Transactions")
async def test_refused_operations(cluster: Cluster) -> None:
    """A transaction with an unknown operation is rejected and has no effect on any node."""
    nodes = await start_pair(cluster, STORE)
    await check_rejected(cluster, "n1", ["w", 1, 2], ["w", 1, 3], ["increment", 2, 3])
    await run_txn(cluster, "n1", ["w", 3, 5])
    await wait_for_value(cluster, "n2", 3, 5)
    for node in nodes:
        await check_read(
            cluster, node.id, 1, None, "n1 rejected the only write to that key", req.NEVER_COMMITS
        )


@points(1)
@enforces(5, section="Transactions")
async def test_agreement(cluster: Cluster) -> None:
    """Ten seconds after the last lost message, duplicate or partition, all nodes read the same values."""
    load = Load(nodes=3, rate=60, time_limit=2, interval=0.5, timeout=1)
    workload = TxnRwRegister(MODEL, keys=4, writes=6, converging=True)
    run = await drive(cluster, workload, STORE, load, [PARTITION, LOSS, DUPLICATION])
    check_history(run)


@points(1)
@enforces(3, 5, section="Transactions")
@with_generated_scenarios(STORE, nodes=3)
async def test_crashes_of_nodes(cluster: Cluster) -> None:
    """Transactions are atomic, and an acknowledged one reaches every node, even if all nodes crash.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    await check_durable_replication(cluster, STORE)
    await check_write_as_sender_ends(cluster)
    await check_crash_points(cluster, STORE, lag=10.0)
