"""The guide's pages about single tasks show what happens in the class that the Canvas recipe graded."""

from __future__ import annotations

import shutil
from pathlib import Path
from zipfile import ZipFile

import pytest

from tests.course import guide
from tests.course.journeys.week.test_week import GRADES, column
from tests.course.screenshots import check_screenshot

pytestmark = [pytest.mark.slow, pytest.mark.snapshot]


@pytest.fixture
def course(canvas: Path, tmp_path: Path) -> Path:
    return shutil.copytree(canvas, tmp_path / "course")


def exit_codes(topic: str, directory: Path, config: pytest.Config) -> list[int]:
    return [each.returncode for each in guide.follow(f"instructors_{topic}", directory, config)]


def grades(course: Path) -> dict[str, str]:
    return column(course / "gradebook.csv", "SIS Login ID", "Lock (90177)")


def run(course: Path, *commands: str) -> list[int]:
    return [guide._run(f"autograder {each} --lab lock", course).returncode for each in commands]


def test_repeating_the_routine_changes_no_grade(course: Path, pytestconfig: pytest.Config) -> None:
    (course / "gradebook.csv.1.bak").replace(course / "gradebook.csv")
    again = "import submissions.zip --roster gradebook.csv", "grade-class submitted"
    assert run(course, *again, "marks --into gradebook.csv") == [0, 1, 0]
    assert exit_codes("grading", course, pytestconfig) == []  # the page shows only a table
    assert grades(course) == GRADES


def test_handout(tmp_path: Path, pytestconfig: pytest.Config) -> None:
    assert exit_codes("collect", tmp_path, pytestconfig) == [0]
    assert {"labs", "autograder"} <= {path.name for path in (tmp_path / "to-students").iterdir()}


def test_regrade_and_hold(course: Path, pytestconfig: pytest.Config) -> None:
    assert exit_codes("weekly", course, pytestconfig) == [1, 3, 0]
    assert run(course, "grade-class submitted", "marks --into gradebook.csv --overwrite") == [1, 0]
    assert grades(course) == GRADES | {"cdiaz": "85"}


def test_other_commands(course: Path, pytestconfig: pytest.Config) -> None:
    for topic in "gradescope", "similarity":
        assert exit_codes(topic, course, pytestconfig) == [0]
    with ZipFile(course / "lock.zip") as package:
        assert package.read("secret") == (course / "secret-of-course").read_bytes()


def test_checkoff(canvas: Path, tmp_path: Path, pytestconfig: pytest.Config) -> None:
    shutil.copytree(canvas / "submitted/alee", tmp_path / "submitted/alee")
    shutil.copy(canvas / "secret-of-course", tmp_path)
    (tmp_path / "course.toml").write_text('secret_file = "secret-of-course"\n')
    assert exit_codes("checkoff", tmp_path, pytestconfig) == [0]


@pytest.mark.usefixtures("browser")
def test_reports_match_their_pictures(course: Path, request: pytest.FixtureRequest) -> None:
    assert exit_codes("feedback", course, request.config) == [0]
    results = course / "results" / "lock"
    check_screenshot("student_report", results / "students/cdiaz.html", "main", request)
    for name, screen in ("class_ranking", 2), ("class_rule", 3):
        part = f"section:nth-of-type({screen})"
        check_screenshot(name, results / "class-report.html", part, request)
