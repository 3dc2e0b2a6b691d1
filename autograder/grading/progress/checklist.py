"""The steps that a student has to finish for a lab, for one of its milestones, or for the warm-up."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.main_path import WARM_UP, WARM_UP_LAB, WARM_UP_PAGE, lab_label
from autograder.base.steps import Step, steps_of
from autograder.grading.tests import ListedTest, list_tests, tests_by_module


@dataclass(frozen=True)
class Checklist:
    """The required steps of an assignment.

    Attributes:
        name: The argument of `autograder next`, such as "raft", "raft-elections" or "warm-up".
        lab: The lab, with the course's tests and points.
        required: The names of the tests that count.
    """

    name: str
    title: str
    lab: Lab
    steps: Sequence[Step]
    required: frozenset[str]

    @property
    def files(self) -> list[str]:
        """The files that the steps edit."""
        return [*dict.fromkeys(file for step in self.steps for file in step.files)]


def checklist_of(lab: Lab) -> Checklist:
    """Return the checklist of a lab or a milestone. It omits steps that add no required test."""
    title = lab.title if lab.directory else f"{lab_label(lab)}: {lab.title}"
    title += f", milestone {lab.milestone}" if lab.milestone else ""
    required = frozenset(test.name for test in list_tests(lab))
    steps, untested = [], set(required)
    for step in assigned_steps(lab):
        steps += [step] if untested.intersection(step.tests) else []
        untested -= {*step.tests}
    return Checklist(lab.assignment, title, lab, steps, required)


def warm_up_checklist() -> Checklist:
    """Return the checklist of the warm-up, which no course's settings change."""
    lab = replace(LABS[WARM_UP_LAB], selected=warm_up_tests())
    return replace(checklist_of(lab), name=WARM_UP, title=WARM_UP.capitalize())


def warm_up_tests() -> tuple[str, ...]:
    """Return the names of the warm-up's tests."""
    steps = (step for step in steps_of(LABS[WARM_UP_LAB]) if step.page == WARM_UP_PAGE)
    return tuple(name for step in steps for name in step.tests)


def assigned_steps(lab: Lab) -> list[Step]:
    """Return a lab's steps with only the tests that its course runs.

    Tests in no step, such as an instructor's, follow as one step per file.
    """
    modules = tests_by_module(lab, optional=True)
    names = {test.name for tests in modules.values() for test in tests}
    listed = steps_of(lab)
    steps = [
        msgspec.structs.replace(step, tests=tuple(name for name in step.tests if name in names))
        for step in listed
    ]
    covered = {name for step in listed for name in step.tests}
    for path, tests in modules.items():
        others = [test for test in tests if test.name not in covered]
        steps.append(_file_step(lab, path.stem, others))
    return [step for step in steps if step.tests]


def _file_step(lab: Lab, module: str, tests: Sequence[ListedTest]) -> Step:
    name = module.removeprefix("test_")
    text = "\n".join(["Make these tests pass:\n", *(f"- {test.promise}" for test in tests)])
    names = tuple(test.name for test in tests)
    return Step(name, f"The tests in {module}.py", "", text, lab.files, tests=names, is_review=True)
