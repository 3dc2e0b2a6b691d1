"""A stored grade stays the same when a later suite moves points to a test that had none."""

from __future__ import annotations

from collections.abc import Callable

import msgspec
import pytest

from autograder.base.failure import Failure, Kind
from autograder.base.verdict import Grade, LabVerdict, Verdict
from autograder.course.grades.grade_migration import GradeMigration
from autograder.course.settings.course_toml import CourseSettings, apply_weights, parse_settings
from autograder.grading.tests import list_tests, sum_up, with_weight
from tests.course.classes import make_grade

SCORED, DONOR = "test_release_given_up", "test_long_hold"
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


@by_migration
def test_a_stored_milestone_keeps_its_points(migrate: Migration) -> None:
    lab = scored(migrate, settings_with(**HOLDERS), "lock-holders", stored())
    assert (lab.points, lab.max_points, lab.broken_guarantees) == (20, 20, [])


@by_migration
def test_a_test_that_a_milestone_may_have_gained_is_undecided(migrate: Migration) -> None:
    lab = scored(migrate, settings_with(**HOLDERS), "lock-holders", stored(has_run=False))
    assert [t.name for t in lab.tests if t.verdict is Verdict.UNKNOWN and t.max_points] == [SCORED]


@pytest.mark.parametrize(
    ("lock", "total"),
    [({"weights": {SCORED: 5}}, 103), ({"weights": {SCORED: 0}}, 98), ({"left_out": [SCORED]}, 98)],
)
def test_the_settings_of_a_formerly_optional_test_still_apply(
    lock: dict[str, object], total: int
) -> None:
    settings = settings_with(**lock)
    tests = list_tests(settings.as_scored(settings.assignment("lock")))
    assert sum(test.points for test in tests) == total
