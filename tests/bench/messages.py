"""The message throughput of the command host, measured with an echo node written in C.

Other load on the machine lowers the throughput, so the harness's CPU time is measured too: on an idle
machine, that is the bottleneck.
"""

from __future__ import annotations

import subprocess
import tempfile
import time
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import REPOSITORY
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.options import Program, RunConfig
from autograder.maelstrom.standalone import run_workload
from tests.bench.results import Row, at_least

ECHO = REPOSITORY / "tests/maelstrom/foreign/c/echo.c"
OFFERED_RATE = 10_000  # messages per second, counting requests and replies
LOAD = Load(nodes=2, concurrency=200, rate=OFFERED_RATE / 2, time_limit=5, calm=0)


class Measurement(NamedTuple):
    """The result of one run."""

    messages: int
    seconds: float  # the duration of the load
    cpu: float  # the harness's CPU time in seconds
    median: float  # seconds from a request to its reply


def measure(quick: bool) -> list[Row]:
    """Compile the echo node and report the run that delivered the most messages."""
    with tempfile.TemporaryDirectory(prefix="bench-") as folder:
        program = Path(folder) / "echo"
        subprocess.run(["cc", "-O2", "-o", program, ECHO], check=True)
        best = max(
            (run(program) for _ in range(1 if quick else 3)), key=lambda result: result.messages
        )
    note = f"{best.messages:,} messages"
    return [
        Row("messages offered", OFFERED_RATE, "1/s"),
        Row("messages delivered, command host", best.messages / best.seconds, "1/s",
            at_least(0.98 * OFFERED_RATE), note),
        Row("messages per CPU second", best.messages / best.cpu, "1/s",
            at_least(OFFERED_RATE), note),
        Row("median echo latency", 1000 * best.median, "ms", None, note),
    ]  # fmt: skip


def run(program: Path) -> Measurement:
    """Run the echo workload on two nodes."""
    config = RunConfig("echo", Program(str(program)), LOAD, (), 1)
    began = time.process_time()
    trial = run_workload(config)
    cpu = time.process_time() - began
    if trial.run is None:
        raise RuntimeError(trial.ending.seen)
    completed = [op for op in trial.run.operations if op.returned is not None]
    latencies = sorted((op.returned or 0) - op.invoked for op in completed)
    return Measurement(
        2 * len(completed), LOAD.time_limit, cpu, latencies[len(latencies) // 2] / 1e6
    )
