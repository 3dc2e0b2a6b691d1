"""What the tests of broadcasts share: a load, what happens to nodes meanwhile, and what it may cost."""

from __future__ import annotations

import asyncio
import itertools
from collections import Counter
from collections.abc import Awaitable, Callable

from autograder.checkers.history import Operation
from autograder.cluster import Cluster, rules
from autograder.cluster.member import Member
from autograder.cluster.rules import Rule
from autograder.cluster.trace import Message
from autograder.gossip.drive import Run, drive
from autograder.gossip.latency import between_servers
from autograder.gossip.load import Load
from autograder.gossip.workloads.broadcast import Broadcast
from autograder.suites.gossip.moments import deaths
from autograder.suites.messages import First
from autograder.violation import Violation
from labs.node import RPCError

ANSWER = 1.0  # seconds to wait for what need not come: an acknowledgement, or a write to a file
LAST = 10**9  # a message that no load has
ALONE = 30  # messages that each node is told while it is alone
HALVES = 12  # messages that each half of the nodes is told
DOWN = 0.4  # seconds that a node is down
BUSY = 0.25  # seconds from one message to the next, if there is to be no silence
UNHEARD = 7.0  # seconds that a node hears the others, and they do not hear it
APART = 60.0  # seconds that a node is cut off

Plan = Callable[[Cluster], Awaitable[None]]


async def put(cluster: Cluster, program: str, load: Load, *plans: Plan) -> Run:
    """Put a load on nodes of a program, and meanwhile carry plans out, one after the other."""

    async def carry_out() -> None:
        await asyncio.sleep(0.5)
        for plan in plans:
            await plan(cluster)

    return await drive(cluster, Broadcast(), program, load, meanwhile=carry_out)


def under(rule: Rule, what: str, load: Load, *plans: Plan) -> Plan:
    """Plans that are carried out while a rule of the network is at work: as long as the load is on."""

    async def plan(cluster: Cluster) -> None:
        end = cluster.now + load.time_limit
        with cluster.network.rule(rule, what=what):
            for each in plans:
                await each(cluster)
            await asyncio.sleep(max(0.0, end - cluster.now))

    return plan


def servers(cluster: Cluster) -> list[Member]:
    """The nodes."""
    return list(cluster.members.values())


def others(cluster: Cluster, node: str) -> list[str]:
    """The names of the other nodes."""
    return [name for name in cluster.members if name != node]


def among_servers(rule: Rule) -> Rule:
    """A rule for messages between nodes alone."""
    what = f"between servers, {rules.describe(rule)}"
    return rules.described(
        what,
        lambda message, random: rule(message, random) if between_servers(message) else rules.PASS,
    )


# --- plans ------------------------------------------------------------------------------------------


async def cut_each_off(cluster: Cluster) -> None:
    """Cut every node off from the others for a while, one after the other."""
    for name in cluster.members:
        with cluster.network.partition([name], others(cluster, name)):
            await asyncio.sleep(0.6)
        await asyncio.sleep(0.2)


async def cut_each_one_way(cluster: Cluster) -> None:
    """Let every node reach nobody for a while, and then be reached by nobody."""
    for name in cluster.members:
        with cluster.network.cut([name], others(cluster, name)):
            await asyncio.sleep(0.4)
        with cluster.network.cut(others(cluster, name), [name]):
            await asyncio.sleep(0.4)


async def crash_each(cluster: Cluster) -> None:
    """Kill every node, or take the power from it, and start it again."""
    for member in servers(cluster):
        await (cluster.crash if cluster.random.random() < 0.5 else cluster.lose_power)(member)
        await asyncio.sleep(DOWN)
        await cluster.restart(member)
        await asyncio.sleep(0.2)


async def pause_each(cluster: Cluster) -> None:
    """Let every node stand still for a while."""
    for member in servers(cluster):
        await cluster.pause(member)
        await asyncio.sleep(0.5)
        await cluster.resume(member)


