"""The runner that the tests of all labs' steps share."""

from __future__ import annotations

from collections.abc import Iterator

import pytest

from autograder.grading.suite_session import worker_cpu
from tests.mutants.runner import HybridRunner


@pytest.fixture(scope="module")
def hybrid_runner(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[HybridRunner]:
    """A runner for programs in any temporary directory."""
    hybrid = HybridRunner(tmp_path_factory.getbasetemp(), worker_cpu(request.config))
    yield hybrid
    hybrid.close()
