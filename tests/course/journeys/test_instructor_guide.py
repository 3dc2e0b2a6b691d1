"""The guide's first page and its settings agree with the program. `week/` tests the other pages."""

from __future__ import annotations

import csv
import re
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.course.settings.course_toml import (
    CourseSettings,
    LabSettings,
    included_tests,
    read_settings,
)
from autograder.course.settings.grading_config import TIME_LIMIT
from autograder.suites.seeds import SEEDS
from tests.course.classes import LOCK
from tests.course.guide import follow
from tests.course.screenshots import check_screenshot

PAGE = (REPOSITORY / "book/instructors_settings.md").read_text(encoding="utf-8")
SETTINGS, _, HARDENING, OPTIONAL_WEIGHTS = re.findall(r"(?ms)^```toml\n(.*?)^```", PAGE)


@pytest.mark.snapshot
@pytest.mark.usefixtures("browser")
def test_first_page_needs_no_clone(tmp_path: Path, request: pytest.FixtureRequest) -> None:
    results = follow("instructors", tmp_path, request.config)
    assert [each.returncode for each in results if each.returncode] == [1]
    with (tmp_path / "results" / "lock" / "class.csv").open(newline="") as table:
        points = {row["student"]: row["points"] for row in csv.DictReader(table)}
    assert int(points["bob"]) == 0 < int(points["ada"]) < 100
    check_screenshot("trial_report", tmp_path / "results/lock/students/ada.html", "main", request)


@pytest.mark.snapshot
def test_secret_command(tmp_path: Path, pytestconfig: pytest.Config) -> None:
    results = follow("instructors_settings", tmp_path, pytestconfig)
    assert [each.returncode for each in results] == [0]


def test_example_settings_are_valid(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(SETTINGS)
    found = read_settings(tmp_path / "course.toml")
    assert found.time_limit == TIME_LIMIT
    assert found.grading_config(LOCK).seeds == SEEDS
    assert found.grading_config(LOCK).secret_file == tmp_path / "secret-of-autumn"
    assert len(included_tests(found, LOCK)) == len(included_tests(CourseSettings(), LOCK)) - 1


def test_every_setting_is_documented() -> None:
    rows = re.findall(r"^\| `(\w+)` \|([^|]*)\|([^|]*)\|", PAGE, re.MULTILINE)
    of_all = set(CourseSettings.__struct_fields__) - {"labs", "folder"}
    of_one = set(LabSettings.__struct_fields__)
    assert {name for name, *_ in rows} == of_all | of_one
    for name, everywhere, one in rows:
        assert (everywhere.strip() == "yes") == (name in of_all)
        assert (one.strip() == "yes") == (name in of_one)


def test_example_of_hardening_is_valid(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(HARDENING)
    settings = read_settings(tmp_path / "course.toml")
    assert settings.total_points(settings.assignment("lock")) > 100
    assert settings.total_points(settings.assignment("raft")) == 100


def test_example_weights_of_optional_tests_are_valid(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(OPTIONAL_WEIGHTS)
    settings = read_settings(tmp_path / "course.toml")
    assert (
        included_tests(settings, settings.assignment("shards")).count(
            "test_servers_die_on_own_layers"
        )
        == 1
    )
