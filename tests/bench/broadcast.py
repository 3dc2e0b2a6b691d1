"""The running time of the largest Maelstrom challenge: 25 nodes, 100 operations per second for 20 s."""

from __future__ import annotations

import time
from statistics import median

from autograder.base.catalog import REPOSITORY
from autograder.cluster import Cluster
from autograder.maelstrom.driver import drive
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.workloads.broadcast import Broadcast
from tests.bench.harness import Harness, MeteredHost, Test, cpu_seconds
from tests.bench.results import Row, at_most

PROGRAMS = {
    "3d": "gossip/broadcast_fast.py:FastBroadcast",
    "3e": "gossip/broadcast_few.py:FewBroadcast",
}
CHALLENGE = Load(nodes=25, rate=100, time_limit=20, latency=0.1)


def measure(quick: bool) -> list[Row]:
    """Measure the real time to run and check the reference solutions in virtual time."""
    rounds = 1 if quick else 3
    with Harness(None, REPOSITORY / "solutions") as harness:
        return [
            measure_program(harness, name, program, rounds) for name, program in PROGRAMS.items()
        ]


def measure_program(harness: Harness, name: str, program: str, rounds: int) -> Row:
    """Return the median of `rounds` runs of one program."""
    samples = [harness.run(challenge(program)) for _ in range(rounds)]
    real, cpu, steps = (median(column) for column in zip(*samples, strict=True))
    note = f"{steps:,.0f} steps, {cpu:.1f} s of CPU time"
    return Row(f"challenge {name}, 20 virtual s", real, "s", at_most(3.0), note)


def challenge(program: str) -> Test[tuple[float, float, float]]:
    """Build a test that returns its real time, its CPU time and its number of steps."""

    async def test(cluster: Cluster, meter: MeteredHost) -> tuple[float, float, float]:
        began, before = time.perf_counter(), cpu_seconds()
        run = await drive(cluster, Broadcast(), program, CHALLENGE)
        run.check()
        return time.perf_counter() - began, cpu_seconds() - before, float(meter.steps)

    return test
