"""The startup time of a node, from the request to its first report."""

from __future__ import annotations

import shutil
import tempfile
from pathlib import Path
from statistics import median
from typing import Any

from autograder.base.catalog import REPOSITORY
from autograder.cluster import Cluster
from tests.bench.harness import ROOT, Harness, MeteredHost, first_core
from tests.bench.results import Row, at_most

WORD_COUNT = {"$load": "mapreduce/apps/word_count.py:WordCount"}


def measure(quick: bool) -> list[Row]:
    """Measure the median startup time of a small node and of the reference MapReduce worker."""
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        root = copy_programs(Path(folder))
        with Harness(first_core(), root) as harness:
            small, worker = harness.run(lambda c, m: time_starts(c, m, 10 if quick else 60))
    return [
        Row("start of a small node", 1000 * median(small), "ms", at_most(5)),
        Row("start of a MapReduce worker", 1000 * median(worker), "ms", at_most(5)),
    ]


def copy_programs(folder: Path) -> Path:
    """Copy the programs into `folder` without cached bytecode, as in a submission."""
    ignore = shutil.ignore_patterns("__pycache__")
    shutil.copytree(ROOT, folder, ignore=ignore, dirs_exist_ok=True)
    shutil.copytree(REPOSITORY / "solutions/mapreduce", folder / "mapreduce", ignore=ignore)
    return folder


async def time_starts(
    cluster: Cluster, meter: MeteredHost, rounds: int
) -> tuple[list[float], list[float]]:
    """Start and crash the two kinds of node alternately, and return the startup times of each kind."""

    options: dict[str, Any] = {"coordinator": "c", "app": WORD_COUNT, "folder": "."}

    async def start(program: str, **options: Any) -> float:
        await cluster.crash(await cluster.start(program, **options))
        return meter.starts[-1]

    small, worker = [], []
    for _ in range(rounds):
        small.append(await start("chatter/nodes.py:Ponger"))
        worker.append(await start("mapreduce/worker.py:Worker", **options))
    return small, worker
