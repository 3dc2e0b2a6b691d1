"""Scripted scenarios and convergence checks shared by the broadcast tests."""

from __future__ import annotations

import asyncio
import itertools

from autograder.checkers.calls import succeeded
from autograder.maelstrom.driver import new_client
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.workload import Request
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.broadcast_contract import BroadcastContract
from autograder.suites.gossip.harness.calls import attempt, call, last_reply
from autograder.suites.gossip.harness.outages import long_outage
from autograder.suites.gossip.harness.restarts import each_crash_point
from autograder.suites.gossip.scenarios.broadcast_faults import (
    EVENT_TIMEOUT,
    UNUSED_MESSAGE,
    others,
    servers,
)
from autograder.testkit import Cluster, Member, Run
from labs.node import RPCError

_MESSAGES_PER_NODE = 30
_MESSAGES_PER_SIDE = 12
_BROADCAST_INTERVAL = 0.25  # seconds between broadcasts under continuous load
_BURST_INTERVAL = 0.01  # seconds between broadcasts that are meant to share a batch
_ONE_WAY_TIME = 7.0  # seconds during which a node can receive but not send
_PARTITION_TIME = 60.0  # seconds
_SURVIVOR_DEADLINE = 60.0  # seconds to converge after a permanent crash


async def read(cluster: Cluster, node: Member | str) -> set[int]:
    """Return the messages that a node knows."""
    return set((await call(cluster, node, {"type": "read"}))["messages"])


async def _check_all_know(cluster: Cluster, *steps: str) -> None:
    await BroadcastContract(cluster, patience=10.0).verify_at_deadline(*steps)


async def check_resends_after_restart(cluster: Cluster, outage: float = _PARTITION_TIME) -> None:
    """Check that a restarted node propagates the messages that it acknowledged in a long partition."""
    node = servers(cluster)[0]
    async with long_outage(cluster, node, outage):
        for message in (4 * UNUSED_MESSAGE, 4 * UNUSED_MESSAGE + 1):
            await try_broadcast(cluster, node.id, message)
        await cluster.lose_power(node)
        await cluster.restart(node)
    story = f"during a long partition, {node.id} receives two broadcasts and loses power"
    await _check_all_know(cluster, story)


async def check_crash_points(cluster: Cluster) -> None:
    """Crash a partitioned node at each disk operation of a broadcast, and check its recovery.

    It must know no message that nobody sent, and the next message that it acknowledges must survive two
    more power losses.
    """
    node, torn, following = servers(cluster)[0], UNUSED_MESSAGE + 123_456_789, 3 * UNUSED_MESSAGE
    with cluster.network.partition([node.id], others(cluster, node.id)):
        try:
            sent = {torn, *await read(cluster, node)}
            async for when in each_crash_point(
                cluster, node, {"type": "broadcast", "message": torn}
            ):
                invented = await read(cluster, node) - sent - {following}
                if invented:
                    raise req.VALID_READ.broken(
                        f"a read of {node.id} returned message {min(invented)}, which no client sent. "
                        f"It had crashed {when} while it was handling the broadcast of {torn}",
                        involved=[node.id],
                        rejected=last_reply(cluster, node.id),
                    )
                if not await try_broadcast(cluster, node.id, following):
                    continue
                for _ in range(2):
                    await cluster.lose_power(node)
                    await cluster.restart(node)
                if following not in await read(cluster, node):
                    break  # it has ten seconds after the partition to return the message
            else:
                return
        except RPCError:
            return  # it may reject requests during the partition
    story = f"{node.id} acknowledges broadcast({following}), and loses power twice"
    await _check_all_know(cluster, f"during a partition, {node.id} crashes {when}", story)


async def check_broadcast_after_crash(cluster: Cluster) -> None:
    """Check that a message spreads if its node had just crashed while forwarding the previous one."""
    node = servers(cluster)[0]
    encoded = str(UNUSED_MESSAGE).encode()
    crashed = cluster.crash_sending(
        node, lambda sent: between_servers(sent) and encoded in bytes(sent.line)
    )
    request = asyncio.create_task(
        cluster.call(node, {"type": "broadcast", "message": UNUSED_MESSAGE})
    )
    await asyncio.wait([crashed], timeout=EVENT_TIMEOUT)
    crashed.cancel()
    request.cancel()
    await cluster.lose_power(node)
    await cluster.restart(node)
    if await try_broadcast(cluster, node.id, UNUSED_MESSAGE + 1):
        await _check_all_know(
            cluster,
            f"{node.id} receives broadcast({UNUSED_MESSAGE}), and loses power",
            f"{node.id} restarts, and acknowledges broadcast({UNUSED_MESSAGE + 1})",
        )


async def check_merge_after_isolation(cluster: Cluster) -> None:
    """Check that nodes converge after each accepted the same number of messages in isolation."""
    names = [*cluster.members]
    with cluster.network.partition(*([name] for name in names)):
        for message in range(UNUSED_MESSAGE, UNUSED_MESSAGE + _MESSAGES_PER_NODE * len(names)):
            await try_broadcast(cluster, names[message % len(names)], message)
    await _check_all_know(cluster, f"each node receives {_MESSAGES_PER_NODE} messages in isolation")


