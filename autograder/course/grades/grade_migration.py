"""The reading of stored grades after the suite, or the course's choice of tests, has changed.

An upgrade changes a grade only when its submission is graded again. So a verdict keeps its points even
if its test was removed or moved to the hardening step, and a test that the upgrade added has none.
A change of the course's settings applies at once.
"""

from __future__ import annotations

from collections.abc import Iterator
from functools import cached_property

import msgspec

from autograder.base.catalog import LABS, Lab, current_name
from autograder.base.verdict import Grade, TestVerdict
from autograder.cluster.runner.decorators import is_optional
from autograder.grading.provenance import suite_version
from autograder.grading.tests import (
    ListedTest,
    Listing,
    sum_up,
    tests_by_module,
    undecided,
    with_weight,
)

_NEWER_TEST_REASON = "this test was added after grading; grade the submission again"


class GradeMigration:
    """The migration of a lab's stored grades. It lists the current tests once for a whole class."""

    def __init__(self, lab: Lab) -> None:
        self._lab = lab

    def as_graded(self, grade: Grade) -> Grade:
        """Return the grade under today's names, for the tests that the course selects now.

        A test that the course has added since is undecided.
        """
        tests, optional = self._stored_verdicts(grade)
        added = [test for test in self._missing_verdicts(grade, tests) if test.max_points]
        return self._with_tests(grade, [*tests, *added], optional)

    def update_to_current_suite(self, grade: Grade) -> Grade:
        """Return the same points with a verdict for every test that counts, in the suite's order.

        The tests that counted only in the grade's own suite come last.
        """
        tests, optional = self._stored_verdicts(grade)
        tests += self._missing_verdicts(grade, tests)
        places = {name: place for place, name in enumerate(self._counted)}
        tests.sort(key=lambda test: places.get(test.name, len(places)))
        names = {test.name for test in tests}
        return self._with_tests(grade, tests, [t for t in optional if t.name not in names])

    def newer_tests(self, grade: Grade) -> list[str]:
        """Return the names of the tests that were added to the suite after the grade was produced."""
        graded = self._by_current_name(grade)
        return [name for name in self._counted if name not in graded]

    def _with_tests(
        self, grade: Grade, tests: list[TestVerdict], optional: list[TestVerdict]
    ) -> Grade:
        return msgspec.structs.replace(grade, labs=[sum_up(self._lab.name, tests, optional)])

    def _by_current_name(self, grade: Grade) -> dict[str, TestVerdict]:
        verdicts: dict[str, TestVerdict] = {}
        for test in (test for graded_lab in grade.labs for test in graded_lab.reported):
            name = current_name(self._lab.name, test.name)
            if name == test.name or name not in verdicts:
                verdicts[name] = msgspec.structs.replace(test, name=name)
        return verdicts

    def _stored_verdicts(self, grade: Grade) -> tuple[list[TestVerdict], list[TestVerdict]]:
        """Return the grade's verdicts that count, and its optional ones."""
        tests, optional = list[TestVerdict](), list[TestVerdict]()
        for name, verdict in self._by_current_name(grade).items():
            test = self._every.get(name)
            if test is None:
                if verdict.counts and _is_from_other_suite(grade):
                    tests.append(verdict)
            elif _has_become_optional(verdict, test):
                is_scored = verdict.counts or name in self._counted
                (tests if is_scored else optional).append(verdict)
            elif name in self._counted:
                has_weight = is_optional(test.function)
                tests.append(with_weight(verdict, test.points) if has_weight else verdict)
            elif not test.counts:
                optional.append(with_weight(verdict, 0))
        return tests, optional

    def _missing_verdicts(self, grade: Grade, tests: list[TestVerdict]) -> list[TestVerdict]:
        """Return an undecided verdict for each test that counts and is not among `tests`."""
        graded = {test.name for test in tests}
        missing = [test for name, test in self._counted.items() if name not in graded]
        new = set(self._possibly_new(graded)) if missing and _is_from_other_suite(grade) else ()
        return [
            with_weight(undecided(test, _NEWER_TEST_REASON), 0 if test.name in new else test.points)
            for test in missing
        ]

    def _possibly_new(self, graded: set[str]) -> Iterator[str]:
        """Yield the tests that an upgrade can have added to an assignment with the tests `graded`.

        A milestone gains such a test only through a module that it had already.
        """
        for tests in self._built_in_modules:
            if self._lab.selected is None or any(test.name in graded for test in tests):
                yield from (test.name for test in tests if test.counts or test.is_hardening)

    @cached_property
    def _listing(self) -> Listing:
        return Listing.of(self._lab)

    @cached_property
    def _every(self) -> dict[str, ListedTest]:
        return {test.name: test for test in self._listing.every}

    @cached_property
    def _counted(self) -> dict[str, ListedTest]:
        return {test.name: test for test in self._listing.counted}

    @cached_property
    def _built_in_modules(self) -> list[list[ListedTest]]:
        if self._lab.directory:
            return []
        return list(tests_by_module(LABS[self._lab.name], optional=True).values())


def _is_from_other_suite(grade: Grade) -> bool:
    return grade.provenance.suite != suite_version()


def _has_become_optional(verdict: TestVerdict, test: ListedTest) -> bool:
    """Return whether a test has become optional, or a hardening test, since it produced a verdict."""
    if test.is_hardening:
        return not verdict.hardening
    return is_optional(test.function) and not verdict.optional
