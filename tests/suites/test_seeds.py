"""Long tests run on a third of the seeds."""

from __future__ import annotations

import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from autograder.catalog import REPOSITORY
from autograder.cluster.network_profile import NetworkProfile, seed_for_run
from autograder.suites.seeds import LONG, SEEDS, runs_of
from autograder.testing import suite_of
from tests.mutants.runner import HybridRunner

SOLUTIONS = REPOSITORY / "solutions"
COUNTING = """
from autograder.cluster.runner.runs import Runner

def pytest_configure():
    run = Runner.run
    Runner.run = lambda self, test, seeds: print(test.__name__, len(seeds)) or run(self, test, seeds[:1])
"""


@pytest.mark.parametrize(("asked", "runs"), [(1, 1), (SEEDS, 1), (4, 2), (200, 67)])
def test_a_long_test_gets_a_third_and_others_all(asked: int, runs: int) -> None:
    assert runs_of("lease", "test_long_lease", asked) == runs
    assert runs_of("lease", "test_newcomers", asked) == asked


def test_pytest_uses_the_reduced_seed_count(tmp_path: Path) -> None:
    (tmp_path / "counting.py").write_text(COUNTING, encoding="utf-8")
    options = ["-p", "counting", "-s", "--host", "inline", "-k", "long_lease or newcomers"]
    command = [sys.executable, "-m", "pytest", str(SOLUTIONS / "lease"), *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120)
    assert "test_long_lease 1\n" in done.stdout
    assert "test_newcomers 3\n" in done.stdout


@pytest.fixture(scope="module")
def hybrid_runner() -> Iterator[HybridRunner]:
    """A runner that all tests of the reference solutions share."""
    with closing(HybridRunner(SOLUTIONS, None)) as hybrid:
        yield hybrid


@pytest.mark.parametrize(("lab", "name"), [(lab, name) for lab in LONG for name in LONG[lab]])
def test_a_long_test_ignores_the_network_profile(
    hybrid_runner: HybridRunner, lab: str, name: str
) -> None:
    seed = seed_for_run(1, NetworkProfile.QUIET.value)
    outcome = hybrid_runner.run(suite_of(lab, optional=True)[name], seed, SOLUTIONS, inline=True)
    assert (outcome.seen, outcome.is_usual) == ("", True)
