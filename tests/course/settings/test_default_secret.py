"""A course that names no secret gets one, so that no class is graded on the public seeds."""

import stat
from pathlib import Path

import pytest

from autograder.cli import grade_class
from autograder.cluster.runner.secret import NO_SECRET, VARIABLE, fingerprint, read_secret
from autograder.course.files import hash_files
from tests.course.classes import result, submit
from tests.course.grades.evidence.steps import run

SECRET = Path("secret-of-course")
GRADE = "grade-class submitted --lab lock"


@pytest.fixture(autouse=True)
def used(tmp_path, monkeypatch):
    """The fingerprint of the secret in each grading."""
    fingerprints = []

    def grade(submission, lab, config, *_):
        fingerprints.append(config.fingerprint())
        return result(hand_in=hash_files(submission.files), secret=config.fingerprint())

    monkeypatch.chdir(tmp_path)
    monkeypatch.delenv(VARIABLE)
    monkeypatch.setattr(grade_class, "grade_files", grade)
    submit(Path("submitted"), "ada", "x = 1\n")
    return fingerprints


def test_the_first_grading_creates_a_private_secret_and_later_ones_use_it(used):
    assert "Created the course's secret" in run(GRADE).output
    assert "secret" not in run(f"{GRADE} --force").output
    assert used == [fingerprint(read_secret(SECRET))] * 2
    assert NO_SECRET not in used
    assert stat.S_IMODE(SECRET.stat().st_mode) == 0o600


def test_a_shared_course_shares_its_secret():
    Path().chmod(0o2770)
    assert "chmod" not in run(GRADE).output
    assert stat.S_IMODE(SECRET.stat().st_mode) == 0o660


def test_a_named_secret_is_preferred(used):
    Path("own").write_text("abc")
    Path("course.toml").write_text('labs.lock.secret_file = "own"')
    run(GRADE)
    assert (used, SECRET.exists()) == ([fingerprint("abc")], False)


def test_the_secret_stays_with_the_course_when_the_command_runs_elsewhere(monkeypatch):
    Path("elsewhere").mkdir()
    monkeypatch.chdir("elsewhere")
    run("grade-class ../submitted --lab lock --results ../results")
    assert (Path("..", SECRET).exists(), SECRET.exists()) == (True, False)


def test_no_secret_is_created_among_the_submissions(used, monkeypatch):
    monkeypatch.chdir("submitted")
    assert "Run the command in another directory" in run("grade-class . --lab lock").output
    assert (used, SECRET.exists()) == ([], False)
