"""Broadcast: every node eventually learns every message, despite partitions and crashes."""

from __future__ import annotations

import asyncio

from autograder.maelstrom.nemesis import only_between_servers
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.broadcast_performance import busiest_since
from autograder.suites.gossip.checks.workloads import check_history
from autograder.suites.gossip.scenarios.broadcast import (
    check_catch_up_under_load,
    check_crash_points,
    check_resends_after_restart,
    try_broadcast,
)
from autograder.suites.gossip.scenarios.broadcast_faults import (
    UNUSED_MESSAGE,
    crash_each,
    isolate_each,
    isolate_each_one_way,
    lose_power_in_writes,
    lose_power_when_acknowledged,
    others,
    pause_each,
    run_broadcast,
    with_rule,
)
from autograder.suites.gossip.scenarios.generated import run_edge_cases, with_generated_scenarios
from autograder.suites.gossip.scenarios.task_races import check_broadcast_as_sender_ends
from autograder.testkit import Cluster, Load, Requirement, enforces, hardening, points, rules

NODE = "gossip/broadcast.py:BroadcastNode"
STORM_RATE, QUIET_RATE = 200, 20  # messages per second from one node while there are no broadcasts
BACKLOG = 200  # messages that a partitioned node has missed
WINDOW = 4.0  # seconds over which the rate is averaged
RECOVERY_TIME = 10.0  # seconds to converge after the network heals


@points(2)
@enforces(2, 3, section="Broadcast")
async def test_broadcast_on_one_node(cluster: Cluster) -> None:
    """A single node returns every message that was broadcast to it, each once."""
    run = await run_broadcast(cluster, NODE, Load(rate=50, time_limit=4, calm=1))
    check_history(run)


@points(2)
@enforces(3, section="Broadcast")
async def test_broadcast_reaches_every_node(cluster: Cluster) -> None:
    """Every message reaches every node, even in a line, or if it arrives as a delivery completes."""
    load = Load(nodes=7, rate=20, time_limit=4, topology="line", latency=0.02, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load)
    check_history(run)
    await check_broadcast_as_sender_ends(cluster)


@points(3)
@enforces(3, section="Broadcast")
async def test_broadcast_through_cuts(cluster: Cluster) -> None:
    """Nodes exchange the messages that they missed during two-way and one-way partitions.

    They catch up even while new broadcasts keep arriving.
    """
    load = Load(nodes=5, rate=20, time_limit=9, timeout=1, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, isolate_each, isolate_each_one_way)
    check_history(run)
    await check_catch_up_under_load(cluster)


@points(2)
@enforces(3, section="Broadcast")
async def test_broadcast_after_a_long_partition(cluster: Cluster) -> None:
    """Ten seconds after a 20-second partition heals, every node knows the messages of both sides."""

    async def split(cluster: Cluster) -> None:
        with cluster.network.partition(["n1", "n2"], ["n3", "n4", "n5"]):
            await asyncio.sleep(20)

    load = Load(nodes=5, rate=5, time_limit=20.4, timeout=1, latency=0.1, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, split)
    check_history(run)


@points(2)
@enforces(2, 3, section="Broadcast")
async def test_broadcast_on_a_poor_network(cluster: Cluster) -> None:
    """Every message reaches every node despite message loss, delays, duplicates and paused nodes."""
    unreliable = only_between_servers(rules.chain(rules.lose(0.3), rules.duplicate(0.3, 0.5)))
    load = Load(nodes=5, rate=20, time_limit=4, latency=0.05, latency_dist="exponential")
    what = "many messages between servers are lost or duplicated"
    run = await run_broadcast(cluster, NODE, load, with_rule(unreliable, what, load, pause_each))
    check_history(run)


@points(2)
@enforces(3, 4, section="Broadcast")
@with_generated_scenarios(NODE, nodes=4)
async def test_broadcast_when_nodes_crash(cluster: Cluster) -> None:
    """Nodes that crash and restart eventually know every message that any node acknowledged.

    This also holds in random sequences of crashes, pauses and network faults, and with a large backlog.
    """
    load = Load(nodes=5, rate=20, time_limit=4.5, timeout=0.5, latency=0.05, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, crash_each)
    check_history(run)


