"""Tests that the work of the reference coordinator and of the runner is linear in the job's size."""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any
from unittest.mock import Mock

import pytest

from autograder.cli.mapreduce.solution import Solution
from labs.node.hosts.launchers import Outcome
from labs.node.hosts.local import LocalHost, LocalNetwork
from labs.node.node import create
from tests.cli.mapreduce.helpers import SOLUTION, loaded
from tests.line_counts import lines_executed


@pytest.fixture
def lab() -> Iterator[Solution]:
    with loaded(SOLUTION.parent) as solution:
        yield solution


async def schedule(lab: Solution, size: int) -> None:
    """Complete `size` tasks of each phase, while a straggler holds the first task of the phase."""
    messages: Any = sys.modules["mapreduce.messages"]
    host = LocalHost(LocalNetwork(), "coordinator", (), Path(), seed=1)
    coordinator = create(lab.coordinator, host, {"files": ["in"] * size, "n_reduce": size})
    for report, done in (
        (coordinator.map_done, messages.MapDone),
        (coordinator.reduce_done, messages.ReduceDone),
    ):
        held = await coordinator.get_task(messages.GetTask("straggler"))
        for _ in range(size - 1):
            task = await coordinator.get_task(messages.GetTask("fast"))
            await report(done("fast", task.number))
        await report(done("straggler", held.number))
    assert await coordinator.get_task(messages.GetTask("fast")) == messages.Exit()


def test_a_request_costs_the_same_in_a_larger_job(lab: Solution) -> None:
    small = lines_executed(lambda: asyncio.run(schedule(lab, 50)))
    assert lines_executed(lambda: asyncio.run(schedule(lab, 200))) < 4.5 * small


def test_a_large_directory_is_listed_less_often(
    lab: Solution, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "mr-out-0").touch()
    listdir = Mock(return_value=[f"mr-{x}-0" for x in range(100)])
    monkeypatch.setattr(os, "listdir", listdir)
    monkeypatch.setattr(lab.runner, "FILES_PER_LOOK", 10)
    crew = Mock(wait=Mock(side_effect=[None] * 50 + [Outcome("worker-1")]))
    lab.runner.Job(crew, Mock()).supervise(1, lab.runner.Outputs(tmp_path, 100, 1, Mock()))
    assert listdir.call_count == 1 + 5 + 1  # at the start, at every tenth look, and at the end
