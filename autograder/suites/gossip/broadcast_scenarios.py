"""Fault scripts, scenarios and performance checks shared by the broadcast tests."""

from __future__ import annotations

import asyncio
import itertools
from collections import Counter
from collections.abc import Awaitable, Callable, Collection

from autograder.checkers import Operation
from autograder.cluster.rules import Rule
from autograder.maelstrom.driver import new_client
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.workload import Request
from autograder.suites.gossip.outages import long_outage
from autograder.suites.gossip.restarts import each_crash_point
from autograder.testing import (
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
    Violation,
    drive,
    rules,
)
from labs.node import RPCError

_EVENT_TIMEOUT = 1.0  # seconds to wait for an optional event, such as a disk write
UNUSED_MESSAGE = 10**9  # larger than any message of the workload
_EXTREME_MESSAGES = (2**32, -1)
_MESSAGES_PER_NODE = 30
_MESSAGES_PER_SIDE = 12
_DOWNTIME = 0.4  # seconds
_BROADCAST_INTERVAL = 0.25  # seconds between broadcasts under continuous load
_BURST_INTERVAL = 0.01  # seconds between broadcasts that are meant to share a batch
_ONE_WAY_TIME = 7.0  # seconds during which a node can receive but not send
_PARTITION_TIME = 60.0  # seconds
_SURVIVOR_DEADLINE = 60.0  # seconds to converge after a permanent crash

FaultScript = Callable[[Cluster], Awaitable[None]]


async def run_broadcast(cluster: Cluster, program: str, load: Load, *plans: FaultScript) -> Run:
    """Run the broadcast workload while executing the fault scripts in `plans` in order."""

    async def run_scripts() -> None:
        await asyncio.sleep(0.5)
        for plan in plans:
            await plan(cluster)

    return await drive(cluster, Broadcast(), program, load, meanwhile=run_scripts)


def with_rule(rule: Rule, what: str, load: Load, *plans: FaultScript) -> FaultScript:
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


# --- fault scripts ---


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
    """Crash each node between a write and its fsync, in three rounds.

    The first two rounds cut the power. The third only kills the process, which keeps the unsynced
    data. Every restart is followed by another power loss.
    """
    for crash in (cluster.lose_power, cluster.lose_power, cluster.crash):
        for member in servers(cluster):
            await wait_for_write(cluster, member)
            await crash(member)
            await cluster.restart(member)
            await asyncio.sleep(0.1)
            await cluster.lose_power(member)
            await cluster.restart(member)


async def read(cluster: Cluster, node: Member | str) -> set[int]:
    """Return the messages that a node knows."""
    return set((await cluster.call(node, {"type": "read"}))["messages"])


async def _check_all_know(cluster: Cluster, messages: Collection[int], story: str) -> None:
    """Wait ten seconds, and check that every node knows these acknowledged messages."""
    await asyncio.sleep(10.0)
    for member in servers(cluster):
        missing = sorted({*messages} - await read(cluster, member))
        assert not missing, (
            f"a read of {member.id} lacked message {missing[0]} ten seconds after the last fault; "
            f"expected every acknowledged message ({len(missing)} of {len(messages)} missing). {story}"
        )


