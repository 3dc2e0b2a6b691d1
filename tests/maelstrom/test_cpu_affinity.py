"""Tests that each run is pinned to its own CPU, and only while it lasts."""

from __future__ import annotations

import os
import subprocess
import sys
from collections.abc import Iterator

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.runner import cpu_affinity
from autograder.cluster.runner.cpu_affinity import CpuReservation
from autograder.maelstrom.load_config import Load
from autograder.maelstrom.options import Program, RunConfig
from autograder.maelstrom.standalone import run_workload

SHORT = Load(time_limit=1.0, calm=0.0)
ECHO_NODE = Program("gossip/echo.py:EchoNode", REPOSITORY / "solutions", "process", "virtual")
ECHO = RunConfig("echo", ECHO_NODE, SHORT, (), 1)
PROGRAM = """
import os, sys
from autograder.cluster.runner import cpu_affinity
from tests.maelstrom.test_cpu_affinity import ECHO, run_workload

def look(cluster):
    if cluster.now < 0.15:  # the first time
        print(*os.sched_getaffinity(0), flush=True)
        input()

cpu_affinity.SOCKET_PREFIX = sys.argv[1]
run_workload(ECHO, look)
"""


@pytest.fixture(autouse=True)
def all_cpus(monkeypatch: pytest.MonkeyPatch) -> Iterator[set[int]]:
    """Allow all CPUs, and isolate the reservations from other processes on the machine."""
    if not hasattr(os, "sched_getaffinity"):
        pytest.skip("this platform has no CPU affinity")
    before = os.sched_getaffinity(0)
    os.sched_setaffinity(0, range(os.cpu_count() or 1))
    monkeypatch.setattr(
        cpu_affinity, "SOCKET_PREFIX", f"{cpu_affinity.SOCKET_PREFIX}{os.getpid()}-"
    )
    yield os.sched_getaffinity(0)
    os.sched_setaffinity(0, before)


def test_run_is_pinned_to_one_cpu_and_restores_affinity(all_cpus: set[int]) -> None:
    seen: list[set[int]] = []
    run_workload(ECHO, lambda cluster: seen.append(os.sched_getaffinity(0)))
    assert {len(each) for each in seen} == {1}
    assert os.sched_getaffinity(0) == all_cpus


@pytest.mark.slow
def test_concurrent_runs_use_different_cpus(all_cpus: set[int]) -> None:
    if len(all_cpus) == 1:
        pytest.skip("there is one processor")
    command = [sys.executable, "-c", PROGRAM, cpu_affinity.SOCKET_PREFIX]
    pipe = subprocess.PIPE
    runs = [
        subprocess.Popen(command, cwd=REPOSITORY, stdin=pipe, stdout=pipe, text=True)
        for _ in range(2)
    ]
    kept = [run.stdout.readline() for run in runs if run.stdout is not None]
    for run in runs:
        run.communicate("\n" * 2)
    assert len(set(kept)) == 2
    assert {int(each) for each in kept} <= all_cpus
    assert [run.returncode for run in runs] == [0, 0]


def test_released_cpu_can_be_reserved_again(all_cpus: set[int]) -> None:
    taken = [CpuReservation() for _ in all_cpus]
    assert {own.number for own in taken} == all_cpus
    assert CpuReservation().number in all_cpus  # more runs than processors: they share
    taken[-1].close()
    again = CpuReservation()
    assert again.number == taken[-1].number
    for own in [*taken, again]:
        own.close()
