"""Pytest marks that skip a test on a host or a clock that cannot run it."""

from __future__ import annotations

import pytest

from autograder.base.verdict import NEEDS_PROCESSES
from autograder.cluster.runner.cpu_affinity import CAN_FORK

# Other hosts cannot stop a node in a blocking call, or before it changes a shared file.
needs_crash_points = pytest.mark.skipif(
    "lab_options.host not in ('process', 'inline')",
    reason="this test stops a node in the middle of a step: use --host process",
)

# Other hosts cannot measure the memory of a single node.
needs_processes = pytest.mark.skipif(
    "lab_options.host != 'process'",
    reason="this test needs a separate process for each node: use --host process"
    if CAN_FORK
    else NEEDS_PROCESSES,
)

# For tests that wait for many minutes, which costs nothing in virtual time.
needs_virtual_time = pytest.mark.skipif(
    "lab_options.clock == 'wall'",
    reason="this test would take too long in real time: run it without --clock",
)
