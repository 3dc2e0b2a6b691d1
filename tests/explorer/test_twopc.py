"""The second scenario of `twopc`: correct programs pass it, and it finds three more mistakes."""

from __future__ import annotations

import shutil

import pytest

from autograder.explorer.loading import lab_scenarios
from autograder.explorer.search import search
from autograder.explorer.simulator import Simulator
from tests.explorer.test_labs import DESIGNS, SOLUTIONS, assert_passes
from tests.mutants import mutants

SCENARIO = lab_scenarios("twopc")["overtaking"]
CORRECT = [SOLUTIONS, *(root for root, lab in DESIGNS.values() if lab == "twopc")]


@pytest.mark.nightly
@pytest.mark.parametrize("program", CORRECT, ids=lambda root: root.name)
def test_a_correct_program_passes_every_single_fault(program, tmp_path):
    shutil.copytree(program / "twopc", tmp_path / "twopc")
    assert_passes(tmp_path, SCENARIO, 1, 0)


@pytest.mark.nightly
@pytest.mark.parametrize(
    ("name", "kinds", "seen"),
    [
        ("read_only_share_takes_no_locks", [], "holds a read lock on 'amy'"),
        ("abort_only_to_yes_voters", ["crash"], "no Commit or Abort was sent to B"),
        ("late_abort_lowers_number", ["duplicate"], "must hold no locks"),
    ],
)
def test_at_most_one_fault_exposes_a_mutant(name, kinds, seen, tmp_path):
    recipe = mutants.read(mutants.HERE / "twopc" / f"{name}.toml")
    with Simulator(SCENARIO, mutants.apply(recipe, SOLUTIONS, tmp_path / "labs")) as simulator:
        failure = search(simulator, 1).failure
    assert [fault.kind for fault in failure.schedule.faults] == kinds
    assert seen in failure.outcome.seen
