"""A counter stored in `seq-kv`, whose reads may be stale. It must converge to the exact total."""

from __future__ import annotations

from dataclasses import replace

from autograder.maelstrom.partitions import drop_links, links_between
from autograder.maelstrom.services import SERVICES
from autograder.suites.gossip.checks.workloads import check_all_succeeded, check_counter
from autograder.suites.gossip.harness.nodes import drive, set_up
from autograder.suites.gossip.harness.outages import extend_message_limit, long_outage
from autograder.suites.gossip.scenarios.counters import (
    add_at,
    add_while_isolated,
    add_while_store_unreachable,
    check_count_recovered,
    check_delayed_store_writes,
    check_read_after_restart,
    run_final_reads,
)
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.testkit import FAULTS, Cluster, GCounter, Load, enforces, points

PROGRAM = "gossip/counter.py:Counter"
ROUNDS = 8
FAULT_LOAD = Load(
    nodes=3, concurrency=9, rate=40, time_limit=4, interval=0.5, timeout=1.5, calm=0.5
)


@points(1)
@enforces(1, 4, section="Counters")
@enforces(6, section="General rules")
async def test_additions_at_once(cluster: Cluster) -> None:
    """Ten seconds after concurrent additions at several nodes, every node reads their sum.

    Every request succeeds, although `seq-kv` is the only reachable service.
    """
    load = Load(nodes=3, concurrency=9, rate=60, time_limit=2, latency=0.05, calm=0.5)
    elsewhere = links_between(load.node_names, {*SERVICES} - {"seq-kv"})
    with cluster.network.rule(
        drop_links(elsewhere), what="all services except seq-kv are unreachable"
    ):
        run = await drive(cluster, GCounter(), PROGRAM, load)
        await run_final_reads(run)
    check_all_succeeded(run)
    await check_counter(run)


@points(1)
@enforces(1, section="Counters")
async def test_no_read_is_old(cluster: Cluster) -> None:
    """Every time one node adds, all other nodes read the new total ten seconds later."""
    run = await set_up(cluster, GCounter(), PROGRAM, Load(nodes=5, latency=0.01))
    for turn in range(ROUNDS):
        await add_at(run, turn % 5, times=8)
        await run_final_reads(run)
        check_all_succeeded(run)
        await check_counter(run)


@points(1)
@enforces(1, 4, section="Counters")
async def test_exact_after_partitions(cluster: Cluster) -> None:
    """No addition is lost while nodes can reach the store but not each other."""
    run = await drive(cluster, GCounter(), PROGRAM, FAULT_LOAD, [FAULTS["partition"]])
    await run_final_reads(run)
    await check_counter(run)


@points(2)
@enforces(1, 4, section="Counters")
@enforces(4, section="General rules")
async def test_exact_after_a_lost_store(cluster: Cluster) -> None:
    """No addition is lost or counted twice when requests to the store, or its replies, are lost."""
    load = replace(FAULT_LOAD, timeout=5.0)  # so that few additions have an unknown outcome
    run = await drive(cluster, GCounter(), PROGRAM, load, [FAULTS["services"], FAULTS["loss"]])
    await add_while_store_unreachable(run)
    # Long enough that some programs reject the addition, which must then never be applied.
    await add_while_store_unreachable(run, load.timeout - 0.5, nodes=1)
    extend_message_limit(run)
    async with long_outage(cluster, run.nodes[0]):
        await add_at(run, 0, times=1)
    await run_final_reads(run)
    await check_counter(run)


@points(2)
@enforces(1, 2, section="Counters")
@with_generated_scenarios(PROGRAM, nodes=2, backlog=130)
async def test_exact_after_crashes(cluster: Cluster) -> None:
    """An acknowledged addition is counted once, even if its node loses power right afterward.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    run = await drive(cluster, GCounter(), PROGRAM, FAULT_LOAD, [FAULTS["kill"], FAULTS["power"]])
    await add_while_isolated(run, crash=True)
    await run_final_reads(run)
    await check_counter(run)
    await check_count_recovered(cluster, PROGRAM)
    await check_delayed_store_writes(cluster, PROGRAM)
    await check_read_after_restart(cluster, PROGRAM)
