"""Long tests run on a third of the seeds. `tests/reference.py` checks their use of the network."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.suites.seeds import SEEDS, runs_of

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
    assert runs_of("lease", "test_many_clients", asked) == asked


def test_pytest_uses_the_reduced_seed_count(tmp_path: Path) -> None:
    (tmp_path / "counting.py").write_text(COUNTING, encoding="utf-8")
    options = ["-p", "counting", "-s", "--host", "inline", "-k", "long_lease or many_clients"]
    command = [sys.executable, "-m", "pytest", str(SOLUTIONS / "lease"), *options]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=120)
    assert "test_long_lease 1\n" in done.stdout
    assert "test_many_clients 3\n" in done.stdout
