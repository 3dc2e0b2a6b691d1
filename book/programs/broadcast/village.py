"""The experiments and figures of the broadcast chapters."""

from __future__ import annotations

import asyncio
from typing import Any

from autograder.cluster import Cluster, rules
from autograder.maelstrom.driver import drive
from autograder.maelstrom.latency import between_servers
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.topology import TOPOLOGIES
from autograder.maelstrom.workloads.broadcast import Broadcast
from book.figures.bars import bars
from book.figures.curve import curve
from book.figures.drawing import captioned, panels
from book.figures.page import Figure, Shown
from book.figures.runs import Run, run
from book.figures.slider import slider
from book.figures.stack import stack
from book.figures.topologies import GRID, TREE, reach

BRANCHES = ("harbor", "market", "church", "mill", "station")
BROADCAST = {"type": "broadcast", "message": 1}
NODES = [f"n{number}" for number in range(1, 26)]
STRATEGIES = {"push": "Push", "pull": "Pull", "both": "PushAndPull"}
COMPARED = {"grid": "grid", "tree": "tree4"}


def no_faults(program: str) -> Run:
    """Broadcast one message among five branches on a healthy network."""

    async def one_broadcast(cluster: Cluster) -> None:
        """A message that is broadcast at the harbor reaches the station."""  # noqa: D401
        neighbors = TOPOLOGIES["line"](list(BRANCHES))
        for name in BRANCHES:
            await cluster.start(program, name, BRANCHES, neighbors=neighbors[name])
        await cluster.call(BRANCHES[0], BROADCAST)
        await asyncio.sleep(0.002)
        assert await _count_informed(cluster, [BRANCHES[-1]]) == 1

    lanes: dict[str, Any] = {name: name for name in BRANCHES}
    return run(one_broadcast, **lanes)


def dead_line(program: str, topology: str = "line", all_links: bool = True) -> Run:
    """Run five branches, and cut the link between church and mill for one second.

    With `all_links`, cut every link between the two sides.
    """
    halves = (BRANCHES[:3], BRANCHES[3:]) if all_links else (BRANCHES[2:3], BRANCHES[3:4])

    async def partitioned_broadcast(cluster: Cluster) -> None:
        """Every acknowledged message eventually reaches every branch."""

        async def partition_briefly() -> None:
            await asyncio.sleep(0.5)
            with cluster.network.partition(*halves):
                await asyncio.sleep(1)

        load = Load(nodes=5, rate=3, time_limit=2, topology=topology, calm=1, names=BRANCHES)
        result = await drive(cluster, Broadcast(), program, load, meanwhile=partition_briefly)
        result.check()

    lanes: dict[str, Any] = {name: name for name in BRANCHES}
    return run(partitioned_broadcast, **lanes)


def storm(*programs: str) -> Figure:
    """Plot how many messages four nodes send for one broadcast, with each program."""
    tenths = range(0, 11, 2)  # of a millisecond
    lines = {program.rpartition(":")[2]: _count_sent(program, tenths) for program in programs}
    title = "Messages that four nodes send for one broadcast"
    return curve(lines, across="milliseconds", up="messages", title=title)


def _count_sent(program: str, tenths: range) -> dict[float, float]:
    """Count the messages sent by each of the given times after the acknowledgment."""
    names = NODES[:4]
    counts: dict[float, float] = {}

    async def one_message(cluster: Cluster) -> None:
        await _start_nodes(cluster, program, names, "total")
        await cluster.call("n1", BROADCAST)
        start = cluster.now
        for tenth in tenths:
            await asyncio.sleep(max(0.0, start + tenth / 10_000 - cluster.now))
            sent = [event.message for event in cluster.trace.events if event.kind == "send"]
            counts[tenth / 10] = sum(each is not None and each.type == "gossip" for each in sent)

    run(one_message).must_pass()
    return counts


async def _start_nodes(
    cluster: Cluster, program: str, names: list[str], topology: str, **options: Any
) -> None:
    """Start the nodes and send them the topology."""
    for name in names:
        await cluster.start(program, name, tuple(names), **options)
    neighbors = TOPOLOGIES[topology](names)
    for name in names:
        await cluster.call(name, {"type": "topology", "topology": neighbors})


def spread(loss: float = 0.0, rounds: int = 12) -> Figure:
    """Plot how one message spreads among 32 nodes that lose a fraction `loss` of their messages."""
    lines = {
        name: _informed_by_round(f"broadcast/rounds.py:{program}", loss, rounds)
        for name, program in STRATEGIES.items()
    }
    title = "How one message spreads among 32 nodes"
    return curve(lines, across="rounds", up="nodes that know it", title=title)


