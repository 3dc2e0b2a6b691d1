"""The page of every mutant's failure can be built, whatever state the mutant reaches."""

import pytest

from autograder.report.states.failed_run import quote_calls
from autograder.report.viewer.pages import run_page
from tests.mutants.mutants import HERE, SOLUTIONS, all_mutants, apply, read
from tests.mutants.recorded import failed_run, scene_of


@pytest.mark.nightly
@pytest.mark.parametrize("mutant", all_mutants(), ids=str)
def test_page_is_built(mutant, tmp_path):
    name, root = mutant.recipe.caught_by[0], apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = failed_run(mutant.lab, name, root, mutant.recipe.processes)
    quote_calls(outcome)
    if outcome.trace.events:
        assert name in run_page(mutant.lab, scene_of(name, outcome))


def call_from_depth(depth, function):
    return call_from_depth(depth - 1, function) if depth else function()


@pytest.mark.slow
@pytest.mark.parametrize("depth", [0, 1])  # it decides which kind of frame reaches the limit
def test_an_endless_recursion_is_the_reason_for_missing_code(depth, tmp_path):
    mutant = read(HERE / "lock/looks_by_recursion.toml")
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = call_from_depth(depth, lambda: failed_run("lock", mutant.recipe.caught_by[0], root))
    # Whether the replay reaches the limit in the same call depends on Python's version.
    assert outcome.states.steps or "recursion" in outcome.states.notice
