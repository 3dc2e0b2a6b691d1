"""The messages for submitted files that cannot be run."""

from __future__ import annotations

import shutil
from dataclasses import replace
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.verdict import Verdict
from autograder.course.runner.grade_one import grade_submission
from autograder.course.settings.grading_config import GradingConfig
from autograder.grading.grade import GradingRequest, grade
from autograder.grading.validation import find_problems


@pytest.mark.parametrize(
    ("lab", "sentence"),
    [
        ("lock", "lock/lock.py is missing"),
        ("gossip", "gossip/echo.py and the lab's other files are missing"),
    ],
)
def test_missing_lab_is_reported_once(lab: str, sentence: str, tmp_path: Path) -> None:
    assert find_problems(tmp_path, LABS[lab]) == [sentence]


def test_empty_submission_fails_every_test_with_the_same_message(tmp_path: Path) -> None:
    [lock] = grade_submission(tmp_path, LABS["lock"], GradingConfig(seeds=1)).grade.labs
    assert {test.evidence for test in lock.tests} == {"lock/lock.py is missing"}


def test_misplaced_file_is_reported(tmp_path: Path) -> None:
    (tmp_path / "clerk.py").touch()
    problems = find_problems(tmp_path, LABS["kv"])
    assert problems == ["clerk.py is in the top-level directory: move it to kv/clerk.py"]


def test_partial_submission_earns_points_for_its_files(tmp_path: Path) -> None:
    (tmp_path / "gossip").mkdir()
    shutil.copy(REPOSITORY / "solutions" / "gossip" / "echo.py", tmp_path / "gossip")
    gossip = replace(LABS["gossip"], selected=("test_echo", "test_ids_differ"))
    (lab,) = grade(GradingRequest(tmp_path, [gossip], seeds=1)).labs
    verdicts = {test.name: test for test in lab.tests}
    assert verdicts["test_echo"].verdict is Verdict.PASS
    assert verdicts["test_ids_differ"].evidence == "n1: gossip/unique_ids.py is missing"
