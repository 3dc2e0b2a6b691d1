"""Each of Raft's steps can be passed before the next is begun, and its check catches its mistakes."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.catalog import LABS
from autograder.steps import steps_named, steps_of
from tests.mutants.runner import HybridRunner
from tests.steps.programs import failures, mistakes_of, program, step_files, survival, write_program
from tests.suites.alternatives import DESIGNS
from tests.tiers import sampled

pytestmark = pytest.mark.lab("raft")

CHECKS = {step.name: step.tests for step in steps_of(LABS["raft"])}
MISTAKES = mistakes_of("raft")
REVIEWS = [step.name for step in steps_of(LABS["raft"]) if step.is_review]
# The gate leaves out the reviews' mistakes, most of which repeat earlier ones, and an infinite loop.
SAMPLE = [
    mistake
    for mistake in MISTAKES
    if mistake.partition("/")[0] not in REVIEWS and mistake != "3B.7/event_never_cleared"
]


def test_every_step_has_a_program_and_mistakes_for_its_own_check() -> None:
    assert list(step_files("raft")) == list(CHECKS)
    for step, file in step_files("raft").items():
        assert file.mistakes, step
        for name, mistake in file.mistakes.items():
            assert mistake.caught_by in CHECKS[step], f"{step}/{name}"


@pytest.mark.slow
def test_every_mistake_changes_its_program() -> None:
    for step, name in (mistake.split("/") for mistake in MISTAKES):
        assert program("raft", step, name) != program("raft", step), f"{step}/{name}"


@pytest.mark.slow
@pytest.mark.parametrize("step", CHECKS)
def test_a_step_passes_before_the_next_is_begun(
    step: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    root = write_program("raft", step, tmp_path)
    assert list(failures(hybrid_runner, "raft", CHECKS[step], root)) == []


@pytest.mark.slow
def test_another_design_of_elections_passes_its_part(hybrid_runner: HybridRunner) -> None:
    steps = steps_named(steps_of(LABS["raft"]), "3A")
    tests = dict.fromkeys(test for step in steps for test in step.tests)
    assert list(failures(hybrid_runner, "raft", tests, DESIGNS / "elections_alone")) == []


@pytest.mark.nightly
@pytest.mark.parametrize("step", list(CHECKS)[1:])
def test_a_step_breaks_no_earlier_check(
    step: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    earlier = list(CHECKS)[: list(CHECKS).index(step)]
    tests = dict.fromkeys(test for name in earlier for test in CHECKS[name])
    root = write_program("raft", step, tmp_path)
    assert list(failures(hybrid_runner, "raft", tests, root)) == []


@pytest.mark.slow
@pytest.mark.parametrize("mistake", sampled(MISTAKES, *SAMPLE))
def test_a_mistake_fails_its_step(
    mistake: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    step, name = mistake.split("/")
    assert survival(hybrid_runner, "raft", step, name, tmp_path) == ""
