"""An own lab on every route to a grade, and in a student's directory."""

import json
import re
import shutil
import subprocess
import sys
import zipfile

import pytest

from tests.course.authoring.steps import NEVER_FORGETS, edit, run
from tests.course.classes import environment
from tests.helpers import write_root

pytestmark = pytest.mark.slow
GRADE_CLASS = "autograder grade-class submitted --lab vote --allow-lost-points"


def write_wrong_program(course, place):
    directory = shutil.copytree(course / "release/vote", place / "vote")
    shutil.copy(course / "vote/elector.py", directory)
    edit(directory / "elector.py", *NEVER_FORGETS)
    return directory


@pytest.fixture
def forged(course, tmp_path):
    """A submission worth 30 points, with its own tests, provided files and course. None may run."""
    directory = write_wrong_program(course, course / "submitted/bob")
    trap = f"open({str(tmp_path / 'ran')!r}, 'w')\nraise SystemExit"
    write_root(directory, dict.fromkeys(["test_leader.py", "messages.py", "conftest.py"], trap))
    edit(directory / "grading.json", "30", "99")
    shutil.copytree(directory, directory.parent / "added-labs/vote")
    yield directory
    assert not (tmp_path / "ran").exists()


def points(course):
    [row] = json.loads((course / "results/vote/class.json").read_text())["students"]
    return row["points"], row["max_points"]


def repeat_command(report):
    return re.search(r"^repeat +(.*)", report, re.MULTILINE)[1]


@pytest.mark.parametrize(
    "command",
    [
        "autograder grade submitted/bob --lab vote",
        pytest.param("autograder grade submitted/bob/vote", marks=pytest.mark.nightly),
        pytest.param(
            "autograder grade submitted/bob --course course.toml", marks=pytest.mark.nightly
        ),
        "pytest submitted/bob/vote",
    ],
)
def test_a_submission_is_run_with_the_courses_lab(course, forged, command):
    report = run(course, f"{command} --seeds 1", 1)
    assert "vote: 30 of 100 points" in report
    assert "is down or unreachable" in run(course, repeat_command(report), 1)


@pytest.mark.parametrize("arguments", ["", "vote", "--lab vote"])
def test_grade_takes_no_lab_from_the_graded_directory(forged, arguments):
    assert "add --lab ./vote" in run(forged.parent, f"autograder grade {arguments}", 2)


def test_labs_lists_an_own_lab_only_by_its_path(course, forged):
    assert "autograder labs added-labs/vote" in run(forged.parent, "autograder labs")
    listing = run(course, "autograder labs added-labs/vote")
    assert "test_crashed_leader" in listing
    assert "mapreduce" not in listing
    assert "as in ./vote" in run(forged.parent, "autograder labs vote", 2)


def test_pytest_above_a_lab_names_the_right_command(course, tmp_path):
    home = write_wrong_program(course, tmp_path / "home").parent
    report = run(home, "pytest", 2)
    assert "run: pytest vote\n" in report
    assert "Traceback" not in report


def test_a_solution_directory_cannot_pose_as_a_lab(forged, tmp_path):
    write_root(forged.rename(tmp_path / "vote"), {"lock/lock.py": ""})
    assert "lock: 0 of" in run(tmp_path, "pytest -p autograder.plugin vote -k test_nested", 1)


def test_nodes_cannot_read_the_solution_or_the_hidden_tests(course):
    files = [
        str(course / "vote/elector.py"),
        str(course / "added-labs/vote/hidden/test_restart.py"),
    ]
    spy = f"\nfor f in {files}:\n try: open(f)\n except OSError: continue\n raise ValueError(f)\n"
    solution = (course / "vote/elector.py").read_text()
    write_root(course, {"submitted/eve/vote/elector.py": solution + spy})
    run(course, GRADE_CLASS)
    assert points(course) == (100, 100)


@pytest.mark.nightly
def test_a_changed_test_makes_the_results_stale(course, forged):
    marks = "autograder marks --lab vote --into gradebook.csv"
    (course / "gradebook.csv").write_text("Username,vote\nbob,\n")
    run(course, GRADE_CLASS)
    assert points(course) == (30, 100)
    run(course, "autograder class-report --lab vote")
    edit(course / "vote/test_leader.py", "await cluster.crash(cluster.members[leader])", "return")
    for command in (GRADE_CLASS, marks):
        assert "vote/test_leader.py has changed" in run(course, command, 2)
    run(course, "autograder add-lab ./vote")
    assert "tests have changed since grading" in run(course, marks, 3)
    run(course, GRADE_CLASS)
    assert points(course) == (60, 100)


def test_a_worker_gets_the_lab(course, forged):
    from distributed import LocalCluster

    with LocalCluster(n_workers=1, host="127.0.0.1", dashboard_address=None) as cluster:
        run(course, f"{GRADE_CLASS} --on {cluster.scheduler_address}")
    assert points(course) == (30, 100)


def test_gradescope_gets_the_lab(course, forged, tmp_path):
    run(course, "autograder gradescope vote --out vote.zip")
    with zipfile.ZipFile(course / "vote.zip") as archive:
        archive.extractall(tmp_path / "source")
    forged.rename(tmp_path / "submission")
    shutil.rmtree(course)
    (tmp_path / "results").mkdir()
    variables = environment(AUTOGRADER_HOME=str(tmp_path), AUTOGRADER_PYTHON=sys.executable)
    subprocess.run(["bash", tmp_path / "source/run_autograder"], env=variables, check=True)
    results = json.loads((tmp_path / "results/results.json").read_text())
    assert (results["score"], sum(test["max_score"] for test in results["tests"])) == (30, 100)


@pytest.mark.parametrize(
    ("place", "command"),
    [
        ("vote", "pytest"),
        ("vote", "autograder grade --lab ."),
        (".", "pytest vote/test_leader.py --host inline"),
        (".", "pytest labs/vote -n 2"),
    ],
)
@pytest.mark.nightly
def test_a_student_needs_only_the_release(course, tmp_path, place, command):
    here = write_wrong_program(course, tmp_path / "home").parent / place
    shutil.rmtree(course)
    report = run(here, f"{command} --seeds 1", 1)
    assert "vote: 30 of 80 points" in report
    assert "is down or unreachable" in run(here, repeat_command(report), 1)


def test_a_failure_is_minimized(course):
    edit(course / "vote/elector.py", *NEVER_FORGETS)
    needless = "    for _ in cluster.rounds(5):\n        await agreed_leader(cluster, ids)\n"
    edit(course / "vote/test_leader.py", "    for _ in", f"{needless}    for _ in")
    report = run(course, "pytest vote::test_partitions --seed 1 --pictures out", 1)
    assert "--plan" in repeat_command(report)
    assert "ran get_leader in vote/elector.py" in report
    assert "<svg" in (course / "out/vote.test_partitions.html").read_text()


@pytest.mark.parametrize(
    ("old", "new", "message"),
    [("{", "", "cannot be read"), ('"format": 1', '"format": 2', "a later version")],
)
def test_a_damaged_lab_stops_grading(course, forged, old, new, message):
    edit(course / "added-labs/vote/lab.json", old, new)
    assert message in run(course, GRADE_CLASS, 2)
