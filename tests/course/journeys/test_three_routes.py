"""`grade-class`, nbgrader and Gradescope give the same grades for a term's settings."""

from __future__ import annotations

import csv
import json
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from autograder.__main__ import autograder
from autograder.base.catalog import GIVEN
from autograder.course.distribution import export
from tests.course.bytecode import reuse_bytecode
from tests.course.classes import SOLVED, environment
from tests.course.clone import INSTRUCTOR, PRELOAD
from tests.course.fork_server import run_python
from tests.course.gradescope_mock import describe, user
from tests.course.term import COURSE, make_course, write
from tests.helpers import STARTUP

NAME = "lock-first"
NO_EXCLUSION = """
class Lock:
    def __init__(self, *arguments): pass
    async def acquire(self): pass
    async def release(self): pass
"""
# The clocks go back on November 1. Of alee's 12 grace hours, kv used 10, so her deadline becomes 01:59
# on October 31, and she is two days late. bkim is on time only if the extension lasts 49 hours.
WORK = {
    "alee": (SOLVED, "2026-11-01 17:00:00.000000 UTC"),
    "bkim": (NO_EXCLUSION, "2026-11-02 04:59:30.000000 UTC"),
}
EXPECTED = {"alee": 20 * 0.8 * 0.75 + 20 * 0.25 * 0.8, "bkim": 4 * 0.75 + 20 * 0.25 + 1.5}
CONFIG = """
from pathlib import Path
from autograder.course.nbgrader.config import configure
configure(get_config(), Path(__file__).resolve().parent)
"""


