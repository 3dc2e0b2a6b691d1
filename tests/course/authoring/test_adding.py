"""`autograder new-lab`, and `add-lab` with a directory."""

import re
import shutil
from unittest.mock import patch

import pytest

from autograder.base.catalog import LABS
from autograder.base.own_labs import register, register_course
from tests.course.authoring.steps import NEVER_FORGETS, contents, edit, run
from tests.helpers import write_root

pytestmark = pytest.mark.slow
ADD = "autograder add-lab ./vote"


def assert_refused(course, command, message):
    before = contents(course)
    output = run(course, command, 2)
    assert message in output
    assert "Traceback" not in output
    assert contents(course) == before


@pytest.mark.parametrize(
    ("file", "old", "new", "message"),
    [
        ("elector.py", "        # END SOLUTION\n", "", "vote/elector.py:"),
        ("elector.py", "# BEGIN SOLUTION", "# Start", "no matching BEGIN SOLUTION"),
        ("elector.py", "SOLUTION", "", "nothing for students to write"),
        ("elector.py", *NEVER_FORGETS, "The solution earns 30 of 100"),
        ("hidden/test_restart.py", "cluster, ids)", "cluster, ids[1:])", "earns 80 of 100"),
        (
            "test_leader.py",
            "@points(20)\n",
            "",
            "test_partitions must be an async def with @points",
        ),
        ("test_leader.py", "import asyncio", "### BEGIN HIDDEN TESTS", "Students would see"),
        ("README.md", "## Testing", "# BEGIN SOLUTION", "Students would see"),
        ("harness.py", "vote.messages", "vote.mesages", "No module named 'vote.mesages'"),
        ("hidden/test_restart.py", "former_leader_returns", "partitions", "already has a test"),
    ],
)
def test_a_mistake_in_a_file_changes_nothing(course, file, old, new, message):
    edit(course / "vote" / file, old, new)
    assert_refused(course, ADD, message)


@pytest.mark.parametrize(
    ("file", "place", "message"),
    [
        ("README.md", "handout.md", "README.md is missing"),
        ("test_leader.py", "../test_leader.py", "has no tests"),
        ("hidden", "hidden_tests", "would never run"),
        ("hidden/test_restart.py", "hidden/restart.py", "would never run"),
        ("hidden/test_restart.py", "test_hidden.py", "Students would receive"),
        ("elector.py", "elector copy.py", "Rename"),
    ],
)
def test_a_misplaced_file_changes_nothing(course, file, place, message):
    (course / "vote" / file).rename(course / "vote" / place)
    assert_refused(course, ADD, message)


@pytest.mark.parametrize(
    ("name", "message"),
    [
        ("lock", "taken by a built-in lab"),
        ("queue", "taken by a Python module"),
        ("two-phase", "cannot be a lab's name"),
        ("essay", "taken by release/essay"),
        ("other/vote", "taken by the lab in vote"),
        ("release/poll", "Move your lab out of release"),
    ],
)
def test_a_taken_name_changes_nothing(course, name, message):
    write_root(course, {"release/essay/README.md": "My own assignment"})
    shutil.copytree(course / "vote", course / name)
    assert_refused(course, f"autograder add-lab ./{name}", message)


def test_new_lab_overwrites_nothing(course):
    assert_refused(course, "autograder new-lab vote", "vote is not empty")


def test_a_test_that_becomes_hidden_leaves_the_release(course):
    hidden, visible = course / "vote/hidden/test_restart.py", course / "vote/test_restart.py"
    hidden.rename(visible)
    run(course, ADD)
    assert (course / "release/vote/test_restart.py").exists()
    visible.rename(hidden)
    shutil.copy(course / "vote/elector.py", course / "vote/elector.py.bak")
    assert "not used: elector.py.bak" in run(course, ADD)
    for file in (course / "release/vote").iterdir():
        assert "former_leader" not in file.read_text()
        assert NEVER_FORGETS[0] not in file.read_text()


def test_only_the_files_that_the_lab_names_are_released(course):
    source, marked = course / "vote", (course / "vote/elector.py").read_text()
    plain = re.sub(r".*SOLUTION.*\n", "", marked)
    spare = {"elector_old.py": plain, "marked.py": marked, "solution.py": plain, "answer.png": ""}
    write_root(source, spare | {"clock.py": "import vote.units", "units.py": "", "ring.png": ""})
    edit(
        source / "README.md",
        "## Testing",
        "![](ring.png) A solution may use `clock.py`.\n## Testing",
    )
    edit(source / "messages.py", "from ", "# Unlike elector_old.py.\nfrom ")
    assert "not used: answer.png, elector_old.py, marked.py, solution.py" in run(course, ADD)
    for place in ("release", "added-labs"):
        names = {path.name for path in (course / place / "vote").iterdir()}
        assert names >= {"clock.py", "units.py", "ring.png"}
        assert names.isdisjoint(spare)


def test_a_helper_of_only_the_solution_must_be_named(course):
    write_root(course / "vote", {"trick.py": ""})
    edit(course / "vote/elector.py", "        now = ", "        import vote.trick\n        now = ")
    assert_refused(course, ADD, "Not used: trick.py. If students need such a file, name it")


@pytest.mark.parametrize("name", ["elector.py", "mine.py"])
def test_a_release_with_a_solution_is_not_offered_for_handing_out(course, name):
    shutil.copy(course / "vote/elector.py", course / "release/vote" / name)
    assert_refused(course, ADD, f"would receive them:\n  {name}\n")
    (course / "release/vote" / name).unlink()
    run(course, ADD)


def test_an_interrupted_addition_can_be_repeated(course):
    before = contents(course / "release")
    for name in ("lab.json", "vote.ipynb"):
        (course / "release/vote" / name).unlink()
    run(course, ADD)
    assert contents(course / "release") == before


def test_files_from_windows_give_the_same_release(course):
    for file in (course / "vote").rglob("*.*"):
        file.write_text(file.read_text(), encoding="utf-8-sig", newline="\r\n")
    assert "release/vote: up to date" in run(course, ADD)


SMALLEST_SOLUTION = """\
from labs.node import Node

class Idle(Node):
    def __init__(self):
        # BEGIN SOLUTION
        pass
        # END SOLUTION
"""
SMALLEST_TESTS = """\
from autograder.testing import points, verify_at_end

@points(3)
async def test_starts(cluster):
    verify_at_end(cluster, lambda: cluster.start("idle/idle.py:Idle"))
"""


@pytest.mark.parametrize(
    ("marker", "stub"), [("", "0."), ("FINAL_CHECKS = False", "7.\n  the stub passes: test_starts")]
)
def test_three_files_are_enough(tmp_path, marker, stub):
    files = {"README.md": "", "idle.py": SMALLEST_SOLUTION, "test_idle.py": SMALLEST_TESTS + marker}
    write_root(tmp_path / "idle", files)
    (tmp_path / "course.toml").write_text("[labs.idle.weights]\ntest_starts = 7")
    assert f"all 7 points, and the stub earns {stub}" in run(tmp_path, "autograder add-lab idle")


def test_a_process_has_only_the_added_labs_of_its_current_course(course, tmp_path):
    with patch.dict(LABS):
        register_course(course)
        assert "vote" in LABS
        register_course(tmp_path)
        assert "vote" not in LABS
        register(course / "added-labs/vote")  # named by its path
        register_course(tmp_path)
        assert "vote" in LABS
