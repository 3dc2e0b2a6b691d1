"""Each suite lists all of its modules and is worth 100 points. Only advice is tested for free."""

from __future__ import annotations

import re

import pytest

from autograder.base.catalog import LABS, SUITES
from autograder.base.steps import steps_of
from autograder.cluster.runner.decorators import original_name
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
def test_a_test_without_points_checks_only_advice_or_an_earlier_lab(name: str) -> None:
    items = re.split(r"\n\n|\n *(?:-|\d+\.) ", handout(name))
    for test in all_tests(LABS[name]):
        if not test.counts and original_name(test.name) == test.name:
            texts = " ".join(item for item in items if f"`{test.name}`" in item)
            assert set(re.findall(r"\b(?:must|should)\b", texts)) == {"should"}, (
                f"{test.name} needs points, or a clause that names it and has a *should* but no *must*"
            )


@pytest.mark.parametrize("name", LABS)
def test_every_step_has_a_test_with_points(name: str) -> None:
    counted = {test.name for test in list_tests(LABS[name])}
    free = [step.name for step in steps_of(LABS[name]) if counted.isdisjoint(step.tests)]
    assert free in ([], [OWN_LAYERS])
