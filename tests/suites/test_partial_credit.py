"""Tests that a lab's server and its clerk each earn points while the other is still a stub."""

from __future__ import annotations

import shutil
from contextlib import closing
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.cluster.runner.decorators import points_of
from autograder.testing import suite_of
from tests.helpers import USUAL_SEED
from tests.mutants.runner import HybridRunner

SOLUTIONS = REPOSITORY / "solutions"
MIN_POINTS = 30


@pytest.mark.parametrize("lab", ["kv", "exactly_once"])
@pytest.mark.parametrize("missing", ["server.py", "clerk.py"])
def test_half_a_lab_earns_points(lab: str, missing: str, tmp_path: Path) -> None:
    shutil.copytree(SOLUTIONS / lab, tmp_path / lab)
    shutil.copy(GIVEN / lab / missing, tmp_path / lab / missing)
    runner = HybridRunner(tmp_path, None)
    # Run the memory tests last: they are slow, and the others may earn enough points.
    tests = sorted(suite_of(lab).items(), key=lambda item: "memory" in item[0])
    earned = {}
    with closing(runner):
        for name, test in tests:
            if (
                sum(earned.values()) < MIN_POINTS
                and runner.run(test, USUAL_SEED, tmp_path, inline=True).verdict is Verdict.PASS
            ):
                earned[name] = points_of(test)
    assert sum(earned.values()) >= MIN_POINTS, earned
