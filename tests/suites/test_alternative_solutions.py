"""The model-written alternative solutions pass, on one seed. `make soak` tries fresh seeds."""

from __future__ import annotations

from pathlib import Path

from autograder.base.catalog import LABS, Lab
from autograder.base.main_path import MAIN_LABS
from autograder.base.verdict import Verdict
from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.runner.variants import Test
from tests.mutants.runner import HybridRunner
from tests.suites.alternatives import BY_THE_PAPER, DESIGNS, by_design


@by_design
def test_an_alternative_solution_passes(
    root: Path, lab: Lab, test: Test, hybrid_runner: HybridRunner
) -> None:
    [seed] = seeds_for(test.__name__, None, 1)
    outcome = hybrid_runner.run(test, seed, root, inline=True)
    assert outcome.verdict is Verdict.PASS, outcome.seen


def test_every_main_lab_has_a_solution_by_the_paper() -> None:
    for lab in MAIN_LABS:
        root = DESIGNS / f"{lab}{BY_THE_PAPER}"
        assert all((root / file).is_file() for file in LABS[lab].files), lab


def test_every_gossip_challenge_has_an_alternative_solution() -> None:
    files = {file.name for file in DESIGNS.glob("*/gossip/*.py")}
    assert files >= {Path(file).name for file in LABS["gossip"].files} - {"echo.py"}