def _informed_by_round(program: str, loss: float, rounds: int, seeds: int = 8) -> dict[int, float]:
    """Return how many nodes know a message after each round, averaged over several runs."""
    names = [f"n{number}" for number in range(1, 33)]
    counts = dict.fromkeys(range(rounds), 0)

    async def one_message(cluster: Cluster) -> None:
        await asyncio.gather(*(cluster.start(program, name, tuple(names)) for name in names))
        if loss:
            cluster.network.rule(between_nodes(loss))
        await cluster.call("n1", BROADCAST)
        start = cluster.now + 0.05
        for number in range(rounds):
            await asyncio.sleep(start + 0.1 * number - cluster.now)
            counts[number] += await _count_informed(cluster, names)

    for seed in range(seeds):
        run(one_message, seed).must_pass()
    return {number: round(count / seeds, 1) for number, count in counts.items()}


def between_nodes(loss: float) -> rules.Rule:
    """Drop a fraction of the messages between nodes, but none of a client's."""
    lossy = rules.lose(loss)
    return rules.described(
        f"{100 * loss:g} % of the messages between nodes are lost",
        lambda message, random: lossy(message, random) if between_servers(message) else rules.PASS,
    )


async def _count_informed(cluster: Cluster, names: list[str]) -> int:
    """Count the nodes that know at least one message."""
    reads = [await cluster.call(name, {"type": "read"}) for name in names]
    return sum(bool(read["messages"]) for read in reads)


def cost(delay: float, topology: str) -> tuple[float, int, int]:
    """Return the messages per operation, and the median and maximum latency in milliseconds."""
    stats: dict[str, Any] = {}

    async def three_seconds_of_load(cluster: Cluster) -> None:
        load = Load(nodes=25, rate=100, time_limit=3, latency=0.1, topology=topology, calm=5)
        program = "broadcast/gathering.py:Batching"
        result = await drive(cluster, Broadcast(), program, load, wait=delay)
        stats.update(result.check())

    run(three_seconds_of_load).must_pass()
    latencies = stats["stable-latencies"]
    return (
        round(stats["net"]["servers"]["msgs-per-op"], 1),
        round(latencies[0.5]),
        round(latencies[1.0]),
    )


def costs() -> Figure:
    """Compare a grid with a tree, with a slider for the batching delay."""
    return slider(
        {
            f"{1000 * seconds:.0f} ms": _compare_topologies(seconds)
            for seconds in (0, 0.05, 0.1, 0.2)
        },
        "batching delay",
    )


def _compare_topologies(delay: float) -> Figure:
    """Compare a grid with a tree at one batching delay."""
    messages: dict[str, float] = {}
    times: dict[str, float] = {}
    for name, topology in COMPARED.items():
        messages[name], times[f"{name}, median"], times[f"{name}, maximum"] = cost(delay, topology)
    return stack(
        bars(messages, target=None, title="Messages per operation", most=40),
        bars(times, target=None, title="Broadcast latency", unit=" ms", most=2500),
    )


def after_a_death() -> Figure:
    """Draw which nodes receive a broadcast from `n1` after `n2` has crashed."""
    frames: dict[str, Shown] = {}
    for name, layout in {"tree": TREE, "grid": GRID}.items():
        reached = _reached_after_crash("broadcast/flood.py:Once", COMPARED[name])
        places = dict(zip(NODES, layout, strict=True))
        heading = f"The {name} reaches {len(reached)} of {len(NODES[2:])} nodes"
        frames[heading] = reach(places, TOPOLOGIES[COMPARED[name]](NODES), "n1", "n2", reached)
    caption = "The crash cuts off n2's descendants (?). The grid has paths around it."
    return captioned("A broadcast from n1 while n2 is down", panels(frames), caption)


def _reached_after_crash(program: str, topology: str) -> list[str]:
    """Return the nodes that know a message five seconds after its broadcast."""
    known: list[str] = []

    async def one_node_crashed(cluster: Cluster) -> None:
        await _start_nodes(cluster, program, NODES, topology)
        await cluster.crash(cluster.members["n2"])
        await cluster.call("n1", BROADCAST)
        await asyncio.sleep(5)
        known.extend([name for name in NODES[2:] if await _count_informed(cluster, [name])])

    run(one_node_crashed).must_pass()
    return known