async def check_merge_after_split(cluster: Cluster) -> None:
    """Check that the two sides of a partition converge without any further broadcasts."""
    names = [*cluster.members]
    sides = names[: len(names) // 2], names[len(names) // 2 :]
    with cluster.network.partition(*sides):
        for message in range(UNUSED_MESSAGE, UNUSED_MESSAGE + 2 * _MESSAGES_PER_SIDE):
            side = sides[message % 2]
            await try_broadcast(cluster, side[message // 2 % len(side)], message)
            await asyncio.sleep(0.2)
        await asyncio.sleep(2.0)
    story = f"each side of a partition receives {_MESSAGES_PER_SIDE} messages"
    await _check_all_know(cluster, story)


async def check_loss_inside_burst(cluster: Cluster) -> None:
    """Check that nodes recover a lost message whose predecessor and successor arrive together."""
    numbers = itertools.count(UNUSED_MESSAGE // 2)

    async def broadcast_next(node: str) -> None:
        await try_broadcast(cluster, node, next(numbers))
        await asyncio.sleep(_BURST_INTERVAL)

    for node in cluster.members:
        await broadcast_next(node)
        with cluster.network.cut([node], others(cluster, node)):
            await broadcast_next(node)
        await broadcast_next(node)
    story = "each node receives three messages, and cannot reach its peers during the second"
    await _check_all_know(cluster, story)


async def check_catch_up_under_load(cluster: Cluster) -> None:
    """Check that nodes catch up after a partition even while new broadcasts keep arriving."""
    first, *busy, isolated = cluster.members
    rest, numbers = others(cluster, isolated), itertools.count(2 * UNUSED_MESSAGE)

    async def broadcast_next() -> None:
        new = next(numbers)
        await try_broadcast(cluster, busy[new % len(busy)], new)
        await asyncio.sleep(_BROADCAST_INTERVAL)

    async def check_spreads(origin: str, message: int) -> None:
        lacking, end = [*cluster.members], cluster.now + 10.0
        while lacking:
            late = cluster.now >= end
            if message in await read(cluster, lacking[0]):
                del lacking[0]
                continue
            if late:
                raise req.DELIVERED.broken(
                    f"a read of {lacking[0]} lacked message {message} ten seconds after the last fault; "
                    f"expected every acknowledged message. {origin} acknowledged it while {isolated} "
                    "was partitioned, and clients have broadcast a new message every "
                    f"{_BROADCAST_INTERVAL:g} s since",
                    involved=[lacking[0], origin],
                    rejected=last_reply(cluster, lacking[0]),
                )
            await broadcast_next()

    with cluster.network.cut([isolated], rest):
        accepted = await try_broadcast(cluster, isolated, message := next(numbers))
        end = cluster.now + _ONE_WAY_TIME
        while cluster.now < end:
            await broadcast_next()
    if accepted:
        await check_spreads(isolated, message)
    with cluster.network.partition([isolated], rest):
        accepted = await try_broadcast(cluster, first, message := next(numbers))
        await asyncio.sleep(1.0)
    if accepted:
        await check_spreads(first, message)


async def try_broadcast(cluster: Cluster, node: str, message: int) -> bool:
    """Broadcast a message and return whether the node acknowledged it. During a fault, it need not."""
    return await attempt(cluster, node, {"type": "broadcast", "message": message})


async def check_survivors(run: Run) -> None:
    """Check that the running nodes eventually know every message that one of them acknowledged."""
    cluster = run.cluster
    running = [node.id for node in run.nodes if node.running]
    acknowledged = [
        op
        for op in run.operations
        if op.node in running and op.name == "broadcast" and succeeded(op)
    ]
    deadline = max(cluster.now - run.load.calm, _last_crash(cluster)) + _SURVIVOR_DEADLINE
    for node in running:
        reader = new_client(run, run.load.node_names.index(node))
        while True:
            late, name = cluster.now >= deadline, reader.id
            await reader.do(run.workload, Request("read", ()))
            last = cluster.history.last(name)
            known = set(last.result) if succeeded(last) else set()
            missing = next((op for op in acknowledged if op.args[0] not in known), None)
            if missing is None:
                break
            if late:
                observed = f"lacked message {missing.args[0]}" if succeeded(last) else "failed"
                raise req.SURVIVORS_LEARN.broken(
                    f"a read of {node} {observed} {_SURVIVOR_DEADLINE:g} s after the last broadcast "
                    f"and crash; expected message {missing.args[0]}, which {missing.node} "
                    f"acknowledged at {(missing.returned or 0) / 1e6:.3f} s. Neither node has crashed",
                    [missing, last],
                    involved=[node, missing.node],
                )
            await asyncio.sleep(5.0)


def _last_crash(cluster: Cluster) -> float:
    return max(member.ended_at or 0 for member in servers(cluster)) / 1e6
