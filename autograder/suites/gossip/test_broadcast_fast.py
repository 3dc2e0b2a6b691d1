"""Low-latency broadcast, on up to 25 nodes whose messages to each other take 100 ms."""

from __future__ import annotations

from autograder.maelstrom.nemesis import only_between_servers
from autograder.suites.gossip.checks.broadcast_performance import check_performance
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.harness.outages import OUTAGE
from autograder.suites.gossip.scenarios.broadcast import (
    check_broadcast_after_crash,
    check_catch_up_under_load,
    check_crash_points,
    check_merge_after_isolation,
    check_resends_after_restart,
)
from autograder.suites.gossip.scenarios.broadcast_faults import (
    crash_each,
    isolate_each,
    isolate_each_one_way,
    lose_power_when_acknowledged,
    run_broadcast,
    with_rule,
)
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import check_broadcast_as_sender_ends
from autograder.testkit import Cluster, Load, enforces, hardening, points, rules

NODE = "gossip/broadcast_fast.py:FastBroadcast"
FAULT_LOAD = Load(nodes=5, rate=30, time_limit=9, timeout=0.5, latency=0.1)


@points(6)
@enforces(6, section="Broadcast")
async def test_fast_broadcast(cluster: Cluster) -> None:
    """On 25 nodes: at most 30 messages per operation, 450 ms median and 600 ms maximum latency."""
    load = Load(nodes=25, rate=100, time_limit=2, latency=0.1, calm=1.5)
    run = await run_broadcast(cluster, NODE, load)
    check_performance(run, messages=30, median=450, longest=600)


@hardening(2)
@enforces(6, section="Broadcast")
async def test_fastest_broadcast(cluster: Cluster) -> None:
    """On 10 nodes: at most 6 messages per operation, 200 ms median and 250 ms maximum latency."""
    load = Load(nodes=10, rate=100, time_limit=2.5, latency=0.1, calm=1.5)
    run = await run_broadcast(cluster, NODE, load)
    check_performance(run, messages=6, median=200, longest=250)


@points(3)
@enforces(3, 7, section="Broadcast")
async def test_fast_broadcast_through_cuts(cluster: Cluster) -> None:
    """Every message reaches every node despite loss and partitions, whether or not more follow it."""
    lossy, what = only_between_servers(rules.lose(0.1)), "10 % of messages between servers are lost"
    plan = with_rule(lossy, what, FAULT_LOAD, isolate_each, isolate_each_one_way)
    run = await run_broadcast(cluster, NODE, FAULT_LOAD, plan)
    check_history(run)
    await check_merge_after_isolation(cluster)
    await check_catch_up_under_load(cluster)
    await check_broadcast_as_sender_ends(cluster)


@points(3)
@enforces(2, 3, 4, 7, section="Broadcast")
@with_generated_scenarios(NODE, nodes=3, backlog=530)
async def test_fast_broadcast_when_nodes_crash(cluster: Cluster) -> None:
    """Nodes that lost power or were killed eventually know every acknowledged message.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    run = await run_broadcast(cluster, NODE, FAULT_LOAD, lose_power_when_acknowledged, crash_each)
    check_history(run)
    await check_broadcast_after_crash(cluster)
    await check_resends_after_restart(cluster, OUTAGE)
    await check_crash_points(cluster)
