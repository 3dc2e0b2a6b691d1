"""Restarting nodes from a chosen disk state: an empty disk, or the state at each crash point."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from typing import Any

from autograder.maelstrom.stores import Sequential
from autograder.suites.gossip.harness.calls import call, forget_calls, forget_replies
from autograder.suites.storage.harness.crash_simulation import (
    files_of,
    power_failures,
    record_steps,
)
from autograder.testkit import Cluster, Member, Services, SimulatedDisk

_DRAIN = 1.0  # seconds after which no message of the old group is in flight


async def new_group(
    cluster: Cluster, program: str, size: int, gap: float = 0.0, seq_kv: Sequential | None = None
) -> list[Member]:
    """Kill all nodes, and start a group with empty disks and empty services, `gap` seconds apart.

    The new nodes reuse the names, because the handout guarantees that they are n1, n2 and so on.
    """
    await cluster.crash(*cluster.members.values())
    await asyncio.sleep(_DRAIN)
    cluster.trace.faults_since = cluster.engine.now
    forget_calls(cluster)
    Services(cluster, seq_kv=seq_kv)
    names = tuple(f"n{number}" for number in range(1, size + 1))
    for name in names:
        if member := cluster.members.get(name):
            member.disk, member.program.peers = SimulatedDisk(), names
            await cluster.restart(member)
        else:
            await cluster.start(program, name, names)
        await asyncio.sleep(gap)
    return [cluster.members[name] for name in names]


async def each_crash_point(
    cluster: Cluster, node: Member, body: dict[str, Any]
) -> AsyncIterator[str]:
    """Send a request, then restart the node from the disk state at each of its crash points.

    Each crash point is tried as a kill, and then as a power loss unless that leaves files that were
    already tried. After each restart, this yields a description of the crash point.
    """
    began = cluster.engine.now
    with record_steps(node.disk) as steps:
        await call(cluster, node, body)
    tried = set()
    for after_kill, when in steps:
        [after_power_loss] = power_failures(after_kill, cluster.random, 1)
        for disk in (after_kill, after_power_loss):
            if disk is after_power_loss and files_of(disk) in tried:
                continue
            tried.add(files_of(disk))
            await cluster.crash(node)
            node.disk.become(disk)
            forget_replies(cluster, began)
            await cluster.restart(node)
            yield str(when)
