"""The cost of starting a node, compared with starting an interpreter that imports the node library.

A forked node shares its zygote's memory, but Python writes a reference count into every object that it
uses. The kernel therefore copies over a thousand pages before a node's first report. Those page faults
are spread over the whole start, and their cost depends on the machine, so the limit is a ratio.
"""

from __future__ import annotations

import shutil
import subprocess
import sys
import tempfile
from functools import partial
from pathlib import Path
from statistics import median
from typing import Any

import psutil

from autograder.base.catalog import REPOSITORY
from autograder.cluster import Cluster
from tests.bench.harness import (
    ROOT,
    Harness,
    MeteredHost,
    children_cpu_seconds,
    cpu_seconds,
    first_core,
)
from tests.bench.results import Row, at_most, interleave, ratio

WORD_COUNT = {"$load": "mapreduce/apps/word_count.py:WordCount"}
NODES: dict[str, tuple[str, dict[str, Any]]] = {
    "a small node": ("chatter/nodes.py:Ponger", {}),
    "a MapReduce worker": (
        "mapreduce/worker.py:Worker",
        {"coordinator": "c", "app": WORD_COUNT, "folder": "."},
    ),
}
STARTS = 30  # in a round; the kernel counts the time of ended processes in units of 10 ms
LIMIT = 0.15


def measure(quick: bool) -> list[Row]:
    """Measure the CPU time to start and crash each kind of node, in all processes together."""
    with (
        tempfile.TemporaryDirectory(prefix="bench-") as folder,
        Harness(first_core(), copy_programs(Path(folder))) as harness,
    ):
        tests = [partial(time_starts, *node) for node in NODES.values()]
        interpreter, *samples = interleave(
            2 if quick else 7, time_interpreter, *(partial(harness.run, test) for test in tests)
        )
    return [
        Row(
            f"start of {name} / an interpreter",
            ratio(seconds, interpreter),
            "times",
            at_most(LIMIT),
            f"{1e3 * median(seconds):.1f} ms, {1e3 * median(interpreter):.0f} ms of CPU time",
        )
        for name, seconds in zip(NODES, samples, strict=True)
    ]


def copy_programs(folder: Path) -> Path:
    """Copy the programs into `folder` without cached bytecode, as in a submission."""
    ignore = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT, folder, ignore=ignore, dirs_exist_ok=True)
    shutil.copytree(REPOSITORY / "solutions/mapreduce", folder / "mapreduce", ignore=ignore)
    return folder


def time_interpreter() -> float:
    """Return the CPU time of a new interpreter that imports the node library."""
    before = children_cpu_seconds()
    subprocess.run([sys.executable, "-c", "import labs.node"], cwd=REPOSITORY, check=True)
    return children_cpu_seconds() - before


async def time_starts(
    program: str, options: dict[str, Any], cluster: Cluster, meter: MeteredHost
) -> float:
    """Return the mean CPU time to start and crash a node, once its program has been compiled."""
    await cluster.crash(await cluster.start(program, **options))
    before = cpu_seconds_with_ended_nodes()
    for _ in range(STARTS):
        await cluster.crash(await cluster.start(program, **options))
    return (cpu_seconds_with_ended_nodes() - before) / STARTS


def cpu_seconds_with_ended_nodes() -> float:
    zygotes = [process.cpu_times() for process in psutil.Process().children()]
    return cpu_seconds() + sum(each.children_user + each.children_system for each in zygotes)
