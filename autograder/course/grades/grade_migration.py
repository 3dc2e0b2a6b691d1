"""Updating of stored grades after tests were added to, renamed in or removed from a suite."""

from __future__ import annotations

from functools import cached_property

import msgspec

from autograder.base.catalog import LABS, Lab
from autograder.base.verdict import Grade, TestVerdict
from autograder.cluster.runner.decorators import is_optional
from autograder.course.settings.renamed_tests import current_name
from autograder.grading.tests import Listing, list_tests, undecided, with_weight

_NEWER_TEST_REASON = "this test was added after grading; grade the submission again"


class GradeMigration:
    """The migration of a lab's stored grades. It lists the current tests once for a whole class."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab

    def update_to_current_suite(self, grade: Grade) -> Grade:
        """Return the grade with the current suite's tests, matched by name. Removed tests are dropped.

        A verdict keeps its points, so that an upgrade changes a grade only when its submission is graded
        again. A test without a verdict is undecided, and has points only if the course may have added it.
        """
        current = {test.name: test for test in self._listing.every}
        verdicts: dict[str, TestVerdict] = {}
        for test in [test for graded_lab in grade.labs for test in graded_lab.reported]:
            name = current_name(self._lab.name, test.name)
            if name in current and (name == test.name or name not in verdicts):
                points = (
                    current[name].points if is_optional(current[name].function) else test.max_points
                )
                verdicts[name] = with_weight(msgspec.structs.replace(test, name=name), points)
        updated = self._listing.verdict(self._unscored | verdicts, lambda name: _NEWER_TEST_REASON)
        return msgspec.structs.replace(grade, labs=[updated])

    def as_graded(self, grade: Grade) -> Grade:
        """Return the grade with the tests and points of the suite that produced it, under today's names.

        If the course has a milestone, its own tests or weights for optional ones, the current selection
        applies instead.
        """
        lab = self._lab
        if lab.selected is not None or lab.visible_tests or lab.hidden_tests or lab.weights:
            return self.update_to_current_suite(grade)
        tests = [
            msgspec.structs.replace(test, name=current_name(lab.name, test.name) or test.name)
            for test in grade.labs[0].tests
        ]
        return msgspec.structs.replace(
            grade, labs=[msgspec.structs.replace(grade.labs[0], tests=tests)]
        )

    def newer_tests(self, grade: Grade) -> list[str]:
        """Return the names of the tests that were added to the suite after the grade was produced."""
        graded = {
            current_name(self._lab.name, test.name)
            for graded_lab in grade.labs
            for test in graded_lab.reported
        }
        return [test.name for test in self._listing.counted if test.name not in graded]

    @cached_property
    def _listing(self) -> Listing:
        return Listing.of(self._lab)

    @cached_property
    def _unscored(self) -> dict[str, TestVerdict]:
        """The verdicts without points for the tests that only an upgrade can have added."""
        is_whole = self._lab.selected is None and not self._lab.directory
        tests = list_tests(LABS[self._lab.name]) if is_whole else []
        return {test.name: with_weight(undecided(test, _NEWER_TEST_REASON), 0) for test in tests}
