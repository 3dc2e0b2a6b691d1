"""A grow-only counter as a CRDT: totally available and eventually exact, without any service."""

from __future__ import annotations

from dataclasses import replace

from autograder.maelstrom.workload import Request
from autograder.suites.gossip.checks.workloads import check_all_succeeded, check_counter
from autograder.suites.gossip.harness.nodes import drive
from autograder.suites.gossip.scenarios.counters import (
    add_while_isolated,
    check_additions_during_gossip,
    check_crash_points,
    check_long_outage,
    run_final_reads,
)
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import race_requests
from autograder.testkit import FAULTS, Cluster, GCounter, Load, enforces, points

PROGRAM = "gossip/counter_crdt.py:GrowOnlyCounter"
FAULT_LOAD = Load(
    nodes=4, concurrency=8, rate=30, time_limit=3, interval=0.4, timeout=1.0, calm=0.5
)


@points(2)
@enforces(1, 5, section="Counters")
async def test_available_while_cut_off(cluster: Cluster) -> None:
    """An isolated node replies to every request, and ten seconds later all nodes read the total.

    This holds after a long partition, and for additions that arrive together or during gossip.
    """
    faults = [FAULTS["partition"], FAULTS["one-way"], FAULTS["services"]]
    load = replace(FAULT_LOAD, timeout=0.5)  # the limit for total availability
    run = await drive(cluster, GCounter(), PROGRAM, load, faults)
    await add_while_isolated(run)
    await race_requests(run, Request("add", (3,)))
    await run_final_reads(run)
    check_all_succeeded(run)
    await check_counter(run)
    await check_additions_during_gossip(cluster, PROGRAM)
    await check_long_outage(run, PROGRAM)


@points(2)
@enforces(1, 5, section="Counters")
async def test_exact_after_losses_and_copies(cluster: Cluster) -> None:
    """No addition is lost or counted twice when messages are lost, delayed or duplicated."""
    faults = [FAULTS["loss"], FAULTS["duplicate"]]
    run = await drive(cluster, GCounter(), PROGRAM, FAULT_LOAD, faults)
    await run_final_reads(run)
    check_all_succeeded(run)
    await check_counter(run)


@points(2)
@enforces(1, 2, section="Counters")
@with_generated_scenarios(PROGRAM, nodes=3, backlog=530)
async def test_kept_through_crashes(cluster: Cluster) -> None:
    """An acknowledged addition is counted once, even if its node loses power right afterward.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    run = await drive(cluster, GCounter(), PROGRAM, FAULT_LOAD, [FAULTS["kill"], FAULTS["power"]])
    await add_while_isolated(run, crash=True)
    await run_final_reads(run)
    await check_counter(run)
    await check_additions_during_gossip(cluster, PROGRAM, kill=True)
    await check_crash_points(cluster, PROGRAM)
