"""The fixtures behind `autograder.suites.support.marks`, which skip a test that cannot run."""

from __future__ import annotations

import pytest

from autograder.base.verdict import NEEDS_PROCESSES
from autograder.cluster.runner.cpu_affinity import CAN_FORK
from autograder.grading.options import lab_options


@pytest.fixture
def skip_without_crash_points(pytestconfig: pytest.Config) -> None:
    """Skip the test unless the host can stop a node in the middle of a step."""
    if lab_options(pytestconfig).host not in ("process", "inline"):
        pytest.skip("this test stops a node in the middle of a step: use --host process")


@pytest.fixture
def skip_without_processes(pytestconfig: pytest.Config) -> None:
    """Skip the test unless each node has its own process."""
    if lab_options(pytestconfig).host != "process":
        reason = "this test needs a separate process for each node: use --host process"
        pytest.skip(reason if CAN_FORK else NEEDS_PROCESSES)


@pytest.fixture
def skip_without_virtual_time(pytestconfig: pytest.Config) -> None:
    """Skip the test if the run asks for real time."""
    if lab_options(pytestconfig).clock == "wall":
        pytest.skip("this test would take too long in real time: run it without --clock")
