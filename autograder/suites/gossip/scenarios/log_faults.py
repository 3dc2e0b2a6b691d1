"""Fault scripts that the log tests run during their workload."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import dataclass
from random import Random

from autograder.cluster.runner.deadlines import wait_at_most
from autograder.maelstrom.latency import between_servers
from autograder.suites.gossip.harness.outages import other_servers
from autograder.suites.gossip.scenarios.broadcast_faults import FaultScript, wait_for_write
from autograder.testkit import Cluster, First, Message, rules

_DOWNTIME = 0.4  # seconds
_UNRELIABLE_TIME = 4.0  # seconds
_TEARS = 3  # power losses per node, because one sometimes keeps all of a write, or none of it


async def isolate_each(cluster: Cluster) -> None:
    """Partition each node in turn from all other servers: in both directions, then in each one."""
    for name in [*cluster.members]:
        with cluster.network.partition([name], other_servers(cluster, name)):
            await asyncio.sleep(0.8)
        await asyncio.sleep(0.2)
        with cluster.network.cut([name], other_servers(cluster, name)):
            await asyncio.sleep(0.4)
        with cluster.network.cut(other_servers(cluster, name), [name]):
            await asyncio.sleep(0.4)


async def crash_each(cluster: Cluster) -> None:
    """Kill and restart each node in turn."""
    for member in [*cluster.members.values()]:
        await cluster.crash(member)
        await asyncio.sleep(_DOWNTIME)
        await cluster.restart(member)
        await asyncio.sleep(0.2)


def lose_power_at(kind: str) -> FaultScript:
    """Return a fault script that cuts each node's power as it sends a message of type `kind`.

    If the node sends none soon, it loses power anyway.
    """

    async def plan(cluster: Cluster) -> None:
        for member in [*cluster.members.values()]:
            sent = First(1, Sent(member.id, kind), rules.PASS)
            with cluster.network.rule(sent, what=f"{member.id} loses power as it sends {kind}"):
                await wait_briefly(sent.reached)
                await cluster.lose_power(member)
            await asyncio.sleep(_DOWNTIME)
            await cluster.restart(member)
            await asyncio.sleep(0.1)

    return plan


async def lose_power_in_a_write(cluster: Cluster) -> None:
    """Send each node messages, and cut its power between a write and its fsync, if it uses its disk."""
    for member in _TEARS * [*cluster.members.values()]:
        # several keys, so that the node owns one
        bodies = ({"type": "send", "key": f"{number} torn", "msg": 1} for number in range(6))
        calls = (cluster.call(member, body, 1.0) for body in bodies)
        sending = asyncio.gather(*calls, return_exceptions=True)
        await wait_for_write(cluster, member)
        await cluster.lose_power(member)
        await cluster.restart(member)
        await sending


@dataclass(frozen=True)
class Sent:
    """A predicate that matches one node's messages of one type."""

    node: str
    kind: str

    def __call__(self, message: Message) -> bool:
        return message.src == self.node and message.type == self.kind


async def wait_briefly(event: asyncio.Event) -> None:
    """Wait for an event, but give up soon, because some correct programs never trigger it."""
    await wait_at_most(event, 0.5)


async def unreliable_network(cluster: Cluster) -> None:
    """Drop, delay and duplicate messages among nodes and services for a few seconds."""
    rule = rules.chain(rules.lose(0.15), rules.duplicate(0.2, 0.3), rules.delay(0, 0.01))

    def unreliable(message: Message, random: Random) -> Sequence[float]:
        return rule(message, random) if between_servers(message) else rules.PASS

    with cluster.network.rule(unreliable, what=f"between servers, {rules.describe(rule)}"):
        await asyncio.sleep(_UNRELIABLE_TIME)
