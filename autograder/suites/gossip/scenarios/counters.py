"""Scenarios shared by the counter tests."""

from __future__ import annotations

import asyncio
from collections.abc import Collection, Sequence
from contextlib import nullcontext, suppress
from dataclasses import replace
from random import Random

from autograder.cluster import seeds
from autograder.maelstrom.driver import new_client, run_load
from autograder.maelstrom.partitions import drop_links, links_between, links_from
from autograder.maelstrom.services import SERVICES
from autograder.maelstrom.stores import Sequential
from autograder.maelstrom.workload import Request
from autograder.suites.gossip import requirements as req
from autograder.suites.gossip.checks.counter_contract import CounterContract
from autograder.suites.gossip.checks.lost_additions import diagnose_count
from autograder.suites.gossip.harness.calls import call
from autograder.suites.gossip.harness.outages import OUTAGE, extend_message_limit, long_outage
from autograder.suites.gossip.harness.restarts import each_crash_point, new_group
from autograder.suites.support.scenarios.scripts import log_step, script
from autograder.testkit import Cluster, First, Member, Message, Run, rules, within
from labs.node import RPCError

CALM = 10.0  # recovery time in seconds, as in Maelstrom
# exceeds the sum of the unacknowledged additions, so they cannot mask its loss
_LARGE_DELTA = 1_000


async def add_at(run: Run, number: int, times: int) -> None:
    """Add 1 repeatedly at the node with index `number`."""
    client = new_client(run, number)
    for _ in range(times):
        await client.do(run.workload, Request("add", (1,)))


async def add_while_isolated(run: Run, crash: bool = False) -> None:
    """Add a large amount at each node in turn, while it can reach no other node and no service.

    With `crash`, the node loses power as soon as it has replied or timed out. After its restart it
    receives another addition, and the services' replies to it are lost for one second.
    """
    for number, node in enumerate(run.nodes):
        others = {*run.load.node_names, *run.services.names} - {node.id}
        isolation = drop_links(links_between([node.id], others))
        with run.cluster.network.rule(isolation, what=f"{node.id} is isolated"):
            await new_client(run, number).do(run.workload, Request("add", (_LARGE_DELTA,)))
            if crash:
                await run.cluster.lose_power(node)
            else:
                await new_client(run, number).do(run.workload, Request("read", ()))
                await asyncio.sleep(1.0)  # any gossip about the addition is lost
        if crash:
            lost_replies = drop_links(links_from(run.services.names, [node.id]))
            with run.cluster.network.rule(
                lost_replies, what=f"service replies to {node.id} are lost"
            ):
                await run.cluster.restart(node)
                more = Request("add", (_LARGE_DELTA,))
                adding = asyncio.create_task(new_client(run, number).do(run.workload, more))
                await asyncio.sleep(1.0)
            await adding


async def add_while_gossip_is_late(run: Run) -> None:
    """Keep adding at one node, while all gossip is so late that it lacks the newest additions."""
    names, client = run.load.node_names, new_client(run, 0)
    extend_message_limit(run, 2.0)

    def late(message: Message, random: Random) -> Sequence[float]:
        return (0.25,) if message.src in names and message.dest in names else rules.PASS

    with run.cluster.network.rule(late, what="messages between nodes take 250 ms"):
        for _ in range(15):
            await client.do(run.workload, Request("add", (_LARGE_DELTA,)))
            await asyncio.sleep(0.1)


async def add_while_store_unreachable(
    run: Run, seconds: float = 1.0, nodes: int | None = None
) -> None:
    """Add a large amount at each node while its service requests are lost, then while the replies are.

    If `nodes` is given, only that many nodes take part.
    """
    for number, node in enumerate(run.nodes[:nodes]):
        for links in (
            links_from([node.id], run.services.names),
            links_from(run.services.names, [node.id]),
        ):
            with run.cluster.network.rule(
                drop_links(links), what=f"one-way partition between {node.id} and the services"
            ):
                client = new_client(run, number)
                adding = asyncio.create_task(
                    client.do(run.workload, Request("add", (_LARGE_DELTA,)))
                )
                await asyncio.sleep(seconds)
            await adding


async def _try_add(cluster: Cluster, node: Member, delta: int) -> None:
    with suppress(RPCError):
        await cluster.call(node, {"type": "add", "delta": delta}, CALM)


async def check_count_recovered(cluster: Cluster, program: str) -> None:
    """Check that a node counts both of two equal additions if it loses power between them.

    The store's replies are lost for two seconds after the restart.
    """
    [node] = await new_group(cluster, program, 1)
    await _try_add(cluster, node, 5)
    await cluster.lose_power(node)
    with cluster.network.rule(
        drop_links(links_from(SERVICES, [node.id])), what="service replies are lost"
    ):
        await cluster.restart(node)
        second = asyncio.create_task(_try_add(cluster, node, 5))
        await asyncio.sleep(2.0)
    await second
    await CounterContract(cluster, CALM).verify_at_deadline(
        "in a new group of one node, n1 receives add(5), loses power and restarts",
        "n1 receives add(5), while the store's replies are lost for 2 s",
    )


