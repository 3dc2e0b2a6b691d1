"""A CRDT counter that supports both increments and decrements."""

from __future__ import annotations

import asyncio
from dataclasses import replace

from autograder.maelstrom.workload import Request
from autograder.suites.gossip.checks.counter_contract import CounterContract
from autograder.suites.gossip.checks.workloads import check_all_succeeded, check_counter
from autograder.suites.gossip.harness.calls import call
from autograder.suites.gossip.harness.nodes import drive
from autograder.suites.gossip.harness.restarts import new_group
from autograder.suites.gossip.scenarios.counters import (
    CALM,
    add_while_gossip_is_late,
    add_while_isolated,
    check_additions_during_gossip,
    check_crash_points,
    check_long_outage,
    run_final_reads,
)
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import race_requests
from autograder.testkit import FAULTS, Cluster, Load, PNCounter, enforces, points

PROGRAM = "gossip/pn_counter.py:PNCounter"
FAULT_LOAD = Load(
    nodes=3, concurrency=6, rate=30, time_limit=3, interval=0.4, timeout=1.0, calm=0.5
)


@points(2)
@enforces(1, 3, 5, section="Counters")
async def test_up_and_down_while_cut_off(cluster: Cluster) -> None:
    """A partitioned node replies to every request, and ten seconds later all nodes read the total.

    This holds after a long partition, and for additions that arrive together or during gossip.
    """
    load = replace(FAULT_LOAD, timeout=0.5)  # the limit for total availability
    run = await drive(cluster, PNCounter(), PROGRAM, load, [FAULTS["partition"]])
    await add_while_isolated(run)
    await race_requests(run, Request("add", (3,)))
    await run_final_reads(run)
    check_all_succeeded(run)
    await check_counter(run)
    await check_additions_during_gossip(cluster, PROGRAM)
    await check_long_outage(run, PROGRAM)


@points(1)
@enforces(1, 5, section="Counters")
async def test_up_and_down_with_copies(cluster: Cluster) -> None:
    """No increment or decrement is lost or counted twice when messages are duplicated or delayed."""
    run = await drive(cluster, PNCounter(), PROGRAM, FAULT_LOAD, [FAULTS["duplicate"]])
    await add_while_gossip_is_late(run)
    await run_final_reads(run)
    check_all_succeeded(run)
    await check_counter(run)


@points(2)
@enforces(1, 2, section="Counters")
@with_generated_scenarios(PROGRAM, nodes=3, backlog=530)
async def test_up_and_down_through_crashes(cluster: Cluster) -> None:
    """An acknowledged increment or decrement is counted even if its node loses power right afterward.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    run = await drive(cluster, PNCounter(), PROGRAM, FAULT_LOAD, [FAULTS["kill"], FAULTS["power"]])
    await add_while_isolated(run, crash=True)
    await run_final_reads(run)
    await check_counter(run)
    await check_additions_during_gossip(cluster, PROGRAM, kill=True)
    await check_both_totals_survive(cluster)
    await check_crash_points(cluster, PROGRAM)


async def check_both_totals_survive(cluster: Cluster) -> None:
    """Check that a node recovers its increments and decrements without help from its peer."""
    node, other = await new_group(cluster, PROGRAM, 2)
    for delta in (10, -4):
        await call(cluster, node, {"type": "add", "delta": delta})
    await asyncio.sleep(CALM)
    with cluster.network.partition([node.id], [other.id]):
        await cluster.lose_power(node)
        await cluster.restart(node)
        await call(cluster, node, {"type": "add", "delta": 5})
    await CounterContract(cluster, CALM).verify_at_deadline(
        "in a new group of two nodes, n1 receives add(10) and add(-4), and 10 s pass",
        "during a partition, n1 loses power, restarts and receives add(5)",
    )
