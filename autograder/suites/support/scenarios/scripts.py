"""The script of a generated scenario: its steps in words, which a failure report lists."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from autograder.testkit import Cluster


@contextmanager
def script(cluster: Cluster) -> Iterator[None]:
    """Delimit one scenario. Its steps are discarded if it passes, and kept for the report otherwise."""
    cluster.trace.faults_since = cluster.engine.now
    before = len(cluster.trace.script)
    yield
    del cluster.trace.script[before:]


def log_step(cluster: Cluster, step: str) -> None:
    """Add a step such as "c1 calls release" to the current scenario's script."""
    cluster.trace.script.append(step)
