"""Transactions on a single node: atomic, durable and strictly serializable."""

from __future__ import annotations

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.scenarios.generated import run_edge_cases, with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import check_racing_transactions
from autograder.suites.gossip.scenarios.transactions import (
    KILL,
    check_all_committed,
    check_crash_points,
    check_equal_appends,
    check_read,
    check_read_value_survives,
    check_reads_own_write,
    check_rejected,
    run_txn,
)
from autograder.testkit import (
    Cluster,
    Load,
    TxnListAppend,
    TxnRwRegister,
    drive,
    enforces,
    hardening,
    points,
)

STORE = "gossip/transactions.py:TransactionStore"


@points(1)
@enforces(1, 4, section="Transactions")
async def test_registers(cluster: Cluster) -> None:
    """Every transaction commits, and reads its own writes and those of earlier transactions.

    Equal appends to a list are all applied.
    """
    load = Load(concurrency=4, rate=100, time_limit=2, calm=0)
    run = await drive(cluster, TxnRwRegister(keys=4), STORE, load)
    check_history(run)
    check_all_committed(run)
    await check_reads_own_write(cluster, "n1")
    await check_equal_appends(cluster, "n1")


@points(2)
@enforces(4, section="Transactions")
async def test_one_after_the_other(cluster: Cluster) -> None:
    """Concurrent transactions appear to execute one at a time."""
    load = Load(concurrency=8, rate=400, time_limit=1, calm=0)
    run = await drive(cluster, TxnListAppend(keys=4), STORE, load)
    check_history(run)
    await check_racing_transactions(cluster, run.nodes[0], serializable=True)


@points(1)
@enforces(2, section="Transactions")
async def test_refused_transaction(cluster: Cluster) -> None:
    """An invalid transaction is rejected and has no effect, even after a crash."""
    store = await cluster.start(STORE, "n1", ("n1",))
    await run_txn(cluster, store.id, ["append", 1, 1], ["w", 2, 2])
    await check_rejected(
        cluster, store.id, ["w", 3, 3], ["w", 3, 4], ["append", 1, 4], ["append", 2, 5]
    )
    await check_rejected(
        cluster, store.id, ["append", 1, 6], ["w", 2, 7], ["w", 2, 8], ["increment", 3, 8]
    )
    await check_rejected(cluster, store.id, ["w", 3, 0], ["append", 3, 9])
    for key, value in ((1, [1]), (2, 2), (3, None)):
        await check_read(
            cluster, store.id, key, value, "it rejected all later transactions", req.NEVER_COMMITS
        )
    await cluster.crash(store)
    await cluster.restart(store)
    for key, value in ((1, [1]), (2, 2), (3, None)):
        await check_read(
            cluster,
            store.id,
            key,
            value,
            "it read that before it was killed",
            req.TRANSACTION_SURVIVES,
        )


@points(1)
@enforces(1, 3, 4, section="Transactions")
@with_generated_scenarios(STORE, nodes=1, walks=7)
async def test_crashes(cluster: Cluster) -> None:
    """Acknowledged transactions survive a crash, and others are applied completely or not at all.

    A value that was read survives too. This also holds in random sequences of requests and crashes, and
    after a thousand updates.
    """
    load = Load(concurrency=4, rate=100, time_limit=3, calm=1, interval=0.4, timeout=0.5)
    run = await drive(cluster, TxnListAppend(keys=4, converging=True), STORE, load, [KILL])
    check_history(run)
    await check_read_value_survives(cluster, run.nodes[0])
    await check_crash_points(cluster, STORE)


@hardening(1)
@enforces(1, 2, 3, section="Transactions")
async def test_transaction_edge_cases(cluster: Cluster) -> None:
    """A key may be any integer and a value any JSON value, and both survive failures in a row."""
    await run_edge_cases(cluster, STORE, nodes=1)
    for non_list in ("text", "", False):
        await check_rejected(cluster, "n1", ["w", 3, non_list], ["append", 3, 9])
