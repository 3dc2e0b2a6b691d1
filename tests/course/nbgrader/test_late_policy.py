"""Due dates that were entered in nbgrader, conflicting policies, and the course's own exporter."""

import re

import pytest
from nbgrader.api import Gradebook

from autograder.base.catalog import LABS
from autograder.course.grades.final_grades import final_grades
from autograder.course.settings.course_toml import SettingsError, read_settings
from tests.course.nbgrader.courses import DUE, join, scores, submit
from tests.helpers import write_root

pytestmark = pytest.mark.usefixtures("tiny_lock_suite")

PENALTY = 'late_penalty = "10% per day"\n'
EXPORTER = """
from nbgrader.plugins import ExportPlugin

class Export(ExportPlugin):
    def export(self, gradebook):
        with open(self.to, "w") as file:
            print("assignment,student_id,score", file=file)
            for assignment in gradebook.assignments:
                print(f"{assignment.name},,", file=file)
            for student in gradebook.students:
                for each in student.submissions:
                    score = each.score - each.late_submission_penalty
                    print(each.name, student.id, score, sep=",", file=file)
"""
CAMPUS, CSV = "--exporter=campus.Export", "--exporter=nbgrader.plugins.CsvExportPlugin"
ZERO = "--LateSubmissionPlugin.penalty_method=zero"


def test_exports_follow_nbgraders_due_date(tmp_path):
    course = join(tmp_path, settings=PENALTY)
    write_root(tmp_path, {"campus.py": EXPORTER, "lms.csv": "Name,Username,Lock\nA,ada,\nZ,zoe,\n"})
    submit(course, "ada")
    _a_conflict_or_a_hold_affects_only_its_own_assignment(course)
    _every_exporter_sees_the_current_penalty(course, tmp_path)


def _every_exporter_sees_the_current_penalty(course, tmp_path):
    log = course.steps(
        ["autograde", "lock"],
        ["export", "--to=1"],
        ["override", "lock", "ada", "check-test_locks", "50"],
        ["export", "--to=2", CAMPUS],
        ["override", "lock", "ada", "check-test_locks", "60"],
        ["export", "--to=3", CSV],
        ["extend", "lock", "ada", "1"],
        ["export", "--to=4", CAMPUS],
    )
    assert [scores(course, file)["lock", "ada"] for file in "1234"] == [
        "80.0",
        "40.0",
        "48.0",
        "54.0",
    ]
    assert "only those in course.toml count" not in log
    course.run("-m", "nbgrader", "db", "student", "add", "zoe")
    course.steps(["export", "--to=5"])
    review = course.run("-m", "autograder", "marks", "--into", "lms.csv", "--lab", "lock")
    assert scores(course, "5")["lock", "zoe"] == "0.0"
    assert (tmp_path / "lms.csv").read_text().splitlines()[1:] == ["A,ada,54", "Z,zoe,0"]
    assert re.search(r"zoe +0 +no submission", review)
    (tmp_path / "autograded/.verdicts/lock/policy.json").unlink()
    settings = tmp_path / "course.toml"
    settings.write_text(settings.read_text().replace(PENALTY, ""))
    (grade, *_), _ = final_grades(
        LABS["lock"], tmp_path / "results", tmp_path / "gradebook.db", None
    )
    assert (grade.points, grade.pending) == (60, "")
    settings.write_text(settings.read_text() + "due = 2020-11-01T00:00:00Z")
    marks = course.run("-m", "autograder", "marks", "--into", "lms.csv", "--lab", "lock", code=2)
    assert "two due dates" in marks


def _a_conflict_or_a_hold_affects_only_its_own_assignment(course):
    submitted = (course.folder / "submitted/ada/lock/lock.py").read_text()
    only_ours = "--Labs.use_nbgrader_late_policy=False"
    log = course.steps(
        ["due", "ps1", DUE],
        ["due", "lock", DUE],  # before the notebook is in the gradebook
        ["refused", "autograde", "lock", ZERO],
        ["autograde", "lock", ZERO, only_ours],
        ["export", "--to=chosen", ZERO, only_ours],
        ["refused", "generate_feedback", "lock", ZERO],
        ["refused", "export", "--to=conflict", ZERO],
        ["refused", "export", "--to=own", ZERO, CAMPUS],
        ["write", "submitted/ada/lock/lock.py", "class Lock: pass"],
        ["export", "--to=held", CAMPUS],
        ["write", "submitted/ada/lock/lock.py", submitted],
    )
    assert scores(course, "chosen")["lock", "ada"] == "80.0"
    assert scores(course, "conflict") == {("lock", "ada"): "", ("ps1", "ada"): "0.0"}
    assert scores(course, "own") == scores(course, "held") == {("ps1", ""): ""}
    assert log.count("for lock, and nbgrader has a late penalty of its own") == 4
    assert log.count("lock is left out") == 2
    assert "Traceback" not in log


@pytest.mark.nightly
def test_regrading_follows_nbgraders_own_policy_and_gradebook(tmp_path):
    course = join(tmp_path, 'c.CourseDirectory.student_id_exclude = "ta"')
    write_root(tmp_path, {"campus.py": EXPORTER})
    submit(course, "ada")
    submit(course, "ta")

    def grade(file, *options):
        return ["autograde", "lock", ZERO, *options], ["export", f"--to={file}", CAMPUS]

    course.steps(
        ["enroll", "ta"],
        ["due", "lock", DUE],
        *grade(1),
        ["extend", "lock", "ada", "5"],
        *grade(2),
        ["extend", "lock", "ada", "1"],
        *grade(3),
        *grade(4, "--Labs.use_nbgrader_late_policy=False"),
        ["forget", "lock"],
        *grade(5, "--Labs.use_nbgrader_late_policy=False"),
    )
    assert [float(scores(course, file)["lock", "ada"]) for file in "12345"] == [0, 100, 0, 100, 100]


@pytest.mark.parametrize(
    ("settings", "days"),
    [
        ("", {}),
        (PENALTY, {"lock": 2}),
        (f"[labs.lock]\n{PENALTY}", {"lock": 2}),
        (f"{PENALTY}[labs.lock]\ndue = 2020-11-09T00:00:00Z", {"lock": 9}),
        (f'[labs.kv]\n{PENALTY}milestones.a.tests = ["test_lost_refusal"]', {"kv-a": 3}),
    ],
)
def test_a_date_counts_if_it_was_entered_for_a_lab_with_a_penalty(
    settings, days, tmp_path, monkeypatch
):
    monkeypatch.setattr("nbgrader.api.get_alembic_version", lambda: "0")  # a slow subprocess
    with Gradebook(f"sqlite:///{tmp_path}/gradebook.db") as gradebook:
        gradebook.add_assignment("lock", duedate=DUE)
        gradebook.add_assignment("kv-a", duedate="2020-11-03")
        gradebook.add_assignment("lease", duedate="2020-11-04 00:00:59.999999")  # a former `due`
        gradebook.add_assignment("raft", duedate=DUE)
        gradebook.add_notebook("essay", "raft")  # the course's own
    write_root(tmp_path, {"course.toml": settings})
    policies = read_settings(tmp_path / "course.toml").policies()
    assert {name: rules.due.day for name, rules in policies.items() if rules.due} == days


def test_an_unreadable_gradebook_does_not_drop_the_penalty(tmp_path):
    write_root(tmp_path, {"course.toml": PENALTY, "gradebook.db": "damaged"})
    with pytest.raises(SettingsError, match=r"due dates in .*gradebook.db cannot be read"):
        read_settings(tmp_path / "course.toml")
