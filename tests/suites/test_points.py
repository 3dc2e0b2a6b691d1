"""Each suite lists all of its modules and is worth 100 points. Hardening is tested for free."""

from __future__ import annotations

import re

import pytest

from autograder.base.catalog import LABS, SUITES
from autograder.base.steps import HARDENING, steps_of
from autograder.cluster.runner.decorators import hardening_points, original_name
from autograder.grading.handout_rules import HARDENING_SECTION
from autograder.grading.tests import OWN_LAYERS, all_tests, list_tests
from tests.suites.test_handouts import handout


@pytest.mark.parametrize("name", LABS)
def test_the_points_of_a_lab_add_up_to_a_hundred(name: str) -> None:
    tests = list_tests(LABS[name])
    assert sum(test.points for test in tests) == 100
    assert all(test.points > 0 and test.promise.endswith(".") for test in tests)
    assert len({test.name for test in tests}) == len(tests)


@pytest.mark.parametrize("name", LABS)
def test_a_suite_lists_all_of_its_modules(name: str) -> None:
    suite = LABS[name].suite
    assert sorted(suite) == sorted((SUITES / name).glob("test_*.py"))


@pytest.mark.parametrize("name", LABS)
def test_a_test_without_points_is_hardening_or_checks_an_earlier_lab(name: str) -> None:
    free = [test for test in all_tests(LABS[name]) if not test.counts]
    for test in free:
        assert hardening_points(test.function) > 0 or original_name(test.name) != test.name
    assert all(test.promise.endswith(".") for test in free if test.is_hardening)


@pytest.mark.parametrize("name", LABS)
def test_hardening_is_the_last_step_and_the_last_section(name: str) -> None:
    hardening = {test.name for test in all_tests(LABS[name]) if test.is_hardening}
    *earlier, last = steps_of(LABS[name])
    last_section = re.findall(r"^## (.*)", handout(name), re.MULTILINE)[-1]

    assert (last_section == HARDENING_SECTION) == bool(hardening)
    assert hardening == (set(last.tests) if last.name == HARDENING else set())
    for step in earlier:
        assert hardening.isdisjoint(step.tests), step.name


@pytest.mark.parametrize("name", LABS)
def test_every_step_has_a_test_with_points(name: str) -> None:
    counted = {test.name for test in list_tests(LABS[name])}
    free = {step.name for step in steps_of(LABS[name]) if counted.isdisjoint(step.tests)}
    assert free <= {OWN_LAYERS, HARDENING}
