"""A stored `course.toml` may name any suite test of any release."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.base.catalog import LABS, is_removed
from autograder.course.settings.course_toml import parse_settings
from autograder.grading import selection

# Each line has a lab and one of its tests.
NAMES = Path(__file__).with_name("suite_test_names.txt")


@pytest.mark.slow
def test_every_released_test_name_is_accepted() -> None:
    for lab, test in map(str.split, NAMES.read_text(encoding="utf-8").splitlines()):
        if not is_removed(lab, test):
            assert selection.tests_named(LABS[lab], test), f"{lab} has no {test}"
        parse_settings({"labs": {lab: {"weights": {test: 3}}}}, "")
