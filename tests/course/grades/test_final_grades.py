"""`nbgrader autograde`, `grade-class` and `marks` agree on one grade per student, or explain why not."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.course.classes import SOLVED, autograder
from tests.course.clone import LOCK_COURSE, Clone, copy_project
from tests.helpers import write_root

pytestmark = pytest.mark.usefixtures("tiny_lock_suite")

GRADEBOOK = "Username,Lock\nPoints Possible,10\nann[1],{}\nben,{}\ndee,\n"


@pytest.fixture
def clone(tmp_path: Path) -> Clone:
    copy_project(tmp_path, *LOCK_COURSE)
    files = {
        "course.toml": "seeds = 1\n",
        "gradebook.csv": GRADEBOOK.format("", ""),
        "home/.keep": "",
        "submitted/ann[1]/lock/lock.py": SOLVED,
        "submitted/ben/lock/lock.py": "# Not started.\n",
        "submitted/ben/lock/submission_secret.txt": "5" * 32,  # as nbgrader's exchange adds it
        "submitted/dee/lock/lock.pdf": "%PDF",
    }
    write_root(tmp_path, files)
    return Clone(tmp_path)


def command(clone: Clone, *arguments: str) -> tuple[int, str]:
    done = autograder(*arguments, cwd=clone.folder, env=clone.environment)
    return done.returncode, done.stdout + done.stderr


def test_manual_points_reach_the_gradebook(clone: Clone) -> None:
    clone.steps(["autograde", "lock"], ["generate_feedback", "lock"], ["grades", "grades.json"])
    grades = clone.grades("grades.json")
    assert grades["ann[1]"]["score"] == grades["ann[1]"]["most"] == 100
    assert all(needs_grade for _, _, needs_grade in grades["dee"]["cells"].values())
    assert "Feedback for" in clone.feedback("ann[1]")
    opening = clone.feedback("ben").partition("<h2>Your submission")[0]
    assert "<h2>0 of 100 points</h2>" in opening
    assert "<dd><code>pytest lock::" in opening
    clone.steps(["override", "lock", "ben", "check-test_locks", "20"])

    code, output = command(clone, "grade-class", "submitted", "--lab", "lock")
    assert (code, "manual points or late penalties for 1 student" in output) == (3, True), output
    marks = "marks", "--lab", "lock", "--into", "gradebook.csv"
    code, output = command(clone, *marks)
    assert (code, "dee: there is no readable code in lock.pdf" in output) == (3, True), output
    assert "agrees with results/lock/class.json" in output
    assert (clone.folder / "gradebook.csv").read_text() == GRADEBOOK.format(10, 2)


def test_nbgrader_rejects_a_suite_module_without_a_cell(clone: Clone) -> None:
    file = clone.folder / "labs" / "lock" / "lock.ipynb"
    notebook = json.loads(file.read_text("utf-8"))
    notebook["cells"] = [cell for cell in notebook["cells"] if cell["id"] != "check-test_locks"]
    file.write_text(json.dumps(notebook), "utf-8")
    output = clone.steps(["autograde", "lock"], code=1)
    assert 'Add a code cell `check("lock", "locks")`' in output