async def check_delayed_store_writes(cluster: Cluster, program: str) -> None:
    """Check that additions count even if writes from before and after a crash reach the store late."""
    [node] = await new_group(cluster, program, 1)
    # popped from the end: the writes before and after the crash
    delays, sent = [0.2, 0.15], asyncio.Event()

    def late(message: Message, random: Random) -> Sequence[float]:
        if message.src != node.id or message.type not in ("cas", "write") or not delays:
            return rules.PASS
        sent.set()
        return (delays.pop(),)

    with cluster.network.rule(late, what=f"{node.id}'s writes to the store are delayed"):
        first = asyncio.create_task(_try_add(cluster, node, 5))
        with req.USES_STORE.checking():
            await within(CALM, sent.wait(), f"{node.id} sends a write or a cas for an addition")
        await cluster.lose_power(node)
        await cluster.restart(node)
        await _try_add(cluster, node, 7)
        delays.append(3.0)  # a later write overtakes this one
        for delta in 10, 20:
            await _try_add(cluster, node, delta)
    await first
    await cluster.lose_power(node)  # so that only the store has the count
    await cluster.restart(node)
    await CounterContract(cluster, CALM).verify_at_deadline(
        "in a new group of one node, n1 receives add(5), and loses power while its write is delayed",
        "n1 receives add(7), add(10) and add(20), while two more writes to the store are delayed",
        "n1 loses power and restarts",
    )


async def check_read_after_restart(cluster: Cluster, program: str) -> None:
    """Check that a node's first read after each restart counts the additions at another node."""
    store = Sequential(seeds.stream(cluster.seed, "seq-kv"))
    reader, adder = await new_group(cluster, program, 2, seq_kv=store)
    with suppress(RPCError):
        await call(cluster, reader, {"type": "read"})
    for _ in range(3):
        with script(cluster):
            log_step(cluster, "in a new group of two nodes, n1 serves a read and restarts")
            await cluster.restart(reader)
            log_step(cluster, "n2 receives add(1) 24 times")
            for _ in range(24):
                await _try_add(cluster, adder, 1)
            await asyncio.sleep(CALM)
            # This often happens by chance: for a write and a read of each key.
            store.stale_requests = 3
            await CounterContract(cluster, CALM).check_state(overdue=True)


async def check_long_outage(run: Run, program: str) -> None:
    """Check that two nodes add up the equal additions that each accepted during a long partition."""
    cluster = run.cluster
    extend_message_limit(run, OUTAGE + CALM)
    nodes = await new_group(cluster, program, 2)
    async with long_outage(cluster, nodes[0]):
        for node in nodes:
            await call(cluster, node, {"type": "add", "delta": 5})
    await CounterContract(cluster, CALM).verify_at_deadline(
        "in a new group of two nodes, each receives add(5) during a long partition"
    )


async def check_crash_points(cluster: Cluster, program: str) -> None:
    """Check that an acknowledged addition survives a crash at each disk operation of the next one."""
    [node] = await new_group(cluster, program, 1)
    await call(cluster, node, {"type": "add", "delta": 5})
    async for when in each_crash_point(cluster, node, {"type": "add", "delta": 2}):
        if (await call(cluster, node, {"type": "read"}))["value"] in (5, 7):
            continue
        await asyncio.sleep(CALM)  # until then, a read may be stale
        value = (await call(cluster, node, {"type": "read"}))["value"]
        if value not in (5, 7):
            requirement = await diagnose_count(cluster, value, 5)
            raise requirement.broken(
                f"{node.id} read {value}; expected 5 or 7. In a new group of one node, it had acknowledged "
                f"an addition of 5, and crashed {when} while it was adding 2"
            )


async def check_additions_during_gossip(cluster: Cluster, program: str, kill: bool = False) -> None:
    """Check that no addition is lost if it arrives just as a node sends gossip to a peer.

    With `kill`, the node is also killed at that moment and then restarted.
    """
    # Without the gap, all nodes would gossip at the same moments.
    nodes = await new_group(cluster, program, 3, gap=0.03)
    for node in nodes:
        others = [other.id for other in nodes if other is not node]
        await _add_until_gossip(cluster, node, others, kill)
        with cluster.network.partition([node.id], others) if kill else nullcontext():
            if kill:
                await cluster.restart(node)
            await call(cluster, node, {"type": "add", "delta": 3})
    await CounterContract(cluster, CALM).verify_at_deadline(
        "in a new group, each node in turn receives add(5) until it sends a message to a peer",
        f"that node {'is killed, restarts in a partition and' if kill else 'then'} receives add(3)",
    )


async def _add_until_gossip(
    cluster: Cluster, node: Member, others: Collection[str], kill: bool
) -> None:
    """Add 5 repeatedly until the node sends a message to a peer, and then kill it if `kill` is set."""
    gossip = First(1, lambda message: message.src == node.id and message.dest in others, rules.PASS)

    async def add() -> None:
        while not gossip.reached.is_set():
            await call(cluster, node, {"type": "add", "delta": 5})
            await asyncio.sleep(0.01)

    with cluster.network.rule(gossip, what=f"waiting for {node.id} to message a peer"):
        adding = asyncio.ensure_future(add())
        await asyncio.wait([asyncio.ensure_future(gossip.reached.wait())], timeout=1.0)
        gossip.reached.set()  # some implementations never gossip unprompted
        if kill:
            await cluster.crash(node)
        await asyncio.gather(adding, return_exceptions=kill)


async def run_final_reads(run: Run) -> None:
    """Give the nodes `CALM` seconds to converge, and then perform the workload's final reads."""
    run.load = replace(run.load, time_limit=0.0, calm=CALM)
    await run_load(run)
