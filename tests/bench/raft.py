"""The time to run Raft's tests: those of each step, and those with scripted peers."""

from __future__ import annotations

import subprocess
import sys
import time
from statistics import median
from typing import NamedTuple

from autograder.base.catalog import REPOSITORY
from tests.bench.harness import children_cpu_seconds, cores
from tests.bench.results import Row, at_most

# The test modules of each part, and its target in seconds on two idle cores. `-k` also matches test
# names, so the `test_` prefix is needed: "leaders" would select step 3's `test_three_leaders`.
PARTS = {
    "scripted peers": ("test_elections or test_logs or test_crashes or test_snapshots", 15),
    "step 1": ("test_elections or test_leaders", 25),
    "step 2": ("test_logs or test_agreement", 25),
    "step 3": ("test_crashes or test_restarts", 25),
    "step 4": ("test_snapshots or test_lag", 25),
}


class Cost(NamedTuple):
    """The real time and the CPU time of a run, in seconds."""

    real: float
    cpu: float


def measure(quick: bool) -> list[Row]:
    """Time the handout's test selection for each step. The `grading` benchmark times the whole lab."""
    rows = []
    for part, (selection, limit) in PARTS.items():
        costs = [run(selection) for _ in range(1 if quick else 3)]
        real, cpu = (median(column) for column in zip(*costs, strict=True))
        note = f"{cpu:.3g} s of CPU time"
        rows.append(Row(f"Raft tests, {part}", real, "s", at_most(limit), note))
    return rows


def run(selection: str) -> Cost:
    """Run the selected tests on the reference solution. Raise `RuntimeError` if one fails."""
    jobs = str(len(cores()) or 2)
    command = [sys.executable, "-m", "pytest", "solutions/raft", "-q", "-n", jobs, "-k", selection]
    began, before = time.perf_counter(), children_cpu_seconds()
    done = subprocess.run(command, cwd=REPOSITORY, capture_output=True, text=True, check=False)
    if done.returncode:
        raise RuntimeError(
            f"pytest exited with code {done.returncode}:\n{done.stdout}{done.stderr}"
        )
    return Cost(time.perf_counter() - began, children_cpu_seconds() - before)