async def lose_power_when_acknowledged(cluster: Cluster) -> None:
    """Take the power from every node at the moment when it, cut off, acknowledges a message."""
    for member in servers(cluster):
        told = First(1, Acknowledgement(member.id), rules.PASS)
        with (
            cluster.network.partition([member.id], others(cluster, member.id)),
            cluster.network.rule(told, what=f"{member.id} loses power when it acknowledges"),
        ):
            await happens(told.reached)
            await cluster.lose_power(member)
            await asyncio.sleep(DOWN)
        await cluster.restart(member)
        await asyncio.sleep(0.2)


async def lose_the_busiest(cluster: Cluster) -> None:
    """Kill the node that the others have exchanged most messages with, for good."""
    await asyncio.sleep(0.5)
    talk = Counter(
        name
        for event in cluster.trace.events
        if event.kind == "send" and event.message and between_servers(event.message)
        for name in (event.message.src, event.message.dest)
    )
    [(name, _)] = talk.most_common(1) or [("n1", 0)]
    await cluster.crash(cluster.members[name])


class Acknowledgement:
    """Whether a message is one of this node's that acknowledges a broadcast."""

    def __init__(self, node: str) -> None:
        self._node = node

    def __call__(self, message: Message) -> bool:
        return message.src == self._node and message.type == "broadcast_ok"


async def lose_power_in_writes(cluster: Cluster) -> None:
    """End nodes when they have written, and have not made sure that it is on the disk.

    Some lose power. Others are killed, which loses nothing; and lose power later, which may.
    """
    for strike in (cluster.lose_power, cluster.lose_power, cluster.crash):
        for member in servers(cluster):
            await written(member)
            await strike(member)
            await cluster.restart(member)
            await asyncio.sleep(0.1)
            await cluster.lose_power(member)
            await cluster.restart(member)


async def must_tell_after_a_start(cluster: Cluster) -> None:
    """What a node took while it was cut off, and before it crashed, it tells without being asked again."""
    told, rest = servers(cluster)[0], others(cluster, servers(cluster)[0].id)
    with cluster.network.partition([told.id], rest):
        await cluster.call(told, {"type": "broadcast", "message": LAST})
        await cluster.lose_power(told)
        await cluster.restart(told)
        await asyncio.sleep(APART)
    await asyncio.sleep(10.0)
    for member in servers(cluster):
        known = (await cluster.call(member, {"type": "read"}))["messages"]
        assert LAST in known, (
            f"{told.id} took the message {LAST} while it was cut off, and was started again; ten seconds "
            f"after the cut, {member.id} lacks it"
        )


async def must_invent_nothing(cluster: Cluster) -> None:
    """A node that dies at any moment of taking a message knows none afterwards that nobody sent."""
    node, message = servers(cluster)[0], LAST + 123_456_789
    with cluster.network.partition([node.id], others(cluster, node.id)):
        try:
            told = {message, *(await cluster.call(node, {"type": "read"}))["messages"]}
            async for when in deaths(cluster, node, {"type": "broadcast", "message": message}):
                known = (await cluster.call(node, {"type": "read"}))["messages"]
                invented = sorted({*known} - told)
                assert not invented, (
                    f"{node.id} died {when}, as it was told the message {message}; now it knows "
                    f"{invented[0]}, which nobody sent"
                )
        except RPCError:
            return  # it may refuse what it cannot do while it is cut off


async def must_keep_what_follows_a_death(cluster: Cluster) -> None:
    """What a node takes alone after it died at any moment outlives two more losses of power."""
    node, message = servers(cluster)[0], 3 * LAST
    with cluster.network.partition([node.id], others(cluster, node.id)):
        try:
            when = await death_that_costs(cluster, node, message)
        except RPCError:
            return  # it may refuse what it cannot do while it is cut off
    if when is not None:
        await asyncio.sleep(10.0)
        assert message in (await cluster.call(node, {"type": "read"}))["messages"], (
            f"{node.id}, cut off, died {when}; then it took the message {message} and lost its power "
            "twice. Ten seconds after the cut it lacks that message"
        )


async def death_that_costs(cluster: Cluster, node: Member, message: int) -> str | None:
    """The first moment of a death after which a node does not show a message that it takes next."""
    async for when in deaths(cluster, node, {"type": "broadcast", "message": message + 1}):
        await cluster.call(node, {"type": "broadcast", "message": message})
        for _ in range(2):
            await cluster.lose_power(node)
            await cluster.restart(node)
        if message not in (await cluster.call(node, {"type": "read"}))["messages"]:
            return when
    return None


