"""The distinction between a counter that has miscounted and one whose reads are only stale."""

from __future__ import annotations

import asyncio

from autograder.suites.gossip import requirements as req
from autograder.testkit import Cluster, Member, Requirement
from labs.node import RPCError

_MARKER = 1_000_000  # exceeds the sum of any test's additions
_POLLS = 10  # one per second


async def diagnose_count(
    cluster: Cluster, value: object, least: int, crashed: bool = True
) -> Requirement:
    """Return the requirement that a wrong total breaks.

    The total may be stale, unless the same error remains in reads that include a later addition at
    every node.
    """
    if not isinstance(value, int):
        return req.CURRENT_TOTAL
    nodes = [node for node in cluster.members.values() if node.running]
    try:
        for number, node in enumerate(nodes, start=1):
            await cluster.call(node, {"type": "add", "delta": _MARKER}, _POLLS)
            if not await _converges(cluster, nodes, value + number * _MARKER):
                return req.CURRENT_TOTAL
    except RPCError:
        return req.CURRENT_TOTAL
    return req.ADDITION_SURVIVES if crashed and value < least else req.COUNTED_ONCE


async def _converges(cluster: Cluster, nodes: list[Member], total: int) -> bool:
    for _ in range(_POLLS):
        replies = [await cluster.call(node, {"type": "read"}, _POLLS) for node in nodes]
        if all(reply.get("value") == total for reply in replies):
            return True
        await asyncio.sleep(1.0)
    return False