async def check_resends_after_restart(cluster: Cluster, outage: float = _PARTITION_TIME) -> None:
    """Check that a restarted node propagates the messages that it acknowledged in a long partition."""
    node = servers(cluster)[0]
    async with long_outage(cluster, node, outage):
        acknowledged = [
            message
            for message in _EXTREME_MESSAGES
            if await try_broadcast(cluster, node.id, message)
        ]
        await cluster.lose_power(node)
        await cluster.restart(node)
    story = f"{node.id} acknowledged it during a long partition, and then lost power."
    await _check_all_know(cluster, acknowledged, story)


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
                assert not invented, (
                    f"a read of {node.id} returned message {min(invented)}, which no client sent. "
                    f"It had crashed {when} while it was handling the broadcast of {torn}"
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
    story = f"During a partition, {node.id} crashed {when}, acknowledged it, and lost power twice."
    await _check_all_know(cluster, [following], story)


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
    await asyncio.wait([crashed], timeout=_EVENT_TIMEOUT)
    crashed.cancel()
    request.cancel()
    await cluster.lose_power(node)
    await cluster.restart(node)
    if await try_broadcast(cluster, node.id, UNUSED_MESSAGE + 1):
        story = (
            f"{node.id} was sent {UNUSED_MESSAGE}, lost power, and acknowledged the missing "
            "message after its restart."
        )
        await _check_all_know(cluster, [UNUSED_MESSAGE + 1], story)


async def check_merge_after_isolation(cluster: Cluster) -> None:
    """Check that nodes converge after each accepted the same number of messages in isolation."""
    names = [*cluster.members]
    with cluster.network.partition(*([name] for name in names)):
        acknowledged = [
            message
            for message in range(UNUSED_MESSAGE, UNUSED_MESSAGE + _MESSAGES_PER_NODE * len(names))
            if await try_broadcast(cluster, names[message % len(names)], message)
        ]
    story = f"Each node was sent {_MESSAGES_PER_NODE} messages while it was partitioned from all others."
    await _check_all_know(cluster, acknowledged, story)


async def check_merge_after_split(cluster: Cluster) -> None:
    """Check that the two sides of a partition converge without any further broadcasts."""
    names, acknowledged = [*cluster.members], []
    sides = names[: len(names) // 2], names[len(names) // 2 :]
    with cluster.network.partition(*sides):
        for message in range(UNUSED_MESSAGE, UNUSED_MESSAGE + 2 * _MESSAGES_PER_SIDE):
            side = sides[message % 2]
            if await try_broadcast(cluster, side[message // 2 % len(side)], message):
                acknowledged.append(message)
            await asyncio.sleep(0.2)
        await asyncio.sleep(2.0)
    story = f"Each side of a partition was sent {_MESSAGES_PER_SIDE} messages."
    await _check_all_know(cluster, acknowledged, story)


async def check_loss_inside_burst(cluster: Cluster) -> None:
    """Check that nodes recover a lost message whose predecessor and successor arrive together."""
    acknowledged, numbers = [], itertools.count(UNUSED_MESSAGE // 2)

    async def broadcast_next(node: str) -> None:
        if await try_broadcast(cluster, node, message := next(numbers)):
            acknowledged.append(message)
        await asyncio.sleep(_BURST_INTERVAL)

    for node in cluster.members:
        await broadcast_next(node)
        with cluster.network.cut([node], others(cluster, node)):
            await broadcast_next(node)
        await broadcast_next(node)
    story = "Each node was sent three messages, and could not reach its peers during the second."
    await _check_all_know(cluster, acknowledged, story)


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
            assert not late, (
                f"a read of {lacking[0]} lacked message {message} ten seconds after the last fault; "
                f"expected every acknowledged message. {origin} acknowledged it while {isolated} "
                "was partitioned, and clients have broadcast a new message every "
                f"{_BROADCAST_INTERVAL:g} s since"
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
    try:
        await cluster.call(node, {"type": "broadcast", "message": message})
    except RPCError:
        return False
    return True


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
    """Wait for an event, but give up soon, because some correct programs never trigger it."""
    try:
        async with asyncio.timeout(_EVENT_TIMEOUT):
            await event.wait()
    except TimeoutError:
        pass


# --- convergence ---


async def crash_busiest_while_it_forwards(run: Run) -> None:
    """Broadcast a last message, and crash the busiest node after it has reached only half the nodes."""
    cluster, busiest = run.cluster, _busiest(run.cluster)
    *rest, origin = others(cluster, busiest.id)
    with cluster.network.cut([busiest.id], rest[::2]):
        client = new_client(run, run.load.node_names.index(origin))
        await client.do(run.workload, Request("broadcast", (UNUSED_MESSAGE,)))
        await asyncio.sleep(1.0)
        await cluster.crash(busiest)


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
                raise Violation(
                    f"a read of {node} {observed} {_SURVIVOR_DEADLINE:g} s after the last broadcast "
                    f"and crash; expected message {missing.args[0]}, which {missing.node} "
                    f"acknowledged at {(missing.returned or 0) / 1e6:.3f} s. Neither node has crashed",
                    [missing, last],
                )
            await asyncio.sleep(5.0)


def _last_crash(cluster: Cluster) -> float:
    return max(member.ended_at or 0 for member in servers(cluster)) / 1e6


def succeeded(operation: Operation) -> bool:
    """Return whether an operation got a reply other than an error."""
    return operation.returned is not None and operation.error is None


# --- performance ---


def check_performance(run: Run, messages: float, median: float, longest: float) -> None:
    """Check the history, the messages per operation, and the latencies in milliseconds.

    Only messages between nodes count. The latencies are Maelstrom's `stable-latencies`: the time from
    when a message is first known to the last read that lacks it. No single operation may take longer
    than `longest` either.
    """
    stats = run.check()
    run.cluster.count_rounds()
    sent = messages_per_operation(run, stats["acknowledged-count"])
    assert sent <= messages, (
        f"nodes sent each other {sent:.2f} messages per operation; expected at most {messages:g}"
    )
    latencies = stats["stable-latencies"]
    for which, quantile, limit in (
        ("median", 0.5, median),
        ("maximum", 1.0, longest),
    ):
        assert latencies[quantile] <= limit, (
            f"the {which} broadcast latency was {latencies[quantile]:.1f} ms; "
            f"expected at most {limit:g} ms"
        )
    _check_response_times(run, longest)


def messages_per_operation(run: Run, told: int) -> float:
    """Return the number of messages between nodes per client operation.

    `told` is the number of acknowledged broadcasts. On average, half of the operations are
    broadcasts. If a seed draws more, the divisor is `2 * told`, so that the program is not
    penalized.
    """
    sent = run.net()["servers"]
    return float(min(sent["msgs-per-op"], sent["send-count"] / (2 * max(told, 1))))


def _check_response_times(run: Run, limit: float) -> None:
    """Check that every operation got a reply within `limit` milliseconds."""
    for op in run.operations:
        if op.returned is None or op.returned - op.invoked > 1000 * limit:
            raise Violation(
                f"{op.node} received {op} at {op.invoked / 1e6:.3f} s and {_describe_response(op)}; "
                f"expected a reply within {limit:g} ms without faults",
                [op],
            )


def _describe_response(operation: Operation) -> str:
    if operation.returned is None:
        return "did not reply"
    return f"replied after {(operation.returned - operation.invoked) / 1000:.0f} ms"


def busiest_since(cluster: Cluster, since: float) -> tuple[str, int]:
    """Return the node that sent the most messages to servers after `since` seconds, and its count."""
    sent = Counter(
        event.message.src
        for event in cluster.trace.events
        if event.now >= since * 1e6
        and event.kind == "send"
        and event.message is not None
        and between_servers(event.message)
    )
    return (sent.most_common(1) or [("n1", 0)])[0]