async def must_know_what_is_told_next(cluster: Cluster) -> None:
    """What a node is told right after it died in the middle of a message is no less known than others."""
    node = servers(cluster)[0]
    told = str(LAST).encode()
    struck = cluster.crash_sending(
        node, lambda sent: between_servers(sent) and told in bytes(sent.line)
    )
    telling = asyncio.create_task(cluster.call(node, {"type": "broadcast", "message": LAST}))
    await asyncio.wait([struck], timeout=ANSWER)
    struck.cancel()
    telling.cancel()
    await cluster.lose_power(node)
    await cluster.restart(node)
    await cluster.call(node, {"type": "broadcast", "message": LAST + 1})
    await asyncio.sleep(10.0)
    for member in servers(cluster):
        known = (await cluster.call(member, {"type": "read"}))["messages"]
        assert LAST + 1 in known, (
            f"{node.id} lost its power while it was told {LAST}; started again, it took {LAST + 1}, which "
            f"{member.id} lacks ten seconds later"
        )


async def must_know_what_all_were_told(cluster: Cluster) -> None:
    """Nodes that were told equally many messages while each was alone know all of them in the end."""
    told: set[int] = set()
    with cluster.network.partition(*([member.id] for member in servers(cluster))):
        for message in range(LAST, LAST + ALONE * len(cluster.members)):
            member = servers(cluster)[message % len(cluster.members)]
            await cluster.call(member, {"type": "broadcast", "message": message})
            told.add(message)
    await asyncio.sleep(10.0)
    for member in servers(cluster):
        known = (await cluster.call(member, {"type": "read"}))["messages"]
        lacking = sorted(told.difference(known))
        assert not lacking, (
            f"each node was told {ALONE} messages while it was alone; ten seconds later {member.id} "
            f"lacks {len(lacking)} of {len(told)}"
        )


