"""The settings that give a hardening test its points."""

import tomllib

import pytest

from autograder.base.catalog import LABS
from autograder.cluster.runner.decorators import hardening_points
from autograder.course.distribution.student_points import student_files
from autograder.course.runner.result_store import cache_key
from autograder.course.settings.course_toml import SettingsError, parse_settings, warn_once
from autograder.grading.tests import all_tests, list_tests
from tests.course.classes import CONFIG, LOCK, SUBMISSION

HARDENING = {t.name: hardening_points(t.function) for t in all_tests(LOCK) if t.is_hardening}
MOVED, CORE = "test_release_twice", "test_long_hold"  # both are in the module `holders`
MILESTONE = "[labs.lock.milestones.part]\ntests = {}\n"


def parse(text):
    warn_once.cache_clear()
    return parse_settings(tomllib.loads(text), ".")


def hardening_in(text, name="lock"):
    """Return the points of the hardening tests that count in an assignment."""
    settings = parse(text)
    tests = list_tests(settings.as_scored(settings.assignment(name)))
    return {test.name: test.points for test in tests if test.is_hardening}


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", {}),
        ("hardening = true", HARDENING),
        ("[labs.lock]\nhardening = true", HARDENING),
        ("[labs.kv]\nhardening = true", {}),
        ("hardening = true\n[labs.lock]\nhardening = false", {}),
        ("hardening = false\n[labs.lock]\nhardening = true", HARDENING),
    ],
)
def test_a_lab_overrides_the_course(text, expected):
    assert hardening_in(text) == expected


def test_the_points_come_on_top_of_the_core():
    settings = parse("hardening = true")
    assert settings.total_points(settings.assignment("lock")) == 100 + sum(HARDENING.values())


@pytest.mark.parametrize(
    ("line", "points"),
    [
        (f"weights.{MOVED} = 9", 9),
        (f"weights.{MOVED} = 0", None),
        (f"left_out = ['{MOVED}']", None),
    ],
)
def test_a_weight_or_an_exclusion_wins(line, points):
    text = f"hardening = true\n[labs.lock]\n{line}\n{MILESTONE.format([CORE, MOVED])}"
    assert hardening_in(text).get(MOVED) == points
    assert hardening_in(text, "lock-part").get(MOVED) == points


def test_a_milestone_that_names_a_test_counts_it_there_alone():
    text = MILESTONE.format([MOVED])
    assert hardening_in(text, "lock-part") == {MOVED: HARDENING[MOVED]}
    assert hardening_in(text) == {}


def test_a_module_selects_only_the_tests_that_count():
    text = MILESTONE.format(["holders"])
    assert hardening_in(text, "lock-part") == {}
    assert MOVED in hardening_in(f"hardening = true\n{text}", "lock-part")
    assert hardening_in(f"[labs.lock]\nweights.{MOVED} = 3\n{text}", "lock-part") == {MOVED: 3}


@pytest.mark.parametrize("text", ["hardening = true", f"[labs.lock]\nweights.{MOVED} = 3"])
def test_the_points_are_no_input_of_a_verdict(text):
    lab = parse(text).assignment("lock")
    assert cache_key(SUBMISSION, lab, CONFIG) == cache_key(SUBMISSION, LOCK, CONFIG)


@pytest.mark.parametrize("value", ["true", "false"])
def test_a_course_that_sets_hardening_gets_no_note(value, caplog):
    parse(f"hardening = {value}\n[labs.lock]\nweights.{MOVED} = 3")
    assert caplog.messages == []


def test_a_milestone_without_points_opens_but_is_not_graded_or_handed_out():
    settings = parse(f"[labs.lock]\nweights.{MOVED} = 0\n{MILESTONE.format([MOVED])}")

    settings.require_points(settings.assignment("lock"))
    with pytest.raises(SettingsError, match="lock-part has no test with points"):
        settings.require_points(settings.assignment("lock-part"))
    assert b'"part"' not in b"".join(student_files(settings, LABS["lock"]).values())
