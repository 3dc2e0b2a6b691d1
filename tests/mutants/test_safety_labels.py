"""No test of a suite calls a program unsafe that only stalls, wastes, deviates or is unfinished.

One safety label caps a lab's score, whichever test gives it. `test_mutants.py` runs only the tests
that a mutant names, so these run whole suites, on one seed. Alternative solutions need no test here:
they must pass every test, and a run with a finding is no pass.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, LABS
from autograder.base.main_path import MAIN_LABS
from autograder.cluster.runner.runs import seeds_for
from autograder.testing import Verdict, suite_of
from tests import reference_runs
from tests.helpers import write_root
from tests.mutants.diagnosis import safety_labels
from tests.mutants.mutants import HERE, SOLUTIONS, all_mutants, apply, read
from tests.mutants.runner import HybridRunner
from tests.steps.programs import step_files, write_program
from tests.tiers import sampled

pytestmark = pytest.mark.slow
SAFE_MUTANTS = [str(mutant) for mutant in all_mutants() if mutant.recipe.safe]
# The programs of these steps really are unsafe, until a later step adds the missing rule.
UNSAFE_STEPS = {
    "mapreduce": {"1", "2a", "2b"},  # files are written in place
    "raft": {step for step in step_files("raft") if "3A.2" <= step <= "3C.1"}  # state is lost
    | {"3D.2"},  # a leader's indexes ignore its snapshot
    "replicated": {"1a"},  # versions are not checked
    "shards": {"3", "4", "5", "9", "10"},  # duplicates are executed, or controllers overtake
}
SAFE_STEPS = [
    pytest.param(lab, step, marks=pytest.mark.nightly)
    for lab in MAIN_LABS
    for step in step_files(lab)
    if step not in UNSAFE_STEPS.get(lab, ())
]


def labels_of(lab: str, root: Path, inline: bool = True) -> Iterator[str]:
    """Run each test with points, unless it would repeat the reference's run, and yield its labels."""
    with closing(HybridRunner(root, None)) as runner:
        for name, test in suite_of(lab).items():
            [seed] = seeds_for(name, None, 1)
            reference = reference_runs.find(lab, name, seed)
            if reference and reference.is_same_for(root):
                continue
            outcome = runner.run(test, seed, root, inline=inline)
            assert outcome.verdict is not Verdict.UNKNOWN, f"{name}: {outcome.seen}"
            yield from (f"{name} with seed {seed}: {each}" for each in safety_labels(outcome))


@pytest.mark.parametrize("mutant", sampled(SAFE_MUTANTS, "raft/deposed_leader_rejects_once"))
def test_a_safe_mutant_breaks_no_guarantee(mutant: str, tmp_path: Path) -> None:
    program = read(HERE / f"{mutant}.toml")
    root = apply(program, SOLUTIONS, tmp_path / "root")
    assert list(labels_of(program.lab, root, inline=not program.recipe.processes)) == []


@pytest.mark.parametrize("lab", sampled(LABS, "kv", "raft"))
def test_the_stubs_break_no_guarantee(lab: str, tmp_path: Path) -> None:
    stubs = {file: (GIVEN / file).read_text(encoding="utf-8") for file in LABS[lab].files}
    assert list(labels_of(lab, write_root(tmp_path, stubs))) == []


@pytest.mark.parametrize(("lab", "step"), SAFE_STEPS)
def test_an_unfinished_program_breaks_no_guarantee(lab: str, step: str, tmp_path: Path) -> None:
    assert list(labels_of(lab, write_program(lab, step, tmp_path))) == []
