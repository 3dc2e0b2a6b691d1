"""No test with points has a hardening input, so a mutant of a hardening clause passes them all."""

from contextlib import closing

import pytest

from autograder.cluster.runner.decorators import is_hardening
from autograder.cluster.runner.runs import seeds_for
from autograder.testing import Verdict, suite_of
from tests.mutants.mutants import HERE, SOLUTIONS, all_mutants, apply, read
from tests.mutants.runner import HybridRunner
from tests.tiers import sampled

pytestmark = pytest.mark.slow


def breaks_only_hardening(mutant):
    suite = suite_of(mutant.lab, optional=True)
    return all(is_hardening(suite[name]) for name in mutant.recipe.caught_by)


MUTANTS = [str(mutant) for mutant in all_mutants() if breaks_only_hardening(mutant)]


@pytest.mark.parametrize("name", sampled(MUTANTS, "lock/release_frees_whoever_holds"))
def test_a_mutant_of_a_hardening_clause_loses_no_points(name, tmp_path):
    mutant = read(HERE / f"{name}.toml")
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    with closing(HybridRunner(root, None)) as runner:
        for test_name, test in suite_of(mutant.lab).items():
            [seed] = seeds_for(test_name, None, 1)
            outcome = runner.run(test, seed, root, inline=not mutant.recipe.processes)
            assert outcome.verdict is Verdict.PASS, f"{test_name}: {outcome.seen}"
