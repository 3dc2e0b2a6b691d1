"""The settings that a milestone inherits from its lab."""

import tomllib

import pytest

from autograder.course.settings.course_toml import SettingsError, parse_settings

LAB = 'late_penalty = "10%"\ngrace_hours = 2\ncheckoff_scores = "s.csv"\n'
DUE = "due = 2026-11-09\n"


def milestone(lab, own):
    text = f'timezone = "UTC"\n[labs.lock]\n{lab}\n[labs.lock.milestones.a]\n{own}\n'
    text += 'tests = ["test_acquire_and_release"]'
    return parse_settings(tomllib.loads(text), ".").policies()["lock-a"]


def test_milestone_inherits_rules_unless_it_sets_them():
    rules = milestone(LAB, DUE + "checkoff_weight = 20")
    assert (rules.late_penalty, rules.grace_hours, rules.checkoff_scores) == ("10%", 2, "s.csv")
    assert milestone(LAB, DUE + "grace_hours = 0").grace_hours == 0


def test_milestone_inherits_no_deadline_weight_or_student():
    rules = milestone(LAB + DUE + 'checkoff_weight = 20\nextensions.alee = "1 day"', "")
    assert (rules.due, rules.checkoff_weight, rules.extensions) == (None, 0, {})


def test_penalty_needs_some_deadline():
    with pytest.raises(SettingsError, match="late_penalty has no effect"):
        milestone(LAB, "")