@pytest.fixture
def course(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    make_course(tmp_path)
    shutil.copytree(GIVEN / "lock", tmp_path / "labs" / "lock")
    files = {
        "nbgrader_config.py": CONFIG,
        "gradebook.csv": "Name,Username,Lock first\nA,alee,\nB,bkim,\n",
        "submitted/alee/kv/timestamp.txt": "2026-10-02 13:30:00.000000 UTC",
    }
    for student, (code, time) in WORK.items():
        files[f"submitted/{student}/{NAME}/lock.py"] = code
        files[f"submitted/{student}/{NAME}/timestamp.txt"] = time
    write(tmp_path, files)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    return tmp_path


def command(text: str, code: int) -> Result:
    done = CliRunner().invoke(autograder, text.split(), catch_exceptions=False)
    assert done.exit_code == code, done.output
    return done


def column(file: str, key: str, value: str) -> dict[str, float]:
    with open(file, newline="") as table:
        return {row[key]: float(row[value]) for row in csv.DictReader(table)}


def nbgrader(course: Path, *steps: list[str], code: int = 0) -> str:
    variables = environment(PYTHONPATH=str(STARTUP), HOME=str(course))
    done = run_python(PRELOAD, [INSTRUCTOR, json.dumps(steps)], course, variables)
    assert done.returncode == code, done.stderr
    return done.stderr


def gradescope(course: Path, student: str, work: tuple[str, str]) -> dict:
    home = course / "gradescope"
    if not home.exists():
        with zipfile.ZipFile(course / "lab.zip") as archive:
            archive.extractall(home / "source")
        reuse_bytecode(home / "source")
        (home / "results").mkdir()
    code, time = work
    created = time.replace(" UTC", "Z").replace(" ", "T")
    metadata = describe(created, [user(f"{student.upper()}@example.edu")])
    write(home, {"submission/lock.py": code, "submission_metadata.json": json.dumps(metadata)})
    variables = environment(AUTOGRADER_HOME=str(home), AUTOGRADER_PYTHON=sys.executable)
    subprocess.run(["bash", home / "source" / "run_autograder"], env=variables, check=True)
    return json.loads((home / "results" / "results.json").read_text())


def test_all_routes_give_the_same_grades(course: Path) -> None:
    grade_class = f"grade-class submitted --lab {NAME} --jobs 1"
    command(grade_class, 1)
    assert column(f"results/{NAME}/class.csv", "student", "final_points") == EXPECTED
    record = json.loads((course / f"results/{NAME}/students/alee.json").read_text())
    assert len(record["result"]["grade"]["labs"][0]["tests"]) == 4  # only the milestone's tests
    report = (course / f"results/{NAME}/students/alee.html").read_text()
    assert "Late penalty of 10% per day for 2 days: 4 points were deducted." in report
    assert "<b>bug" not in (course / f"results/{NAME}/students/bkim.html").read_text()

    steps = [["generate_assignment", NAME], ["autograde", NAME]]
    nbgrader(course, *steps, ["generate_feedback", NAME], ["export"])
    assert column("grades.csv", "student_id", "score") == EXPECTED
    page = (course / f"feedback/alee/{NAME}/lock.html").read_text()
    assert "4 points were deducted" in page
    assert "Late submission penalty" not in page  # that figure would include the check-off
    released = [path for path in (course / "release").rglob("*") if path.is_file()]
    assert course / f"release/{NAME}/lock/instructor_tests/test_waiting.py" in released
    assert not [path for path in released if b"concealed" in path.read_bytes()]

    command(f"marks --lab {NAME} --into gradebook.csv --out-of 20", 0)  # compares the two
    assert column("gradebook.csv", "Username", "Lock first") == EXPECTED

    command(f"gradescope {NAME} --out lab.zip", 0)
    for student, points in EXPECTED.items():
        results = gradescope(course, student, WORK[student])
        assert results["score"] == sum(test["score"] for test in results["tests"]) == points

    # A new extension reruns no test, and `marks` notices that nbgrader has not seen it.
    (course / "course.toml").write_text(
        COURSE + 'extensions.alee = "3 days"\nextensions.bkin = "1 day"'
    )
    done = command(grade_class, 3)
    assert done.output.count("already graded") == 2
    assert "'bkin', who has no submission. Did you mean 'bkim'?" in " ".join(done.output.split())
    assert column(f"results/{NAME}/class.csv", "student", "final_points")["alee"] == 19
    assert "alee: 16 -> 19" in command(f"marks --lab {NAME} --into gradebook.csv", 2).output


@pytest.mark.nightly
def test_nbgrader_holds_code_that_it_cannot_see(course: Path) -> None:
    shutil.rmtree(course / "submitted")
    (course / "course.toml").write_text("seeds = 1\n[labs.lock]\nleft_out = []")
    files = {"alee/lock/lock.py": "x = 1", "bkim/lock.py": SOLVED, "cdiaz/essay/text.md": "Locks"}
    write(course / "submitted", files)
    students = [["enroll", name] for name in ("bkim", "cdiaz")]
    log = nbgrader(course, ["autograde", "lock"], *students, ["export"])
    rows = csv.DictReader(Path("grades.csv").read_text().splitlines())
    assert {row["student_id"]: row["score"] for row in rows} == {
        "alee": "0.0",
        "bkim": "",
        "cdiaz": "0.0",
    }
    assert "to nbgrader's submitted/bkim/lock" in log


@pytest.mark.nightly
def test_nbgrader_follows_later_changes(course: Path) -> None:
    shutil.rmtree(course / "submitted" / "bkim")
    hidden = 'seeds = 1\nhidden_tests = "hidden"\ntimezone = "UTC"\nlate_penalty = "50%"\n'
    plain = '[labs.lock.milestones.first]\ntests = ["test_pace"]\n'
    later = hidden + plain.replace('"]', '", "concealed"]') + "due = 2026-10-01"
    (course / "course.toml").write_text(plain)
    steps = [
        ["autograde", NAME],
        ["write", "course.toml", later],
        ["autograde", NAME],
        ["override", NAME, "alee", "check-instructor", "2", "lock"],
        ["export", "--to", "late.csv"],
        ["write", "course.toml", later.replace("due = 2026-10-01", "")],
        ["export", "--to", "plain.csv"],
        ["write", "course.toml", later],
        ["export", "--to", "first.csv"],  # a new policy needs no autograde
        [
            "write",
            "course.toml",
            f"grace_hours_per_term = 800\n{later}\n[labs.kv]\ndue = 2026-08-01",
        ],
        ["export", "--to", "budget.csv"],  # kv used up the grace hours
        ["write", "course.toml", f"{later}\n[labs.lock]\nweights.test_pace = 9"],
        ["export", "--to", "weights.csv"],
        ["write", "course.toml", later],
        ["write", f"submitted/alee/{NAME}/lock.py", NO_EXCLUSION],
        ["export", "--to", "resubmitted.csv"],
        ["autograde", NAME, "--LateSubmissionPlugin.penalty_method=zero"],
    ]
    log = nbgrader(course, *steps, code=1)
    assert "Only one can apply" in log
    assert "alee: 3 -> 6" in log
    assert "seconds late" not in log
    for file, reason in (("weights.csv", "points have"), ("resubmitted.csv", "submission has")):
        assert f"{reason} changed since" in log
        assert [row["score"] for row in csv.DictReader(Path(file).read_text().splitlines())] == [""]
    for file in ("late.csv", "first.csv", "budget.csv"):
        assert column(file, "student_id", "score") == {"alee": (4 + 2) / 2}
    assert column("plain.csv", "student_id", "score") == {"alee": 4 + 2}
