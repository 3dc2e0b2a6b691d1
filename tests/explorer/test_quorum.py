"""The quorum lab's second scenario finds the mistakes that need two concurrent puts or a partial one."""

from __future__ import annotations

import shutil

import pytest

from autograder.explorer.loading import lab_scenarios
from autograder.explorer.search import search
from autograder.explorer.simulator import Simulator
from tests.mutants import mutants
from tests.suites.alternatives import DESIGNS
from tests.tiers import sampled

SCENARIO = lab_scenarios("quorum")["concurrent_puts"]


@pytest.mark.parametrize(
    ("name", "rule"),
    [
        ("write_back_in_the_background", 4),
        ("write_back_counts_a_replica_twice", 4),
        ("replica_ignores_the_tag", 1),
    ],
)
def test_one_fault_at_most_exposes_a_mutant(name, rule, tmp_path):
    recipe = mutants.read(mutants.HERE / "quorum" / f"{name}.toml")
    root = mutants.apply(recipe, mutants.SOLUTIONS, tmp_path / "labs")
    with Simulator(SCENARIO, root) as simulator:
        assert search(simulator, 1).failure.outcome.failure.rule.number == rule


@pytest.mark.slow
@pytest.mark.parametrize(
    "solution",
    sampled([mutants.SOLUTIONS, *sorted(DESIGNS.glob("quorum_*"))], mutants.SOLUTIONS),
    ids=lambda path: path.name,
)
def test_a_correct_solution_passes_every_single_fault(solution, tmp_path):
    shutil.copytree(solution / "quorum", tmp_path / "quorum")
    with Simulator(SCENARIO, tmp_path) as simulator:
        result = search(simulator, 1)
    assert result.failure is None, result.failure.outcome.seen
    assert result.is_complete
