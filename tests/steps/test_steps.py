"""Each step of a main lab can be passed before the next is begun, and its check catches its mistakes.

Cases are named `LAB/STEP` and `LAB/STEP/MISTAKE`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.base.main_path import MAIN_LABS
from autograder.base.steps import HARDENING, Step, steps_named, steps_of
from autograder.cluster.runner.decorators import WITHOUT_FALLBACK
from autograder.grading.progress.checklist import checklist_of
from autograder.grading.tests import OWN_LAYERS
from tests.mutants.runner import HybridRunner
from tests.steps.programs import failures, mistakes_of, program, step_files, survival, write_program
from tests.suites.alternatives import DESIGNS

STEPS = {
    f"{lab}/{step.name}": step
    for lab in MAIN_LABS
    for step in steps_of(LABS[lab])
    if step.name != OWN_LAYERS
}
MISTAKES = [f"{lab}/{mistake}" for lab in MAIN_LABS for mistake in mistakes_of(lab)]
# The gate leaves out these cases, and the reviews' mistakes, most of which repeat earlier ones.
EXPENSIVE = {
    *("mapreduce/3", "mapreduce/4", "mapreduce/5", "kv/2", "lock/3"),
    *("replicated/2a", "replicated/2c", "replicated/3"),
    *("shards/6", "shards/11", "shards/12", "shards/13"),
    "raft/hardening/event_never_cleared",
}


def cases(names: Iterable[str], is_nightly: Callable[[str], bool]) -> list[object]:
    """Return a test's parameters, each marked with its lab and its tier."""
    return [
        pytest.param(
            name,
            marks=[
                pytest.mark.lab(name.partition("/")[0]),
                pytest.mark.nightly if is_nightly(name) else pytest.mark.slow,
            ],
        )
        for name in names
    ]


def checked_by(*steps: Step) -> list[str]:
    """Return the tests of some steps, except the optional ones that need an earlier lab's solution."""
    tests = dict.fromkeys(test for step in steps for test in step.tests)
    return [test for test in tests if not test.endswith(WITHOUT_FALLBACK)]


def is_nightly_mistake(mistake: str) -> bool:
    return mistake in EXPENSIVE or STEPS[mistake.rpartition("/")[0]].is_review


def steps_before(case: str) -> list[Step]:
    steps = steps_of(LABS[case.partition("/")[0]])
    return [step for step in steps[: steps.index(STEPS[case])] if step.name != OWN_LAYERS]


def test_the_expensive_cases_exist() -> None:
    assert EXPENSIVE.issubset([*STEPS, *MISTAKES])


@pytest.mark.parametrize("lab", MAIN_LABS)
def test_every_step_has_a_program_and_mistakes_for_its_own_check(lab: str) -> None:
    written = [f"{lab}/{step}" for step in step_files(lab)]
    assert written == [case for case in STEPS if case.startswith(f"{lab}/")]
    required = checklist_of(LABS[lab]).required
    for case, file in zip(written, step_files(lab).values(), strict=True):
        assert file.mistakes, case
        for name, mistake in file.mistakes.items():
            assert mistake.caught_by in STEPS[case].tests, f"{case}/{name}"
            is_optional = mistake.caught_by not in required
            assert is_optional == (STEPS[case].name == HARDENING), f"{case}/{name}"


@pytest.mark.slow
@pytest.mark.parametrize("lab", MAIN_LABS)
def test_every_mistake_changes_its_program(lab: str) -> None:
    for step, name in (mistake.split("/") for mistake in mistakes_of(lab)):
        assert program(lab, step, name) != program(lab, step), f"{step}/{name}"


@pytest.mark.parametrize("case", cases(STEPS, EXPENSIVE.__contains__))
def test_a_step_passes_before_the_next_is_begun(
    case: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    lab, step = case.split("/")
    root = write_program(lab, step, tmp_path)
    assert list(failures(hybrid_runner, lab, checked_by(STEPS[case]), root)) == []


@pytest.mark.slow
@pytest.mark.lab("raft")
def test_another_design_of_elections_passes_its_part(hybrid_runner: HybridRunner) -> None:
    tests = checked_by(*steps_named(steps_of(LABS["raft"]), "3A"))
    assert list(failures(hybrid_runner, "raft", tests, DESIGNS / "elections_alone")) == []


@pytest.mark.parametrize("case", cases(filter(steps_before, STEPS), lambda _: True))
def test_a_step_breaks_no_earlier_check(
    case: str, hybrid_runner: HybridRunner, tmp_path: Path
) -> None:
    lab, step = case.split("/")
    root = write_program(lab, step, tmp_path)
    assert list(failures(hybrid_runner, lab, checked_by(*steps_before(case)), root)) == []


@pytest.mark.parametrize("case", cases(MISTAKES, is_nightly_mistake))
def test_a_mistake_fails_its_step(case: str, hybrid_runner: HybridRunner, tmp_path: Path) -> None:
    lab, step, name = case.split("/")
    assert survival(hybrid_runner, lab, step, name, tmp_path) == ""
