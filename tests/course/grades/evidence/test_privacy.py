"""With the usual umask, no other account can read what the commands write about a class."""

import os
import stat
from dataclasses import replace
from pathlib import Path

import pytest

from autograder.base.catalog import LABS
from autograder.course.privacy import prepare_results
from tests.course.file_modes import open_to
from tests.course.grades.evidence.steps import ALEE, BKIM, FLAWED, GOOD, collect, grade, run, zipped
from tests.course.term import write

INPUTS = {"8.zip", "10.zip", "course.toml", "roster.csv"}


@pytest.fixture(autouse=True)
def usual_umask():
    mask = os.umask(0o022)
    yield
    os.umask(mask)


def run_a_week():
    collect(zipped({ALEE: FLAWED} | BKIM, 8))
    collect(zipped({"leeanna_101_5_lock.py": GOOD} | BKIM, 10))
    assert grade() == "100"
    for command in (
        "feedback submitted --lab lock --roster roster.csv",
        "similarity submitted --lab lock",
        "exam --output exams/midterm",
    ):
        assert run(command).exit_code == 0


def test_a_weeks_files_are_private():
    run_a_week()
    assert open_to(Path(), stat.S_IRWXO | stat.S_IRWXG) == INPUTS


def test_a_shared_course_stays_open_to_its_group():
    os.chown(".", -1, os.getgid())
    os.umask(0o002)
    for directory in Path(), *filter(Path.is_dir, Path().rglob("*")):
        directory.chmod(0o2775)
    run_a_week()
    assert open_to(Path(), stat.S_IRWXO) == INPUTS
    assert open_to(Path(), stat.S_IRWXG) == {str(p) for p in Path().rglob("*") if p.is_file()}


@pytest.mark.parametrize(
    "command",
    [
        "import 10.zip --lab lock --roster roster.csv",
        "grade-class submitted --lab lock",
        "marks --lab lock --into book.csv",
    ],
)
def test_directories_that_an_earlier_release_left_open_are_closed(command):
    run_a_week()
    write(Path(), {"results/kv/similarity/joined/alee.py": "x", "added-labs/.old/hidden/t.py": "x"})
    for directory in "submitted", "results", "results/lock", "results/lock/similarity":
        Path(directory).chmod(0o755)
    assert run(command).exit_code == 0
    assert open_to(Path(), stat.S_IRWXO) == INPUTS


def test_submissions_that_were_copied_by_hand_become_private():
    write(Path(), {"submitted/alee/lock/lock.py": GOOD})
    run("grade-class submitted --lab lock")
    assert stat.S_IMODE(Path("submitted").stat().st_mode) == 0o700


def test_a_directory_with_other_uses_keeps_its_mode():
    write(Path(), {"submitted/alee/lock/lock.py": GOOD, "papers/syllabus.txt": ""})
    Path("submitted/alee").chmod(0o777)  # for handing in
    modes = [Path(each).stat().st_mode for each in (".", "submitted", "papers")]
    run("grade-class submitted --lab lock --results .")
    run("exam --output papers")
    assert [Path(each).stat().st_mode for each in (".", "submitted", "papers")] == modes
    assert open_to(Path("papers"), stat.S_IRWXO) == {"syllabus.txt"}


def test_grading_closes_the_hidden_tests(tmp_path):
    (hidden := tmp_path / "hidden").mkdir()
    prepare_results(Path("results"), replace(LABS["lock"], hidden_tests=str(hidden)))
    assert stat.S_IMODE(hidden.stat().st_mode) == 0o700
