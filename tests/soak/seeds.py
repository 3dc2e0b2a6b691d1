"""`make soak`: the solutions and the mutants over many seeds, and the checkers over many histories.

What has passed is left out while all that it rests on is the same. So a soak runs what a change touches,
and goes on where the last one was stopped. `make soak ARGS="-k kv"` soaks one lab.
"""

from __future__ import annotations

import functools
import os
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from autograder.catalog import LABS, REPOSITORY, SUITES, Lab
from autograder.grading.tests import suite_of
from autograder.plugin import processor
from autograder.run import Test, seeds_for
from autograder.sources import lab_files, reached_from
from autograder.suites.marks import needs_processes
from autograder.verdict import Verdict
from tests.checkers.agreement import DECIDED, compare
from tests.lasting import Grounds, code_of
from tests.mutants.mutants import SOLUTIONS, Mutant, apply
from tests.mutants.test_mutants import by_mutant
from tests.mutants.test_mutants import grounds as grounds_of_mutant
from tests.mutants.trial import Stage
from tests.suites.others import DESIGNS, by_design
from tests.suites.others import grounds as grounds_of_design

SEEDS = 200  # of each test of a lab that can run inline
BUSY = 20  # of each test, on processes while their core is busy
MUTANTS = 20  # of each test that must catch a mutant
RUNS = 20  # in one test here, which is what a soak loses when it is stopped
HISTORIES = 1_000_000 // len(DECIDED)  # of each kind
BATCH = 5_000  # of them, in one test here

# It keeps a core busy until its parent, which it is told, is gone.
BURNER = "import os, sys\nwhile os.getppid() == int(sys.argv[1]): pass"

TESTS = [(lab, test) for lab in LABS for test in suite_of(lab)]


def runs_inline(of: tuple[str, str]) -> bool:
    """Whether a test of a lab can do without processes; the others have their runs on a busy core."""
    lab, test = of
    return needs_processes.mark not in getattr(suite_of(lab)[test], "pytestmark", ())


@pytest.fixture(scope="module")
def stage(
    request: pytest.FixtureRequest, tmp_path_factory: pytest.TempPathFactory
) -> Iterator[Stage]:
    """One for all runs: what nodes are forked from is started once."""
    made = Stage(tmp_path_factory.getbasetemp(), processor(request.config))
    yield made
    made.close()


@pytest.fixture(scope="module")
def solutions(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """The solutions, in the folder that the stage can read."""
    return shutil.copytree(SOLUTIONS, tmp_path_factory.mktemp("solutions") / "root")


@pytest.fixture(scope="module")
def designs(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """Right programs of another make, there too."""
    return shutil.copytree(DESIGNS, tmp_path_factory.mktemp("designs") / "all")


def grounds(item: pytest.Item) -> set[Path]:
    """What a run of a lab rests on, and what judges it here."""
    lab: str = item.callspec.params["lab"]  # type: ignore[attr-defined]
    return {Path(__file__), *lab_files(lab)}


def code(grounds: Grounds) -> Grounds:
    """The same, but of each Python file its code alone: no seed runs otherwise for a word to people.

    Modules of a suite whose tests are not run are left out, too.
    """
    return lambda item: {
        code_of(each) if isinstance(each, Path) and each.suffix == ".py" else each
        for each in {*grounds(item)} - unread(*runs(item))
    }


def runs(item: pytest.Item) -> tuple[str, frozenset[str]]:
    """The lab of which a test here runs tests, and which they are."""
    of: dict[str, Any] = item.callspec.params  # type: ignore[attr-defined]
    if "mutant" in of:
        return of["mutant"].lab, frozenset(of["mutant"].recipe.caught_by)
    if "lab" in of:
        lab, test = of["lab"], of["test"]
        return (
            (lab, frozenset({test}))
            if isinstance(lab, str)
            else (lab.name, frozenset({test.__name__}))
        )
    return "", frozenset()


@functools.cache
def unread(lab: str, tests: frozenset[str]) -> frozenset[Path]:
    """The modules of a lab's suite that other tests stand in or import, and these do not."""
    if not tests:
        return frozenset()
    suite = suite_of(lab)
    of_all, of_these = (
        reached_from({suite[test].__module__ for test in some}) for some in (suite, tests)
    )
    return frozenset(path for path in of_all - of_these if path.parent == SUITES / lab)


def failures(
    stage: Stage,
    root: Path,
    lab: str,
    test: str,
    seeds: list[int],
    *,
    inline: bool,
    of: str = "solutions",
) -> list[str]:
    """The runs that do not pass, with the command that repeats each; `root` is a copy of a folder."""
    outcomes = [stage.run(suite_of(lab)[test], seed, root, inline=inline) for seed in seeds]
    return [
        f"{outcome.verdict.value}: {outcome.seen}\n  pytest {of}/{lab}::{test} --seed {outcome.seed}"
        for outcome in outcomes
        if outcome.verdict is not Verdict.PASS
    ]


@pytest.mark.lasting(on=code(grounds))
@pytest.mark.parametrize("first", range(0, SEEDS, RUNS))
@pytest.mark.parametrize(("lab", "test"), list(filter(runs_inline, TESTS)))
def test_a_solution_passes(stage: Stage, solutions: Path, lab: str, test: str, first: int) -> None:
    seeds = seeds_for(test, None, SEEDS)[first : first + RUNS]
    assert not failures(stage, solutions, lab, test, seeds, inline=True)


@pytest.mark.lasting(on=code(grounds_of_design))
@by_design
def test_another_design_passes(
    stage: Stage, designs: Path, root: Path, lab: Lab, test: Test
) -> None:
    seeds, name = seeds_for(test.__name__, None, RUNS), test.__name__
    of = str(root.relative_to(REPOSITORY))
    assert not failures(stage, designs / root.name, lab.name, name, seeds, inline=True, of=of)


@pytest.mark.lasting(on=code(grounds_of_mutant))
@by_mutant
def test_a_mutant_is_caught(stage: Stage, mutant: Mutant, tmp_path: Path) -> None:
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    assert not list(stage.survivals(mutant, root, MUTANTS, inline=False))


@pytest.mark.lasting(on=code(lambda _: reached_from(["tests.checkers.agreement"])))
@pytest.mark.parametrize("seed", range(HISTORIES // BATCH))
@pytest.mark.parametrize("kind", DECIDED)
def test_deciders_agree_with_the_search(kind: str, seed: int) -> None:
    assert compare(kind, BATCH, seed).disagreements == []


@pytest.fixture(scope="module")
def busy(request: pytest.FixtureRequest) -> Iterator[None]:
    """Another process wants the core of these tests."""
    burner = subprocess.Popen([sys.executable, "-c", BURNER, str(os.getpid())])
    if (core := processor(request.config)) is not None:
        os.sched_setaffinity(burner.pid, {core})
    yield
    burner.kill()
    burner.wait()


@pytest.mark.lasting(on=code(grounds))
@pytest.mark.usefixtures("busy")
@pytest.mark.parametrize(("lab", "test"), TESTS)
def test_a_solution_passes_on_a_busy_core(
    stage: Stage, solutions: Path, lab: str, test: str
) -> None:
    seeds = seeds_for(test, None, BUSY)
    assert not failures(stage, solutions, lab, test, seeds, inline=False)
