"""Listing of a lab's tests with their points and guarantees, without running them."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping
from dataclasses import replace
from pathlib import Path
from types import ModuleType
from typing import NamedTuple

import msgspec
import pytest

from autograder.base.catalog import LABS, Lab
from autograder.base.shell import quote_path
from autograder.base.verdict import NOT_RUN, LabVerdict, RunStatus, TestVerdict, Verdict
from autograder.cluster.runner.decorators import (
    ON_OWN_LAYERS,
    citations_of,
    declares,
    is_hardening,
    is_optional,
    original_name,
    points_of,
)
from autograder.cluster.runner.discovery import TestFunction, functions_in, module_of
from autograder.grading import instructor_tests
from autograder.grading.findings import charge_findings

OWN_LAYERS = "own_layers"  # the part for `check` that runs the tests on the student's own layers


class ListedTest(NamedTuple):
    """A test in a suite. `promise` is its docstring, which states the guarantee that it checks."""

    name: str
    points: int
    promise: str
    function: TestFunction

    @property
    def counts(self) -> bool:
        """Whether the test affects the grade: it is not optional, or a course has given it points."""
        return self.points > 0 or not is_optional(self.function)

    @property
    def is_hardening(self) -> bool:
        """Whether the test belongs to the hardening step, with or without points."""
        return is_hardening(self.function)

    @property
    def worth(self) -> str:
        """The test's points as a list of tests shows them, or the reason why it has none."""
        if self.counts:
            return str(self.points)
        return "hardening" if self.is_hardening else "optional"


def list_tests(lab: Lab, optional: bool = False) -> list[ListedTest]:
    """Return the tests of `tests_by_module` as one list."""
    return [test for tests in tests_by_module(lab, optional).values() for test in tests]


def all_tests(lab: Lab) -> list[ListedTest]:
    """Return every test that a lab can run, whether it counts or not."""
    return list_tests(replace(lab, selected=None, own_layers=True, left_out=()), optional=True)


def tests_by_module(lab: Lab, optional: bool = False) -> dict[Path, list[ListedTest]]:  # noqa: PT028
    """Return a lab's selected tests for each module of its suite, and then of its instructor.

    These are the tests that count and, with `optional`, the others that run along with them.
    """
    modules = {path: module_of(lab, path.stem) for path in lab.suite}
    for directory in instructor_tests.directories(lab):
        modules |= {path: lab.load(path) for path in instructor_tests.modules_in(directory)}
    return {
        path: [test for test in _selected_in(module, lab) if optional or test.counts]
        for path, module in modules.items()
    }


def _selected_in(module: ModuleType, lab: Lab) -> Iterator[ListedTest]:
    """Yield a module's tests that run, with their weights.

    An optional test goes with the test that it repeats or, if there is none, with its module.
    """
    weights, tests = dict(lab.weights), list(tests_in(module, optional=True))
    selected = {test.name for test in tests if lab.selected is None or test.name in lab.selected}
    for test in tests:
        weighted = test._replace(points=weights.get(test.name, test.points))
        original = original_name(test.name)
        if weighted.counts or test.name in (lab.selected or ()):
            runs = test.name in selected
        elif test.name in lab.left_out:
            runs = False
        elif test.name.endswith(ON_OWN_LAYERS):
            runs = original in selected and (lab.own_layers or test.name in weights)
        elif original != test.name:
            runs = original in selected
        else:
            runs = bool(selected) or not (lab.milestone or any(each.counts for each in tests))
        if runs:
            yield weighted


def hidden_test_names(lab: Lab) -> set[str]:
    """Return the names of the selected tests that students do not have."""
    modules = tests_by_module(lab, optional=True).items() if lab.hidden_tests else ()
    hidden = Path(lab.hidden_tests)
    return {test.name for path, tests in modules if path.parent == hidden for test in tests}


def pytest_targets(lab: Lab) -> list[str]:
    """Return the pytest arguments that select a lab's tests."""
    is_changed = lab.own_layers or lab.weights or instructor_tests.directories(lab)
    if lab.selected is None and not is_changed:
        return [str(path) for path in lab.suite]
    modules = tests_by_module(lab, optional=True).items()
    return [f"{path}::{test.name}" for path, tests in modules for test in tests]


def with_weight(test: TestVerdict, weight: int) -> TestVerdict:
    """Return the verdict with a new weight. A test earns either its full weight or nothing."""
    points = weight if test.verdict is Verdict.PASS else 0
    return msgspec.structs.replace(test, points=points, max_points=weight)


