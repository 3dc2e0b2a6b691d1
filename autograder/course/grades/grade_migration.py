"""Updating of stored grades after tests were added to, renamed in or removed from a suite."""

from __future__ import annotations

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.verdict import Grade, TestVerdict
from autograder.cluster.runner.decorators import is_optional
from autograder.course.settings.renamed_tests import current_name
from autograder.grading.tests import all_tests, lab_verdict, list_tests, undecided, with_weight

_NEWER_TEST_REASON = "this test was added after grading; grade the submission again"


def update_to_current_suite(lab: Lab, grade: Grade) -> Grade:
    """Return the grade with the current suite's tests, matched by name. Removed tests are dropped.

    A verdict keeps its points, so that an upgrade changes a grade only when its submission is graded
    again. A test without a verdict is undecided, and has points only if the course may have added it.
    """
    current = {test.name: test for test in all_tests(lab)}
    verdicts: dict[str, TestVerdict] = {}
    for test in [test for graded_lab in grade.labs for test in graded_lab.reported]:
        name = current_name(lab.name, test.name)
        if name in current and (name == test.name or name not in verdicts):
            points = (
                current[name].points if is_optional(current[name].function) else test.max_points
            )
            verdicts[name] = with_weight(msgspec.structs.replace(test, name=name), points)
    if lab.selected is None and not lab.directory:
        for added in list_tests(LABS[lab.name]):
            verdicts.setdefault(added.name, with_weight(undecided(added, _NEWER_TEST_REASON), 0))
    return msgspec.structs.replace(
        grade, labs=[lab_verdict(lab, verdicts, lambda name: _NEWER_TEST_REASON)]
    )


def as_graded(lab: Lab, grade: Grade) -> Grade:
    """Return the grade with the tests and points of the suite that produced it, under today's names.

    If the course has a milestone, its own tests or weights for optional ones, the current selection
    applies instead.
    """
    if lab.selected is not None or lab.visible_tests or lab.hidden_tests or lab.weights:
        return update_to_current_suite(lab, grade)
    tests = [
        msgspec.structs.replace(test, name=current_name(lab.name, test.name) or test.name)
        for test in grade.labs[0].tests
    ]
    return msgspec.structs.replace(
        grade, labs=[msgspec.structs.replace(grade.labs[0], tests=tests)]
    )


def newer_tests(lab: Lab, grade: Grade) -> list[str]:
    """Return the names of the tests that were added to the suite after the grade was produced."""
    graded = {
        current_name(lab.name, test.name)
        for graded_lab in grade.labs
        for test in graded_lab.reported
    }
    return [test.name for test in list_tests(lab) if test.name not in graded]
