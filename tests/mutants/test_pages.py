"""The page of every mutant's failure can be built, whatever state the mutant reaches."""

import pytest

from autograder.base.verdict import TestVerdict, Verdict
from autograder.cluster.runner.runs import seeds_for
from autograder.report.diagram import draw
from autograder.report.diagram_files import failure_scene
from autograder.testing import suite_of
from tests.mutants.mutants import SOLUTIONS, all_mutants, apply
from tests.mutants.test_mutants import hybrid_runner as hybrid_runner


@pytest.mark.nightly
@pytest.mark.parametrize("mutant", all_mutants(), ids=str)
def test_page_is_built(mutant, hybrid_runner, tmp_path):
    name, root = mutant.recipe.caught_by[0], apply(mutant, SOLUTIONS, tmp_path / "root")
    test, [seed] = suite_of(mutant.lab, optional=True)[name], seeds_for(name, None, 1)
    outcome = hybrid_runner.run(test, seed, root, inline=not mutant.recipe.processes)
    if outcome.verdict is not Verdict.FAIL:
        outcome = hybrid_runner.run(test, seed, root, inline=False)
    verdict = TestVerdict(name, 0, 1, Verdict.FAIL, "", outcome.seen, seed, "", 0, 0)
    if outcome.trace.events:
        assert name in draw(failure_scene(verdict, outcome)).page()