async def must_know_what_both_sides_were_told(cluster: Cluster) -> None:
    """What two halves were told while they were apart all know in the end, though nothing new is told."""
    nodes = servers(cluster)
    half = len(nodes) // 2
    told = range(LAST, LAST + 2 * HALVES)
    sides = nodes[:half], nodes[half:]
    with cluster.network.partition(*([member.id for member in side] for side in sides)):
        for message in told:
            side = sides[message % 2]
            body = {"type": "broadcast", "message": message}
            await cluster.call(side[message // 2 % len(side)], body)
            await asyncio.sleep(0.2)
        await asyncio.sleep(2.0)
    await asyncio.sleep(10.0)
    for member in nodes:
        known = (await cluster.call(member, {"type": "read"}))["messages"]
        lacking = sorted({*told}.difference(known))
        assert not lacking, (
            f"two halves of the nodes were apart, and each was told {HALVES} messages; ten seconds after "
            f"that {member.id} lacks {len(lacking)} of all"
        )


async def must_catch_up_while_told_more(cluster: Cluster) -> None:
    """What a cut has kept from others they learn in time, though the talk among them never stops."""
    first, *busy, lone = cluster.members
    rest, numbers = others(cluster, lone), itertools.count(2 * LAST)

    async def talk() -> None:
        new = next(numbers)
        await takes(cluster, busy[new % len(busy)], new)
        await asyncio.sleep(BUSY)

    async def must_spread(told: str, message: int) -> None:
        lacking, end = [*cluster.members], cluster.now + 10.0
        while lacking:
            late = cluster.now >= end
            if message in (await cluster.call(lacking[0], {"type": "read"}))["messages"]:
                del lacking[0]
                continue
            assert not late, (
                f"{told} took the message {message} while {lone} was cut off; ten seconds after the "
                f"cut, in which a new one was told every {BUSY:g} s, {lacking[0]} lacks it"
            )
            await talk()

    with cluster.network.cut([lone], rest):
        taken = await takes(cluster, lone, message := next(numbers))
        end = cluster.now + UNHEARD
        while cluster.now < end:
            await talk()
    if taken:
        await must_spread(lone, message)
    with cluster.network.partition([lone], rest):
        taken = await takes(cluster, first, message := next(numbers))
        await asyncio.sleep(1.0)
    if taken:
        await must_spread(first, message)


async def takes(cluster: Cluster, node: str, message: int) -> bool:
    """Tell a node a message; whether it took it, which it need not while something goes wrong."""
    try:
        await cluster.call(node, {"type": "broadcast", "message": message})
    except RPCError:
        return False
    return True


async def written(member: Member) -> None:
    """Wait until a node has written to a file, and does not know yet that it has."""
    write = asyncio.Event()
    member.disk.before = lambda operation: write.set() if operation.verb == "append" else None
    await happens(write)
    member.disk.before = None


async def happens(event: asyncio.Event) -> None:
    """Wait until something happens, but not for long: other programs do without it."""
    try:
        async with asyncio.timeout(ANSWER):
            await event.wait()
    except TimeoutError:
        pass


# --- promises ---------------------------------------------------------------------------------------


def must_hold_among_survivors(run: Run) -> None:
    """Raise unless nodes that are up at the end know what any of them has acknowledged."""
    up = {node.id for node in run.nodes if node.running}
    done = [each for each in run.operations if each.node in up]
    told = [each for each in done if each.name == "broadcast" and succeeded(each)]
    for read in done:
        if read.invoked < run.quiet:
            continue
        known = set(read.result) if succeeded(read) else set()
        for each in told:
            if each.args[0] not in known:
                raise Violation(
                    f"{read.node} lacks message {each.args[0]} at the end, although {each.node} took it at "
                    f"{(each.returned or 0) / 1e6:.3f} s and is up, as {read.node} is",
                    [each, read],
                )


def succeeded(operation: Operation) -> bool:
    """Whether an operation had an answer that is no error."""
    return operation.returned is not None and operation.error is None


# --- costs ------------------------------------------------------------------------------------------


def must_be_cheap(run: Run, messages: float, median: float, longest: float) -> None:
    """Raise unless all was well, and it took at most so many messages, and so many milliseconds.

    The messages are those between nodes, for each operation. The times are Maelstrom's `stable-latencies`:
    from when a message is known until the last read that lacks it. No operation may take longer itself.
    """
    figures = run.must_hold()
    run.cluster.count_rounds()
    sent = messages_per_operation(run, figures["acknowledged-count"])
    assert sent <= messages, (
        f"nodes sent each other {sent:.2f} messages for each operation; "
        f"at most {messages:g} are allowed"
    )
    latencies = figures["stable-latencies"]
    for which, quantile, most in (("half of the", 0.5, median), ("all", 1.0, longest)):
        assert latencies[quantile] <= most, (
            f"after {latencies[quantile]:.1f} ms reads still lacked messages that were known; "
            f"{which} messages must be everywhere within {most:g} ms"
        )
    must_answer(run, longest)


def messages_per_operation(run: Run, told: int) -> float:
    """The messages between nodes for each operation.

    Half of the operations are broadcasts, more or less: a program does not pay for a draw of more of them.
    """
    sent = run.net()["servers"]
    return float(min(sent["msgs-per-op"], sent["send-count"] / (2 * max(told, 1))))


def must_answer(run: Run, most: float) -> None:
    """Raise unless every operation was answered within so many milliseconds."""
    for each in run.operations:
        if each.returned is None or each.returned - each.invoked > 1000 * most:
            raise Violation(
                f"{each.node} was asked {each} at {each.invoked / 1e6:.3f} s and {took(each)}; "
                f"on a whole network {most:g} ms are allowed",
                [each],
            )


def took(operation: Operation) -> str:
    """How long an operation took."""
    if operation.returned is None:
        return "did not answer"
    return f"answered after {(operation.returned - operation.invoked) / 1000:.0f} ms"


def sent_since(cluster: Cluster, since: float) -> int:
    """How many messages the busiest node has sent others since a time in seconds."""
    sent = Counter(
        event.message.src
        for event in cluster.trace.events
        if event.now >= since * 1e6
        and event.kind == "send"
        and event.message is not None
        and between_servers(event.message)
    )
    return max(sent.values(), default=0)