@points(3)
@enforces(3, 4, section="Broadcast")
async def test_broadcast_keeps_what_it_acknowledged(cluster: Cluster) -> None:
    """A message survives even if its node loses power at the moment of the acknowledgment.

    The restarted node passes the message on, even after a long partition.
    """
    load = Load(nodes=5, rate=40, time_limit=5, timeout=0.5, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, lose_power_when_acknowledged)
    check_history(run)
    await check_resends_after_restart(cluster)


@points(1)
@enforces(2, 4, section="Broadcast")
async def test_broadcast_with_torn_writes(cluster: Cluster) -> None:
    """A node that loses power during a write restarts, and returns no message that was never sent.

    Its acknowledged messages survive a crash at any disk operation.
    """
    load = Load(nodes=3, rate=60, time_limit=3, timeout=0.5, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, lose_power_in_writes)
    check_history(run)
    await check_crash_points(cluster)


@points(2)
@enforces(3, 5, section="Broadcast")
async def test_broadcast_makes_no_storm(cluster: Cluster) -> None:
    """Without new broadcasts, each node sends at most 200 messages per second, even in a partition.

    A node that has missed many messages receives all of them.
    """
    await run_until_idle(cluster, req.NO_STORM, STORM_RATE)
    with cluster.network.partition(["n5"], others(cluster, "n5")):
        await build_backlog(cluster)


@hardening(1)
@enforces(5, section="Broadcast")
async def test_broadcast_is_quiet(cluster: Cluster) -> None:
    """Without new broadcasts, each node sends at most 20 messages per second, even with a backlog."""
    await run_until_idle(cluster, req.QUIET, QUIET_RATE)
    with cluster.network.partition(["n5"], others(cluster, "n5")):
        await build_backlog(cluster)
        await asyncio.sleep(2 + WINDOW)
        situation = f"n5 was unreachable, after {BACKLOG} broadcasts to n1"
        check_idle_rate(cluster, req.QUIET, QUIET_RATE, situation)


@hardening(1)
@enforces(2, 3, 4, section="Broadcast")
async def test_broadcast_edge_cases(cluster: Cluster) -> None:
    """Negative and very large messages reach every node, even after failures in a row."""
    await run_edge_cases(cluster, NODE, nodes=3)


async def run_until_idle(cluster: Cluster, requirement: Requirement, rate: int) -> None:
    """Broadcast briefly, and check the idle traffic while n5 is unreachable and after it is back."""

    async def isolate_n5(cluster: Cluster) -> None:
        with cluster.network.partition(["n5"], others(cluster, "n5")):
            await asyncio.sleep(6)
            check_idle_rate(cluster, requirement, rate, "n5 was unreachable")

    load = Load(nodes=5, rate=20, time_limit=1, topology="total", timeout=1, calm=RECOVERY_TIME)
    run = await run_broadcast(cluster, NODE, load, isolate_n5)
    check_history(run)
    check_idle_rate(cluster, requirement, rate, "every node knew every message")


async def build_backlog(cluster: Cluster) -> None:
    """Send many broadcasts to n1 at once."""
    await asyncio.gather(
        *(try_broadcast(cluster, "n1", UNUSED_MESSAGE + number) for number in range(BACKLOG))
    )


def check_idle_rate(cluster: Cluster, requirement: Requirement, rate: int, situation: str) -> None:
    """Check that no node exceeded `rate` messages per second in the last `WINDOW` idle seconds."""
    node, sent = busiest_since(cluster, cluster.now - WINDOW)
    if sent > rate * WINDOW:
        raise requirement.broken(
            f"{node} sent {sent} messages in {WINDOW:g} s without a new broadcast, while {situation}; "
            f"expected at most {rate} per second",
            involved=[node],
        )
