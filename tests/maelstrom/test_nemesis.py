"""Tests that each fault is injected, has only its intended effect, and is always healed."""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Callable
from itertools import pairwise
from pathlib import Path
from random import Random
from typing import Any

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster import Cluster
from autograder.cluster.member import Member
from autograder.cluster.runner.variants import Test
from autograder.cluster.trace import Message
from autograder.maelstrom.nemesis import FAULTS, Targets, run_nemesis
from autograder.maelstrom.partitions import PARTITIONS, Links, drop_links, majorities_ring
from autograder.maelstrom.services import SERVICES, Services
from tests.helpers import run_on, write_root

PROGRAM = """
from dataclasses import dataclass

from labs.node import Message, Node, Request, handler


@dataclass(frozen=True)
class CountOk(Message):
    lives: int
    asked: int


@dataclass(frozen=True)
class Count(Request[CountOk]):
    pass


@dataclass(frozen=True)
class Tick(Message):
    pass


class Counting(Node):
    \"\"\"Sends ten ticks per second to its peers and a service, and counts its starts on disk.\"\"\"

    def __init__(self) -> None:
        self.asked = 0
        with self.disk.open("lives", "ab") as file:
            file.write(b".")

    @handler
    async def count(self, request: Count) -> CountOk:
        self.asked += 1
        with self.disk.open("lives") as file:
            return CountOk(len(file.read()), self.asked)

    @handler
    async def tick(self, message: Tick) -> None:
        pass

    async def main(self) -> None:
        import asyncio
        while True:
            for peer in (*self.peers, "lin-kv"):
                if peer != self.id:
                    self.send(peer, Tick())
            await asyncio.sleep(0.1)
"""
NAMES = ("n1", "n2", "n3", "n4", "n5")
INTERVAL = 1.0
LEAST = 4  # minimum injections of a fault in ten seconds


@pytest.fixture
def root(tmp_path: Path) -> Path:
    """A solution directory with the counting node."""
    return write_root(tmp_path, {"gossip/counting.py": PROGRAM})


def passes(root: Path, test: Test, seed: int = 1) -> None:
    """Run a cluster test and assert that it passes."""
    outcome = run_on(root, test, seed, host="inline")
    assert outcome.verdict is Verdict.PASS, outcome.seen


async def start_targets(cluster: Cluster, number: int = 5) -> Targets:
    services = Services(cluster)
    names = NAMES[:number]
    nodes = [await cluster.start("gossip/counting.py:Counting", name, names) for name in names]
    return Targets(cluster, nodes, services, {})


def kinds(cluster: Cluster) -> Counter[str]:
    """Count the trace events by kind."""
    return Counter(event.kind for event in cluster.trace.events)


def assert_healed(cluster: Cluster, targets: Targets) -> None:
    assert not cluster.network._installed
    assert not targets.busy
    for node in targets.nodes:
        assert node.running
        assert not node.paused
        assert node.slowness == 0


async def count(cluster: Cluster, node: Member) -> dict[str, Any]:
    reply: dict[str, Any] = await cluster.call(node, {"type": "count"}, 1.0)
    return reply


# The kind of trace event that each fault causes, if it is not "drop".
TRACE_EVENTS = {
    "kill": "crash",
    "power": "crash",
    "pause": "pause",
    "slow": "slow",
    "duplicate": "cut",
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("name", FAULTS)
@pytest.mark.parametrize("seed", [1, 2])
def test_each_fault(root: Path, name: str, seed: int) -> None:
    """The fault is injected several times and appears in the trace. Afterward all nodes reply."""

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        async with run_nemesis(targets, [FAULTS[name]], INTERVAL):
            await asyncio.sleep(10)
        assert_healed(cluster, targets)
        assert targets.fault_counts[name] >= LEAST
        assert kinds(cluster)[TRACE_EVENTS.get(name, "drop")] >= targets.fault_counts[name]
        for node in targets.nodes:
            await count(cluster, node)

    passes(root, test, seed)


@pytest.mark.parametrize("seed", range(4))
def test_all_faults_at_once(root: Path, seed: int) -> None:
    """Overlapping faults are all injected, and do not undo each other."""

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        async with run_nemesis(targets, list(FAULTS.values()), INTERVAL):
            await asyncio.sleep(20)
        assert_healed(cluster, targets)
        assert all(targets.fault_counts.values())
        for node in targets.nodes:
            events = [e.kind for e in cluster.trace.events if e.node == node.id]
            turns = [kind for kind in events if kind in ("crash", "start", "pause", "resume")]
            after = {"crash": "start", "pause": "resume"}
            assert all(after.get(a, b) == b for a, b in pairwise(turns))
            await count(cluster, node)

    passes(root, test, seed)


async def fail_under(targets: Targets, name: str) -> None:
    """Raise an exception while a fault is active."""
    async with run_nemesis(targets, [FAULTS[name]], 1000.0):
        await asyncio.sleep(1)
        assert targets.fault_counts[name] == 1
        raise ZeroDivisionError


@pytest.mark.parametrize("name", FAULTS)
def test_faults_are_healed_after_a_failure(root: Path, name: str) -> None:
    """An active fault is healed even if the test fails or is canceled."""

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        with pytest.raises(ZeroDivisionError):
            await fail_under(targets, name)
        assert_healed(cluster, targets)
        with pytest.raises(TimeoutError):
            async with asyncio.timeout(1), run_nemesis(targets, [FAULTS[name]], 1000.0):
                await asyncio.sleep(100)
        assert_healed(cluster, targets)
        assert targets.fault_counts[name] == 2

    passes(root, test)


def test_exception_in_a_fault_is_raised(root: Path) -> None:
    """The exception is raised on exit, and the other faults are still healed."""

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)

        def broken(targets: Targets, random: Random) -> None:
            raise ZeroDivisionError

        faults = [type(FAULTS["kill"])("broken", broken), FAULTS["kill"]]
        with pytest.raises(ZeroDivisionError):
            async with run_nemesis(targets, faults, 1000.0):
                await asyncio.sleep(1)
        assert_healed(cluster, targets)

    passes(root, test)


