"""An instructor's own homework is graded by plain nbgrader, if course.toml allows it."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from tests.course.clone import Clone
from tests.course.nbgrader.test_generate_assignment import cell, own, region
from tests.helpers import write_root

pytestmark = pytest.mark.usefixtures("short_lock_suite")

TEST = cell("test", "assert x == 1\n" + region("HIDDEN TESTS", "assert type(x) is int"))


@pytest.fixture
def course(tmp_path: Path) -> Clone:
    """Create a course with one homework and two submissions."""
    shutil.copy2(REPOSITORY / "nbgrader_config.py", tmp_path)
    own(tmp_path, cell("solution", region("SOLUTION", "x = 1")), TEST)
    for student, text in {"ada": "x = 1", "bob": "x = 1.0"}.items():
        answer = cell("solution", text)
        notebook = {"cells": [answer, TEST], "metadata": {}, "nbformat": 4, "nbformat_minor": 5}
        write_root(tmp_path, {f"submitted/{student}/hw1/hw1.ipynb": json.dumps(notebook)})
    write_root(tmp_path, {"home/.keep": ""})
    return Clone(tmp_path)


def test_homework_is_graded_by_its_own_tests_if_that_is_allowed(course: Clone) -> None:
    write_root(course.folder, {"course.toml": "unconfined = true\n"})
    course.steps(["generate_assignment", "hw1"], ["autograde", "hw1"], ["grades", "all", "hw1"])
    assert {name: found["score"] for name, found in course.grades("all").items()} == {
        "ada": 2,
        "bob": 0,
    }


def test_feedback_omits_hidden_tests_only_on_request(course: Clone) -> None:
    write_root(course.folder, {"course.toml": "unconfined = true\n"})
    hiding = (course.folder / "nbgrader_config.py").read_text() + (
        "c.GenerateFeedback.preprocessors.insert("
        "0, 'autograder.course.nbgrader.generate_feedback.HideTests')"
    )
    course.steps(
        ["generate_assignment", "hw1"],
        ["autograde", "hw1"],
        ["generate_feedback", "hw1", "--CourseDirectory.feedback_directory=usual"],
        ["write", "nbgrader_config.py", hiding],
        ["generate_feedback", "hw1"],
    )
    assert "HIDDEN TESTS" in (course.folder / "usual/ada/hw1/hw1.html").read_text()
    assert "HIDDEN TESTS" not in (course.folder / "feedback/ada/hw1/hw1.html").read_text()


def test_homework_is_rejected_by_default(course: Clone) -> None:
    with pytest.raises(
        AssertionError, match=r"hw1 is not a lab, .* set `unconfined = true` in course"
    ):
        course.steps(["autograde", "hw1"])
    assert not list(course.folder.glob("autograded/*"))
