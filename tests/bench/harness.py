"""The harness that runs benchmarks on a cluster, counts node steps and measures CPU time."""

from __future__ import annotations

import os
import resource
import tempfile
import time
from collections.abc import Callable, Coroutine
from pathlib import Path
from typing import Any, TypeVar

import psutil

from autograder.base.catalog import GIVEN
from autograder.cluster import Cluster
from autograder.cluster.hosts.base import Host, NodeHandle, ReportHandler
from autograder.cluster.runner.runs import Runner
from autograder.cluster.runner.settings import Settings
from labs.node.disk import Perform
from labs.node.hosts.control import Report, Start

ResultT = TypeVar("ResultT")
ROOT = Path(__file__).parent / "root"
_NO_TIMEOUT = 3_000.0  # virtual seconds; longer than any benchmark


class MeteredHost:
    """A wrapper around a `Host` that counts its nodes' steps and times their starts."""

    def __init__(self, host: Host) -> None:
        self._host = host
        self.name, self.virtual, self.faults = host.name, host.virtual, host.faults
        self.steps = 0  # the number of reports handled
        self.starts: list[float] = []  # seconds from each `spawn` call to the node's first report

    def spawn(self, start: Start, absorb: ReportHandler, perform: Perform) -> NodeHandle:
        """Spawn a node, and record the time until its first report has been handled."""
        began, started = time.perf_counter(), False

        def metered(report: Report) -> None:
            nonlocal started
            absorb(report)
            self.steps += 1
            if not started:
                started = True
                self.starts.append(time.perf_counter() - began)

        return self._host.spawn(start, metered, perform)

    def close(self) -> None:
        self._host.close()


Test = Callable[[Cluster, MeteredHost], Coroutine[Any, Any, ResultT]]


class Harness:
    """A context manager that runs tests, pinned to `core` if one is given.

    On exit it restores the process's CPU affinity.
    """

    def __init__(self, core: int | None, root: Path = ROOT) -> None:
        self._runner = Runner(Settings(root, GIVEN), core)
        self._original_cores = cores()

    def run(self, test: Test[ResultT]) -> ResultT:
        """Run a test on a new cluster and return its result."""
        with tempfile.TemporaryDirectory(prefix="bench-") as folder:
            cluster = self._runner.cluster(1, Path(folder))
            meter = MeteredHost(cluster.host)
            cluster.host = meter
            try:
                return cluster.run(test(cluster, meter))
            finally:
                cluster.close()

    def __enter__(self) -> Harness:
        return self

    def __exit__(self, *error: object) -> None:
        self._runner.close()
        pin(self._original_cores)


def ping_pong(calls: int) -> Test[float]:
    """Build a test in which one node calls another `calls` times. It returns steps per CPU second."""

    async def test(cluster: Cluster, meter: MeteredHost) -> float:
        server = await cluster.start("chatter/nodes.py:Ponger")
        client = await cluster.start("chatter/nodes.py:Pinger", dest=server.id, times=calls)
        began, before = cpu_seconds(), meter.steps
        await cluster.until(lambda: bool(client.printed()), _NO_TIMEOUT)
        return (meter.steps - before) / (cpu_seconds() - began)

    return test


def cpu_seconds() -> float:
    """Return the CPU time of this process and its descendants (zygotes and nodes).

    When they share one core they keep it busy, so this equals the real time on an idle machine, and
    unlike real time it excludes other load.
    """
    descendants = psutil.Process().children(recursive=True)
    return time.process_time() + sum(map(_process_cpu_seconds, descendants))


def _process_cpu_seconds(process: psutil.Process) -> float:
    """Return a process's CPU time, with a resolution of 1 ns on Linux and 10 ms elsewhere."""
    try:
        return int(Path(f"/proc/{process.pid}/schedstat").read_text().split()[0]) / 1e9
    except FileNotFoundError:
        times = process.cpu_times()
        return float(times.user + times.system)


def children_cpu_seconds() -> float:
    """Return the total CPU time of the child processes that have exited."""
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def cores() -> list[int]:
    """Return the cores that this process may use, or an empty list if the system cannot report them."""
    return sorted(os.sched_getaffinity(0)) if hasattr(os, "sched_getaffinity") else []


def pin(to: list[int]) -> None:
    """Pin this process to the given cores. An empty list changes nothing."""
    if to:
        os.sched_setaffinity(0, to)


def first_core() -> int | None:
    """Return the first usable core, or None if the system does not support pinning."""
    return next(iter(cores()), None)
