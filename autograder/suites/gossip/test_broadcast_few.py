"""Broadcast with few messages, on up to 25 nodes whose messages to each other take 100 ms."""

from __future__ import annotations

from dataclasses import replace

from autograder.maelstrom.nemesis import only_between_servers
from autograder.suites.gossip.checks.broadcast_performance import check_performance
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.harness.outages import OUTAGE
from autograder.suites.gossip.scenarios.broadcast import (
    check_broadcast_after_crash,
    check_catch_up_under_load,
    check_crash_points,
    check_loss_inside_burst,
    check_merge_after_split,
    check_resends_after_restart,
    check_survivors,
)
from autograder.suites.gossip.scenarios.broadcast_faults import (
    crash_busiest,
    crash_busiest_while_it_forwards,
    crash_each,
    isolate_each,
    isolate_each_one_way,
    lose_power_when_acknowledged,
    pause_each,
    run_broadcast,
    with_rule,
)
from autograder.suites.gossip.scenarios.generated import with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import check_broadcast_as_sender_ends
from autograder.testkit import Cluster, Load, enforces, hardening, points, rules, variants

NODE = "gossip/broadcast_few.py:FewBroadcast"
FAULT_LOAD = Load(nodes=5, rate=30, time_limit=9.5, timeout=0.5, latency=0.1)


@points(5)
@enforces(6, section="Broadcast")
async def test_broadcast_with_few_messages(cluster: Cluster) -> None:
    """On 25 nodes: at most 20 messages per operation, 1 s median and 2 s maximum latency."""
    load = Load(nodes=25, rate=100, time_limit=3, latency=0.1, calm=2.2)
    run = await run_broadcast(cluster, NODE, load)
    check_performance(run, messages=20, median=1000, longest=2000)


@hardening(2)
@enforces(6, section="Broadcast")
async def test_broadcast_with_fewest_messages(cluster: Cluster) -> None:
    """On 25 nodes: at most 4 messages per operation, 0.9 s median and 1.5 s maximum latency."""
    load = Load(nodes=25, rate=100, time_limit=6, latency=0.1, calm=2.2)
    run = await run_broadcast(cluster, NODE, load)
    check_performance(run, messages=4, median=900, longest=1500)


@points(3)
@enforces(3, 7, section="Broadcast")
async def test_few_messages_through_cuts(cluster: Cluster) -> None:
    """Every message reaches every node despite loss and partitions, whether or not more follow it."""
    lossy, what = only_between_servers(rules.lose(0.1)), "10 % of messages between servers are lost"
    plan = with_rule(lossy, what, FAULT_LOAD, isolate_each, isolate_each_one_way)
    run = await run_broadcast(cluster, NODE, FAULT_LOAD, plan)
    check_history(run)
    await check_merge_after_split(cluster)
    await check_catch_up_under_load(cluster)
    await check_broadcast_as_sender_ends(cluster)
    await check_loss_inside_burst(cluster)


@points(2)
@enforces(2, 3, 4, 7, section="Broadcast")
@with_generated_scenarios(NODE, nodes=4, backlog=530)
async def test_few_messages_when_nodes_crash(cluster: Cluster) -> None:
    """Nodes that were paused, lost power or were killed eventually know every acknowledged message.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    run = await run_broadcast(
        cluster, NODE, FAULT_LOAD, pause_each, lose_power_when_acknowledged, crash_each
    )
    check_history(run)
    await check_broadcast_after_crash(cluster)
    await check_resends_after_restart(cluster, OUTAGE)
    await check_crash_points(cluster)


@points(2)
@enforces(8, section="Broadcast")
@variants(under_load={"under load": True, "while it forwards the last message": False})
async def test_few_messages_without_the_busiest_node(cluster: Cluster, under_load: bool) -> None:
    """If the busiest node crashes permanently, the others still learn each other's messages."""
    load = Load(nodes=25, rate=20, time_limit=2, timeout=0.5, latency=0.1, calm=5)
    if under_load:
        run = await run_broadcast(cluster, NODE, load, crash_busiest)
    else:
        run = await run_broadcast(cluster, NODE, replace(load, time_limit=1, calm=2.2))
        await crash_busiest_while_it_forwards(run)
    await check_survivors(run)
