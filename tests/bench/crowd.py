"""The CPU time of a node step in a large cluster, relative to a small one.

A step does the same work in both. But every node is a process with its own copy of the pages that it
uses, and among many nodes those have left the processor's caches before its next step. The ratio
therefore depends on the size of the caches, and falls when other programs evict them for both sides.
"""

from __future__ import annotations

import asyncio
from statistics import median

from autograder.cluster import Cluster
from tests.bench.harness import Harness, MeteredHost, Test, cpu_seconds, first_core
from tests.bench.results import Row, at_most, interleave, ratio

FEW, MANY = 3, 50
LIMIT = 3


def measure(quick: bool) -> list[Row]:
    """Measure the CPU time per step while all nodes call each other, pausing between calls."""
    rounds, seconds = (3, 60.0) if quick else (7, 120.0)
    with Harness(first_core()) as harness:
        many, few = interleave(
            rounds,
            lambda: harness.run(chatter(MANY, seconds / MANY)),
            lambda: harness.run(chatter(FEW, seconds / FEW)),
        )
    note = f"{1e6 * median(many):.0f} µs, {1e6 * median(few):.0f} µs"
    label = f"CPU time per step, {MANY} nodes / {FEW}"
    return [Row(label, ratio(many, few), "times", at_most(LIMIT), note)]


def chatter(number: int, seconds: float) -> Test[float]:
    """Build a test that runs `number` nodes for `seconds` and returns the CPU time per step."""

    async def test(cluster: Cluster, meter: MeteredHost) -> float:
        names = tuple(f"n{n}" for n in range(1, number + 1))
        for name in names:
            await cluster.start("chatter/nodes.py:Chatterer", name, names)
        began, before = cpu_seconds(), meter.steps
        await asyncio.sleep(seconds)
        return (cpu_seconds() - began) / (meter.steps - before)

    return test
