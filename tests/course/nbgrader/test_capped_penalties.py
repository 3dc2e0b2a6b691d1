"""The default safety cap beside nbgrader's own late policy, which share one field of the gradebook."""

import csv

from autograder.base.catalog import LABS
from autograder.grading.tests import list_tests
from tests.course.nbgrader.courses import DUE, join, scores, submit
from tests.play.games import mutant_root

WEIGHTS = {"test_acquire_and_release": 96, "test_release_twice": 4}
TESTS = f"""[labs.lock]
seeds = 1
left_out = {[test.name for test in list_tests(LABS["lock"]) if test.name not in WEIGHTS]}
""" + "".join(f"weights.{name} = {points}\n" for name, points in WEIGHTS.items())
PLUGIN = """
from nbgrader.plugins import BasePlugin

class Penalty(BasePlugin):
    def late_submission_penalty(self, student_id, score, total_seconds_late):
        return {"half": score / 2, "ten": 10, "zero": score}[student_id]

c.AssignLatePenalties.plugin_class = Penalty
"""
STUDENTS = "punctual", "half", "ten", "zero"


def test_the_late_penalty_applies_to_the_capped_score(tmp_path):
    course = join(tmp_path / "course", PLUGIN)
    settings = course.folder / "course.toml"
    settings.write_text(TESTS)
    unsafe = (
        mutant_root("lock/release_frees_whoever_holds", tmp_path) / "lock/lock.py"
    ).read_text()
    submit(course, "punctual", "2020-11-01 12:00:00 UTC", unsafe)
    for student in STUDENTS[1:]:
        submit(course, student, code=unsafe)

    def exported(file):
        return [float(scores(course, file)["lock", student]) for student in STUDENTS]

    log = course.steps(
        ["due", "lock", DUE],
        ["autograde", "lock"],
        ["export", "--to=first"],
        ["autograde", "lock", "--student=half", "--force"],
        ["export", "--to=again"],
        ["generate_feedback", "lock", "--student=half"],
    )
    assert exported("first") == exported("again") == [80, 40, 70, 0]
    assert "changed grade" not in log
    rows = csv.DictReader((course.folder / "again").read_text().splitlines())
    deductions = {row["student_id"]: float(row["late_submission_penalty"]) for row in rows}
    assert deductions == {"punctual": 16, "half": 56, "ten": 26, "zero": 96}
    page = (course.folder / "feedback/half/lock/lock.html").read_text()
    assert "Safety cap of 80%" in page
    assert "Late penalty: 40 points" in page

    roster = course.folder / "roster.csv"
    roster.write_text("Username,Lock\n" + "".join(f"{student},\n" for student in STUDENTS))
    course.run("-m", "autograder", "marks", "--into", "roster.csv", "--lab", "lock")
    assert roster.read_text().split()[1:] == ["punctual,80", "half,40", "ten,70", "zero,0"]

    settings.write_text(f"safety_cap = 100\n{TESTS}")
    course.steps(["export", "--to=uncapped"])
    assert exported("uncapped") == [96, 48, 86, 0]
