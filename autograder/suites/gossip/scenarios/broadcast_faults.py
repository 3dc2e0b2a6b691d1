"""Fault scripts that run during the broadcast workload."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Awaitable, Callable

from autograder.cluster.runner.deadlines import wait_at_most
from autograder.maelstrom.driver import new_client
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.workload import Request
from autograder.suites.gossip.harness.nodes import drive
from autograder.testkit import (
    GO,
    Broadcast,
    Cluster,
    CrashDecision,
    FileAccess,
    First,
    Load,
    Member,
    Message,
    Run,
    rules,
)

EVENT_TIMEOUT = 1.0  # seconds to wait for an optional event, such as a disk write
UNUSED_MESSAGE = 10**9  # larger than any message of the workload
_DOWNTIME = 0.4  # seconds
FaultScript = Callable[[Cluster], Awaitable[None]]


async def run_broadcast(cluster: Cluster, program: str, load: Load, *plans: FaultScript) -> Run:
    """Run the broadcast workload while executing the fault scripts in `plans` in order."""

    async def run_scripts() -> None:
        await asyncio.sleep(0.5)
        for plan in plans:
            await plan(cluster)

    return await drive(cluster, Broadcast(), program, load, meanwhile=run_scripts)


def with_rule(rule: rules.Rule, what: str, load: Load, *plans: FaultScript) -> FaultScript:
    """Return a fault script that runs `plans` in order, with `rule` applied for the whole workload.

    A fault script is a coroutine function that injects faults into the cluster. `what` is the
    rule's label. If the rule is random, the label is hashed into `--plan` arguments and must not be
    reworded.
    """

    async def plan(cluster: Cluster) -> None:
        end = cluster.now + load.time_limit
        with cluster.network.rule(rule, what=what):
            for each in plans:
                await each(cluster)
            await asyncio.sleep(max(0.0, end - cluster.now))

    return plan


def servers(cluster: Cluster) -> list[Member]:
    """Return all nodes."""
    return list(cluster.members.values())


def others(cluster: Cluster, node: str) -> list[str]:
    """Return the names of the other nodes."""
    return [name for name in cluster.members if name != node]


async def isolate_each(cluster: Cluster) -> None:
    """Briefly partition each node in turn from the others."""
    for name in cluster.members:
        with cluster.network.partition([name], others(cluster, name)):
            await asyncio.sleep(0.6)
        await asyncio.sleep(0.2)


async def isolate_each_one_way(cluster: Cluster) -> None:
    """Briefly drop each node's outgoing messages, and then its incoming ones."""
    for name in cluster.members:
        with cluster.network.cut([name], others(cluster, name)):
            await asyncio.sleep(0.4)
        with cluster.network.cut(others(cluster, name), [name]):
            await asyncio.sleep(0.4)


async def crash_each(cluster: Cluster) -> None:
    """Kill each node in turn, or cut its power, and restart it."""
    for member in servers(cluster):
        await (cluster.crash if cluster.random.random() < 0.5 else cluster.lose_power)(member)
        await asyncio.sleep(_DOWNTIME)
        await cluster.restart(member)
        await asyncio.sleep(0.2)


async def pause_each(cluster: Cluster) -> None:
    """Briefly pause each node in turn."""
    for member in servers(cluster):
        await cluster.pause(member)
        await asyncio.sleep(0.5)
        await cluster.resume(member)


async def lose_power_when_acknowledged(cluster: Cluster) -> None:
    """Isolate each node in turn, and cut its power at the moment it acknowledges a broadcast."""
    for member in servers(cluster):
        acknowledged = First(1, Acknowledgement(member.id), rules.PASS)
        with (
            cluster.network.partition([member.id], others(cluster, member.id)),
            cluster.network.rule(
                acknowledged, what=f"{member.id} loses power when it acknowledges"
            ),
        ):
            await _wait_briefly(acknowledged.reached)
            await cluster.lose_power(member)
            await asyncio.sleep(_DOWNTIME)
        await cluster.restart(member)
        await asyncio.sleep(0.2)


async def crash_busiest(cluster: Cluster) -> None:
    """Permanently crash the node that has exchanged the most messages with the others."""
    await asyncio.sleep(0.5)
    await cluster.crash(_busiest(cluster))


def _busiest(cluster: Cluster) -> Member:
    traffic = Counter(
        name
        for event in cluster.trace.events
        if event.kind == "send" and event.message and between_servers(event.message)
        for name in (event.message.src, event.message.dest)
    )
    [(name, _)] = traffic.most_common(1) or [("n1", 0)]
    return cluster.members[name]


class Acknowledgement:
    """A predicate that matches one node's `broadcast_ok` replies."""

    def __init__(self, node: str) -> None:
        self._node = node

    def __call__(self, message: Message) -> bool:
        return message.src == self._node and message.type == "broadcast_ok"


async def lose_power_in_writes(cluster: Cluster) -> None:
    """Cut each node's power between a write and its fsync, and again soon after, in three rounds."""
    for _ in range(3):
        for member in servers(cluster):
            await wait_for_write(cluster, member)
            await cluster.lose_power(member)
            await cluster.restart(member)
            await asyncio.sleep(0.1)
            await cluster.lose_power(member)
            await cluster.restart(member)


async def wait_for_write(cluster: Cluster, member: Member) -> None:
    """Wait briefly for a node to append to a file. The write has not yet returned to the node."""
    write = asyncio.Event()

    def notice(access: FileAccess) -> CrashDecision:
        if (access.node, access.event) == (member.id, "disk.append"):
            write.set()
        return GO

    cluster.on_file(notice)
    await _wait_briefly(write)


async def _wait_briefly(event: asyncio.Event) -> None:
    await wait_at_most(event, EVENT_TIMEOUT)


async def crash_busiest_while_it_forwards(run: Run) -> None:
    """Broadcast a last message, and crash the busiest node after it has reached only half the nodes."""
    cluster, busiest = run.cluster, _busiest(run.cluster)
    *rest, origin = others(cluster, busiest.id)
    with cluster.network.cut([busiest.id], rest[::2]):
        client = new_client(run, run.load.node_names.index(origin))
        await client.do(run.workload, Request("broadcast", (UNUSED_MESSAGE,)))
        await asyncio.sleep(1.0)
        await cluster.crash(busiest)
