"""Scenarios in which two requests, or a peer's reply and a request, reach a node in the same step."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable
from typing import Any

from autograder.checkers.calls import succeeded
from autograder.maelstrom.driver import new_client
from autograder.maelstrom.workload import Request
from autograder.suites.gossip.checks.anomalies import isolation
from autograder.suites.gossip.checks.broadcast_contract import BroadcastContract
from autograder.suites.gossip.harness.calls import call
from autograder.suites.gossip.harness.outages import next_message
from autograder.suites.gossip.scenarios.broadcast import try_broadcast
from autograder.suites.gossip.scenarios.broadcast_faults import UNUSED_MESSAGE
from autograder.suites.gossip.scenarios.log import Script
from autograder.suites.gossip.scenarios.transactions import run_txn, wait_for_value
from autograder.suites.support.scenarios import scripts
from autograder.suites.support.scenarios.races import closing_unstarted, race
from autograder.testkit import GAPS, Cluster, Member, Run, cases

_ROUND_TRIP = 0.005  # seconds for a peer to receive a message, sync its disk and reply
_DEADLINE = 10.0  # seconds for an update to reach every node
_UNUSED_KEY = 2 * 10**6


async def race_requests(run: Run, request: Request) -> None:
    """Send the first node pairs of equal requests. The workload's checker judges the results."""
    one, two = new_client(run, 0), new_client(run, 0)
    for gap in cases(run.cluster, GAPS):
        both = (client.do(run.workload, request) for client in (one, two))
        await race(run.cluster, run.nodes[0], gap, *both)


async def race_log_updates(script: Script) -> None:
    """Race two sends to one key, and then the commits of their offsets.

    The checker judges the results. A node may reject a request that conflicts with another (rule 5).
    """
    cluster, node = script.run.cluster, script.run.nodes[0]
    clients = script.clients[0], script.clients[-1]  # both talk to `node`
    for gap in cases(cluster, GAPS):
        key = f"race {gap}"
        sends = (
            script.attempt(client, "send", key, UNUSED_MESSAGE + 2 * gap + n)
            for n, client in enumerate(clients)
        )
        sent = await race(cluster, node, gap, *sends)
        offsets = sorted((send.result for send in sent if succeeded(send)), reverse=True)
        commits = (
            script.attempt(client, "commit_offsets", {key: offset})
            for client, offset in zip(clients, offsets, strict=False)
        )
        await race(cluster, node, gap, *commits)
        await script.ask(clients[0], "list_committed_offsets", (key,))


async def check_racing_transactions(cluster: Cluster, node: Member, serializable: bool) -> None:
    """Check that two transactions on one node see no intermediate write, and not both each other's.

    If they must be `serializable`, one of them must see the other's write.
    """
    allowed: list[list[int | None]] = [[None, 1], [2, None]]
    if not serializable:
        allowed.append([None, None])
    for gap in cases(cluster, GAPS):
        key = _UNUSED_KEY + gap
        txns = [[["r", key, None], ["w", key, -value], ["w", key, value]] for value in (1, 2)]
        calls = (call(cluster, node, {"type": "txn", "txn": txn}) for txn in txns)
        seen = [reply["txn"][0][2] for reply in await race(cluster, node, gap, *calls)]
        if seen not in allowed:
            raise isolation(cluster).broken(
                f"{node.id} received the transactions {txns[0]} and {txns[1]} together, and their reads "
                f"of the new key returned {seen}; expected {' or '.join(map(str, allowed))}",
                involved=[node.id],
            )


async def _race_with_reply(
    cluster: Cluster, node: Member, gap: int, first: Awaitable[Any], second: Awaitable[Any]
) -> list[Any]:
    """Run two updates, so that the second reaches `node` with the peers' replies about the first."""
    with closing_unstarted(first, second):
        await asyncio.sleep(_ROUND_TRIP)  # until the messages about earlier updates are handled
        earlier = asyncio.ensure_future(first)
        await next_message(cluster, node, within=1.0)
        async with cluster.one_step(node, gap):
            await asyncio.sleep(_ROUND_TRIP)
            later = asyncio.ensure_future(second)
            await asyncio.sleep(_ROUND_TRIP)
    return list(await asyncio.gather(earlier, later))


async def check_broadcast_as_sender_ends(cluster: Cluster) -> None:
    """Check that a message spreads if it arrives just as the delivery of the previous one completes."""
    node, contract = cluster.members["n1"], BroadcastContract(cluster, _DEADLINE)
    for gap in cases(cluster, GAPS):
        messages = [5 * UNUSED_MESSAGE + 2 * gap + n for n in range(2)]
        broadcasts = (try_broadcast(cluster, node.id, message) for message in messages)
        with scripts.script(cluster):
            scripts.log_step(cluster, f"n1 receives broadcast({messages[0]}), and may forward it")
            scripts.log_step(
                cluster, f"n1 receives broadcast({messages[1]}) together with any replies"
            )
            await _race_with_reply(cluster, node, gap, *broadcasts)
            await contract.eventually(contract.check_state)


async def check_write_as_sender_ends(cluster: Cluster) -> None:
    """Check that a write reaches n2 if it arrives just as the replication of the previous one completes."""
    node = cluster.members["n1"]
    for gap in cases(cluster, GAPS):
        key = 2 * _UNUSED_KEY + 2 * gap
        first = call(cluster, node, {"type": "txn", "txn": [["w", key, 1]]})
        await _race_with_reply(
            cluster, node, gap, first, run_txn(cluster, node.id, ["w", key + 1, 2])
        )
        await wait_for_value(cluster, "n2", key + 1, 2)
