"""A stored grade stays the same when a later suite moves points to a test that had none."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Grade, LabVerdict, Verdict
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.settings.course_toml import CourseSettings, apply_weights, parse_settings
from autograder.grading import tests as suites
from autograder.grading.provenance import suite_version
from autograder.grading.tests import list_tests, sum_up, with_weight
from tests.course.classes import LOCK, make_grade

SCORED, DONOR = "test_killed_after_the_release", "test_long_hold"
POINTS = {test.name: test.points for test in list_tests(LOCK)}
MODULE = {test.name for test in suites.tests_of(LOCK, "test_holders")}
HOLDERS = {"milestones": {"holders": {"tests": ["holders"]}}}
Migration = Callable[[GradeMigration, Grade], Grade]
by_migration = pytest.mark.parametrize(
    "migrate", [GradeMigration.as_graded, GradeMigration.update_to_current_suite]
)


def settings_with(**lock: object) -> CourseSettings:
    return parse_settings({"labs": {"lock": lock}}, ".")


def stored(has_run: bool = True) -> Grade:
    """Return full points from a suite in which `SCORED` was optional, and found two holders."""
    grade = make_grade()
    tests = {test.name: test for test in grade.labs[0].tests}
    scored = tests.pop(SCORED)
    tests[DONOR] = with_weight(tests[DONOR], tests[DONOR].max_points + scored.max_points)
    failure = Failure(Kind.SAFETY, guarantee="mutual exclusion")
    failed = msgspec.structs.replace(scored, optional=True, verdict=Verdict.FAIL, failure=failure)
    lab = sum_up("lock", [*tests.values()], [with_weight(failed, 0)] if has_run else [])
    return msgspec.structs.replace(grade, labs=[lab])


def scored(migrate: Migration, settings: CourseSettings, name: str, grade: Grade) -> LabVerdict:
    return apply_weights(settings, migrate(GradeMigration(settings.assignment(name)), grade)).labs[
        0
    ]


@by_migration
@pytest.mark.parametrize("has_run", [True, False])
def test_a_stored_grade_keeps_its_points(migrate: Migration, has_run: bool) -> None:
    lab = scored(migrate, settings_with(), "lock", stored(has_run))
    assert (lab.points, lab.max_points, lab.broken_guarantees) == (100, 100, [])


def stored_milestone(has_run: bool, suite: str = "earlier") -> Grade:
    """Return the part of `stored` that the milestone `holders` has run."""
    grade = stored(has_run)
    [lab] = grade.labs
    part = sum_up("lock", [test for test in lab.tests if test.name in MODULE], lab.optional)
    provenance = msgspec.structs.replace(grade.provenance, suite=suite)
    return msgspec.structs.replace(grade, labs=[part], provenance=provenance)


def undecided_with_points(lab: LabVerdict) -> list[str]:
    return [test.name for test in lab.tests if test.verdict is Verdict.UNKNOWN and test.max_points]


@by_migration
@pytest.mark.parametrize("has_run", [True, False])
def test_a_stored_milestone_keeps_its_points(migrate: Migration, has_run: bool) -> None:
    lab = scored(migrate, settings_with(**HOLDERS), "lock-holders", stored_milestone(has_run))
    total = sum(POINTS[name] for name in MODULE)
    assert (lab.points, lab.max_points, lab.broken_guarantees) == (total, total, [])


@by_migration
def test_a_test_that_the_course_has_added_is_undecided(migrate: Migration) -> None:
    grade = stored_milestone(has_run=False, suite=suite_version())
    lab = scored(migrate, settings_with(**HOLDERS), "lock-holders", grade)
    assert undecided_with_points(lab) == [SCORED]


@by_migration
def test_a_test_of_another_module_is_undecided_even_after_an_upgrade(migrate: Migration) -> None:
    settings = settings_with(milestones={"holders": {"tests": ["holders", "test_nested"]}})
    lab = scored(migrate, settings, "lock-holders", stored_milestone(has_run=False))
    assert undecided_with_points(lab) == ["test_nested"]


@pytest.mark.parametrize(
    ("lock", "points"),
    [({"weights": {SCORED: 5}}, 5), ({"weights": {SCORED: 0}}, 0), ({"left_out": [SCORED]}, 0)],
)
def test_the_settings_of_a_formerly_optional_test_still_apply(
    lock: dict[str, object], points: int
) -> None:
    settings = settings_with(**lock)
    assert settings.total_points(settings.assignment("lock")) == 100 - POINTS[SCORED] + points