def weighted(lab: Lab, test: TestVerdict) -> TestVerdict:
    """Return the verdict with the weight that `lab` gives its test, if it gives one."""
    weight = dict(lab.weights).get(test.name)
    return test if weight is None else with_weight(test, weight)


def tests_of(lab: Lab, module: str) -> list[ListedTest]:
    """Return the tests in one module of a lab's suite."""
    return list(tests_in(module_of(lab, module)))


def tests_in(module: ModuleType, optional: bool = False) -> Iterator[ListedTest]:  # noqa: PT028
    """Yield a module's tests in the order of their definitions, the optional ones only on request."""
    for name, function in functions_in(module, optional):
        promise = " ".join((function.__doc__ or name).split())
        yield ListedTest(name, points_of(function), promise, function)


def enforced_rules(test: TestFunction, lab: str) -> tuple[str, ...]:
    """Return the keys of the rules that a test enforces."""
    rules = LABS[lab].rules if citations_of(test) and lab in LABS and LABS[lab].has_suite else []
    return tuple(rule.key for rule in rules if declares(test, rule))


class NotRun(NamedTuple):
    """The reason why a test has not run, if it is not an internal error."""

    status: RunStatus
    text: str


class Listing(NamedTuple):
    """The results of `list_tests` and `all_tests` for a lab. Both read the disk, so a class shares them."""

    lab: Lab
    counted: list[ListedTest]
    every: list[ListedTest]

    @classmethod
    def of(cls, lab: Lab) -> Listing:
        """List a lab's current tests."""
        return cls(lab, list_tests(lab), all_tests(lab))

    def verdict(
        self, decided: Mapping[str, TestVerdict], why: Callable[[str], str | NotRun]
    ) -> LabVerdict:
        """Assemble the lab's verdicts in suite order.

        A test that is missing from `decided` gets an `UNKNOWN` verdict, with `why(name)` as the reason.
        If it does not count, it is omitted.
        """
        tests = [decided.get(test.name) or undecided(test, why(test.name)) for test in self.counted]
        others = (test.name for test in self.every if not test.counts and test.name in decided)
        optional = [with_weight(decided[name], 0) for name in others]
        return score(self.lab.name, tests, dict(self.lab.weights), optional)


def score(
    lab: str, tests: list[TestVerdict], weights: Mapping[str, int], optional: list[TestVerdict]
) -> LabVerdict:
    """Apply weights to all of a lab's tests that count, charge their findings, and add them up."""
    tests = [with_weight(t, weights[t.name]) if t.name in weights else t for t in tests]
    return sum_up(lab, charge_findings(tests), optional)


def sum_up(lab: str, tests: list[TestVerdict], optional: list[TestVerdict]) -> LabVerdict:
    """Add up the points of the verdicts that count."""
    points, max_points = sum(t.points for t in tests), sum(t.max_points for t in tests)
    return LabVerdict(lab, points, max_points, tests, optional)


def skip_reason(report: pytest.TestReport) -> str:
    """Return the reason why pytest skipped a test, or "" if it did not."""
    if report.skipped and isinstance(report.longrepr, tuple):
        return report.longrepr[2].removeprefix("Skipped: ")
    return ""


def undecided(test: ListedTest, why: str | NotRun) -> TestVerdict:
    """Return an `UNKNOWN` verdict. A plain string describes an internal error."""
    if isinstance(why, str):
        evidence = f"internal error: {why}"
    else:
        evidence = why.text if why.status is RunStatus.DISTURBED else f"{NOT_RUN} {why.text}"
    return TestVerdict(
        name=test.name,
        points=0,
        max_points=test.points,
        verdict=Verdict.UNKNOWN,
        promise=test.promise,
        evidence=evidence,
        seed=0,
        command="",
        virtual_seconds=0.0,
        real_seconds=0.0,
        optional=is_optional(test.function),
        hardening=test.is_hardening,
        run=RunStatus.RAN if isinstance(why, str) else why.status,
    )


def is_undecided(tests: list[TestVerdict]) -> bool:
    """Return whether any test that counts is undecided, and so needs an instructor's review."""
    return any(test.counts and test.verdict is Verdict.UNKNOWN for test in tests)


def listing_command(lab: Lab) -> str:
    """Return the command that lists a lab's tests. It accepts an own lab only as a path."""
    return f"autograder labs {quote_path(lab.directory or lab.name)}"