def test_kill_keeps_the_disk(root: Path) -> None:
    """A killed node keeps its disk but loses its memory."""

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        for node in targets.nodes:
            assert (await count(cluster, node))["asked"] == 1
        async with run_nemesis(targets, [FAULTS["kill"]], INTERVAL):
            await asyncio.sleep(10)
        lives = 0
        for node in targets.nodes:
            reply = await count(cluster, node)
            assert reply["lives"] == node.starts
            assert reply["asked"] == (2 if node.starts == 1 else 1)
            lives += node.starts
        assert lives > len(targets.nodes)

    passes(root, test)


def test_client_messages_are_unaffected(root: Path) -> None:
    names = [name for name in FAULTS if name not in ("kill", "power", "pause", "slow")]

    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        async with run_nemesis(targets, [FAULTS[name] for name in names], INTERVAL):
            for n in range(100):
                await asyncio.sleep(0.1)
                await cluster.call(targets.nodes[n % 5], {"type": "count"}, 0.01)

    passes(root, test)


@pytest.mark.slow
def test_only_the_services_fault_affects_services(root: Path) -> None:
    async def test(cluster: Cluster) -> None:
        targets = await start_targets(cluster)
        for name in ("services", *PARTITIONS):
            before = len(cluster.trace.events)
            async with run_nemesis(targets, [FAULTS[name]], INTERVAL):
                await asyncio.sleep(10)
            lost = [
                event.message
                for event in cluster.trace.events[before:]
                if event.kind == "drop" and event.message is not None
            ]
            assert lost
            for message in lost:
                assert (message.dest in SERVICES) == (name == "services")

    passes(root, test)


# ---- which links are cut -------------------------------------------------------------------------


def senders_to(links: Links, names: tuple[str, ...], node: str) -> set[str]:
    """Return the nodes that can reach `node`, including itself."""
    return {name for name in names if (name, node) not in links}


@pytest.mark.parametrize("number", [2, 3, 4, 5, 25])
@pytest.mark.parametrize("name", PARTITIONS)
def test_shapes(name: str, number: int) -> None:
    """Every shape except the ring of two nodes cuts a link, and none cuts a node from itself."""
    names = tuple(f"n{n + 1}" for n in range(number))
    for seed in range(50):
        random = Random(seed)
        links = PARTITIONS[name](random.sample(names, number), random)
        assert bool(links) == ((name, number) != ("partition-majorities-ring", 2))
        assert all(src != dest and {src, dest} <= set(names) for src, dest in links)
        assert (name == "one-way") <= all((dest, src) not in links for src, dest in links)


def sides(name: str, number: int, seed: int = 1) -> list[int]:
    """Return the sizes of the groups that a shape creates."""
    names = tuple(f"n{n + 1}" for n in range(number))
    random = Random(seed)
    links = PARTITIONS[name](random.sample(names, number), random)
    return sorted({len(senders_to(links, names, node)) for node in names})


def test_group_sizes() -> None:
    assert sides("partition-one", 5) == [1, 4]
    assert sides("partition-minority-third", 9) == [3, 6]
    assert sides("partition-majority", 5) == [2, 3]
    assert sides("partition-majority", 4) == [1, 3]


@pytest.mark.parametrize("number", [3, 4, 5, 9])
def test_ring_of_majorities(number: int) -> None:
    """Every node receives from a bare majority, and no two from the same one."""
    names = tuple(f"n{n + 1}" for n in range(number))
    senders = [senders_to(majorities_ring(list(names), Random(1)), names, node) for node in names]
    assert {len(each) for each in senders} == {number // 2 + 1}
    assert len(set(map(frozenset, senders))) == number
    assert all(node in each for node, each in zip(names, senders, strict=True))


def test_partition_description() -> None:
    rule: Callable[[Message, Random], Any] = drop_links(
        frozenset({("n1", "n3"), ("n2", "n3"), ("n1", "n4"), ("n2", "n4"), ("n4", "n1")})
    )
    assert rule.what == (  # type: ignore[attr-defined]
        "n4 cannot reach n1; n1, n2 cannot reach n3, n4"
    )
