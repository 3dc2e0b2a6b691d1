"""The check that a log makes a commit durable even if a killed process had already written it."""

from __future__ import annotations

import asyncio
from contextlib import suppress

from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.harness.calls import attempt
from autograder.suites.gossip.scenarios.log import RECOVERY_TIME
from autograder.testkit import DIE, GO, Cluster, CrashDecision, FileAccess, Member
from labs.node import RPCError

_ROUNDS = 3  # a power loss sometimes keeps the unsynced data


async def check_retried_commit(cluster: Cluster) -> None:
    """Check that a commit survives a power loss if its first attempt ended in a kill."""
    for number in range(_ROUNDS):
        with suppress(RPCError):  # other checks cover availability
            await _retry_commit(cluster, f"retried {number}")


async def _retry_commit(cluster: Cluster, key: str) -> None:
    nodes = [*cluster.members.values()]
    node = nodes[0]
    offset = (await cluster.call(node, {"type": "send", "key": key, "msg": 0}))["offset"]
    commit = {"type": "commit_offsets", "offsets": {key: offset}}
    kills = [DIE]

    def kill_before_fsync(access: FileAccess) -> CrashDecision:
        return kills.pop() if kills and access.event == "disk.fsync" else GO

    cluster.on_file(kill_before_fsync)
    await attempt(cluster, node, commit)
    kills.clear()
    if not (killed := [each for each in nodes if not each.running]):
        return  # the program does not sync its own disk for a commit
    await _recover(cluster, killed, key)
    await cluster.call(node, commit)
    await cluster.lose_power(*nodes)
    await _recover(cluster, nodes, key)
    listed = await cluster.call(node, {"type": "list_committed_offsets", "keys": [key]})
    if listed["offsets"].get(key) != offset:
        raise req.LOG_SURVIVES.broken(
            f"{node.id} listed {listed['offsets']} after a power loss; expected offset {offset} for "
            f"{key!r}. {killed[0].id} was killed just before an fsync during that commit, and "
            f"{node.id} acknowledged the client's retry. Data that a killed process wrote is "
            "readable, but not durable until synced",
            involved=[node.id, killed[0].id],
        )


async def _recover(cluster: Cluster, nodes: list[Member], key: str) -> None:
    await cluster.restart(*nodes)
    if not await attempt(cluster, "n1", {"type": "list_committed_offsets", "keys": [key]}):
        await asyncio.sleep(RECOVERY_TIME)
