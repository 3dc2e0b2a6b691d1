"""Fixtures for running the alternative solutions."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from autograder.grading.suite_session import worker_cpu
from tests.mutants.runner import HybridRunner
from tests.suites.alternatives import DESIGNS


@pytest.fixture(scope="module")
def hybrid_runner(request: pytest.FixtureRequest) -> Iterator[HybridRunner]:
    """A runner that all alternative solutions share."""
    hybrid_runner = HybridRunner(DESIGNS, worker_cpu(request.config))
    yield hybrid_runner
    hybrid_runner.close()
