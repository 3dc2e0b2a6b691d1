"""The labs' scenarios: correct solutions pass them, and a typical bug of each lab is found."""

from __future__ import annotations

import shutil

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.explorer.loading import explorable_labs, lab_scenarios
from autograder.explorer.search import search
from autograder.explorer.simulator import Simulator
from autograder.explorer.story import tell
from tests.mutants import mutants
from tests.suites.alternatives import TRIALS

SOLUTIONS = REPOSITORY / "solutions"
EXPLORABLE = explorable_labs()
SCENARIOS = [(lab, name) for lab in EXPLORABLE for name in lab_scenarios(lab)]
DESIGNS = {
    f"{root.name}-{lab.name}": (root, lab.name)
    for root, lab, _ in TRIALS.values()
    if lab.name in EXPLORABLE
}
SMALL = "kv", "exactly_once", "lock"  # the labs in which all single faults take under a second


def assert_passes(root, scenario, faults, random_runs):
    with Simulator(scenario, root) as simulator:
        result = search(simulator, faults, random_runs=random_runs)
    assert result.failure is None, (tell(result.failure), result.failure.outcome.seen)
    assert (result.is_complete, result.repeatable, result.random_runs) == (True, True, random_runs)
    return result


@pytest.mark.parametrize(("lab", "name"), SCENARIOS)
def test_the_reference_passes(lab, name):
    result = assert_passes(SOLUTIONS, lab_scenarios(lab)[name], int(lab in SMALL), 12)
    assert result.stateful_files == []  # or every student's search would be slow
    assert result.offered == {*result.scenario.kinds}


@pytest.mark.parametrize(("design", "lab"), DESIGNS.values(), ids=DESIGNS)
@pytest.mark.nightly
def test_an_alternative_solution_passes(design, lab, tmp_path):
    for source in (SOLUTIONS, design):
        shutil.copytree(source, tmp_path, dirs_exist_ok=True)
    assert_passes(tmp_path, next(iter(lab_scenarios(lab).values())), 0, 4)


def mutant(name, tmp_path):
    recipe = mutants.read(REPOSITORY / "tests" / "mutants" / f"{name}.toml")
    root = mutants.apply(recipe, SOLUTIONS, tmp_path / "labs")
    return Simulator(next(iter(lab_scenarios(recipe.lab).values())), root)


@pytest.mark.parametrize(
    ("name", "kind"),
    [
        ("exactly_once/await_before_it_is_noted", "delay"),
        ("lock/maybe_leaves_release", "delay"),
        ("quorum/no_write_back", "drop"),
    ],
)
def test_one_fault_exposes_a_mutant(name, kind, tmp_path):
    with mutant(name, tmp_path) as simulator:
        [fault] = search(simulator, 1).failure.schedule.faults
    assert fault.kind == kind


def test_an_early_timeout_and_a_crash_expose_a_vote_that_is_not_persistent(tmp_path):
    with mutant("raft/vote_is_not_stored", tmp_path) as simulator:
        first = simulator.run().points[0].message
        candidate, rival = first.src, first.dest
        [voter] = {"n1", "n2", "n3"} - {candidate, rival}
        timeout = f"timeout:{rival}:before:{candidate}.{rival}.request_vote.1"
        crash = f"crash:{voter}:before:{rival}.{voter}.request_vote.1"
        assert simulator.run(timeout).passed
        run = simulator.run(f"{timeout},{crash}")
    assert run.outcome.seen.startswith("Election Safety")
    assert [
        f"{rival}'s timer fires early" in tell(run)[0],
        f"{voter} loses power" in tell(run)[1],
    ] == [True, True]


def test_a_partitioned_leader_is_replaced():
    with Simulator(lab_scenarios("raft")["two_commands"], SOLUTIONS) as simulator:
        point = next(p for p in simulator.run().points if p.message.type == "append_entries")
        leader = point.message.src
        run = simulator.run(f"partition:{leader}:before:{point.name}")
    assert run.passed
    assert {p.message.src for p in run.points if p.message.type == "append_entries"} > {leader}
