"""`autograder feedback`, checked against the rules by which each platform chooses a recipient."""

from __future__ import annotations

import os
import re
import zipfile
from pathlib import Path

import pytest
from click.testing import CliRunner, Result

from autograder.base.verdict import Verdict
from autograder.cli.feedback import feedback_command
from autograder.cli.marks import marks_command
from autograder.course.files import hash_files
from autograder.course.grades.page_stamps import STAMP_START
from autograder.course.grades.tables import Tables
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.settings.course_toml import CourseSettings, read_settings
from autograder.course.submissions.students import collect_submission, list_students
from tests.course.classes import LOCK, result
from tests.course.lms.imports import SAMPLES, bring_in, run_import
from tests.helpers import write_root
from tests.upgrades.archives import extract

CANVAS = (
    "Student,ID,SIS Login ID,Section,Group\n"
    '"Lee, Ann",101,ann_7_8,A,Red\n"Kim, Ben",102,ben,A,Red\n"Diaz, Cleo",103,cleo,A,\n'
)
MOODLE = (
    "Identifier,Full name,Email address,Group\nParticipant 501,Ann Lee,ann@u.example,Red\n"
    "Participant 502,Ben Kim,ben@u.example,Red\nParticipant 503,Cleo Diaz,cleo@u.example,\n"
)
UPLOADS = {"leeann_LATE_101_9001_lock.py": "a = 1", "diazcleo_103_9003_lock.py": "c = 1"}


def grade(**verdicts: Verdict) -> None:
    """Store a result and a report for every submission, without running the suite."""
    students, store = list_students(Path("submitted"))[0], ResultStore(Path("results/lock"))
    for student in students:
        files = hash_files(collect_submission(student.folder, LOCK).files)
        graded = result(verdicts.get(student.name, Verdict.PASS), hand_in=files)
        store.write(student, Record(student.shown, "", "none", graded))
    Tables(students, LOCK, CourseSettings(), store).write()


def feedback(roster: object = "roster.csv") -> Result:
    arguments = ["submitted", "--lab", "lock", "--roster", str(roster)]
    return CliRunner().invoke(feedback_command, arguments, catch_exceptions=False)


def delivered(platform: str) -> dict[str, str]:
    """Return whose report the platform would deliver, by the numbers that it reads from the name."""
    found = {}
    with zipfile.ZipFile("results/lock/feedback.zip") as archive:
        for name in archive.namelist():
            parts = name.split("_")
            if platform == "moodle":
                assert parts[2:] == ["assignsubmission", "file", "lock-report.html"]
            numbers = parts[1:2] if platform == "moodle" else list(filter(str.isdecimal, parts))[:2]
            assert " ".join(numbers) not in found
            page = archive.read(name).decode()
            found[" ".join(numbers)] = re.findall("<h1>(?:Grade of )?(.*?)</h1>", page)[0]
    return found


def test_canvas_gets_the_user_and_the_latest_file() -> None:
    run_import(UPLOADS | {"diazcleo_103_9004_lock-1.py": "c = 2"}, CANVAS)
    grade()
    assert feedback().exit_code == 0
    assert delivered("canvas") == {"101 9001": "ann_7_8", "103 9004": "cleo"}


@pytest.mark.parametrize(
    ("platform", "download", "roster"),
    [("canvas", "submissions.zip", "grades.csv"), ("moodle", "CS1-Lock-4402.zip", "worksheet.csv")],
)
def test_every_report_of_a_sample_class_reaches_its_owner(
    platform: str, download: str, roster: str
) -> None:
    bring_in(SAMPLES / platform / download, "--roster", SAMPLES / platform / roster)
    grade()
    assert feedback(SAMPLES / platform / roster).exit_code == 0
    rows = (SAMPLES / platform / roster).read_text("utf-8").splitlines()
    reports = delivered(platform)
    assert sorted(reports.values()) == sorted(os.listdir("submitted"))
    for numbers, student in reports.items():
        (row,) = (row for row in rows if re.search(rf"\b{numbers.split()[0]}\b", row))
        assert re.search(f",{student}[,@]", row)


def test_a_moodle_team_id_is_not_taken_for_a_participant() -> None:
    run_import({"Red_503_assignsubmission_file/lock.py": "a = 1"}, MOODLE)
    grade()
    assert feedback().exit_code == 0
    assert delivered("moodle") == {"501": "ann", "502": "ben"}


def test_a_canvas_team_gets_a_report_only_if_it_is_common() -> None:
    run_import({"red_102_9002_lock.py": "a = 1"}, CANVAS)
    grade()
    assert feedback().exit_code == 0
    assert delivered("canvas") == {"102 9002": "your team"}
    grade(ben=Verdict.FAIL)
    output = " ".join(feedback().output.split())
    assert "the team's reports differ" in output
    assert "send the report yourself" in output
    assert delivered("canvas") == {}


def test_a_report_is_not_sent_to_the_student_who_uploaded_for_its_owner() -> None:
    Path("whose.csv").write_text("file,lab,student\nleeann_101,lock,ben\n")
    run_import(UPLOADS, CANVAS)
    grade()
    done = feedback()
    assert done.exit_code == 3
    assert "ben: the upload is from Canvas user 101" in done.output
    assert delivered("canvas") == {"103 9003": "cleo"}


def test_namesakes_and_strangers_are_withheld() -> None:
    write_root(Path(), {f"submitted/{name}/lock.py": "a = 1" for name in ("Ann Lee", "zed", "ben")})
    Path("roster.csv").write_text(f"{MOODLE}Participant 504,Ann Lee,lee@u.example,\n")
    grade()
    output = feedback().output
    assert "Ann Lee: matches several students" in output
    assert "zed: is not in the roster" in output
    assert " ".join(output.split()).count("send the report yourself") == 2
    assert delivered("moodle") == {"502": "ben"}


def test_reports_that_are_not_final_are_withheld() -> None:
    run_import(UPLOADS, CANVAS)
    grade(cleo=Verdict.UNKNOWN)
    run_import({"leeann_101_9011_lock.py": "a = 2", "kimben_102_9012_lock.py": "b = 1"}, CANVAS)
    output = feedback().output
    assert "ann_7_8: the submission has changed" in output
    assert "ben: has not been graded" in output
    assert "cleo: 4 points undecided" in output
    assert delivered("canvas") == {}


@pytest.mark.parametrize("is_stamped", [True, False])
def test_a_page_is_judged_by_its_content_and_not_by_its_age(is_stamped: bool) -> None:
    def read() -> str:
        text = page.read_text("utf-8")
        return text if is_stamped else text.partition(STAMP_START)[0]

    page = Path("results/lock/students/cleo.html")
    run_import(UPLOADS, CANVAS)
    grade(cleo=Verdict.FAIL)
    stale = [read()]
    grade()
    current = read()
    Path("course.toml").write_text('[labs.lock]\nadjustments.cleo = { points = -5, reason = "x" }')
    settings, store = read_settings(Path("course.toml")), ResultStore(Path("results/lock"))
    Tables([], LOCK, settings, store).write()
    stale += [read(), current[:-10]]
    Path("course.toml").unlink()
    grade()
    for text in stale:
        page.write_text(text, "utf-8")
        assert "cleo: the report is missing or out of date" in feedback().output
    page.write_text(current, "utf-8")
    os.utime(page, (0, 0))
    assert feedback().exit_code == 0


def test_current_pages_of_a_release_are_sent(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir(extract("2e497e52.tar.xz", Path.cwd()) / "class")
    names = dict(zip("12345", ("ada", "ben", "cleo", "dev", "eve"), strict=True))
    rows = [f"Participant {number},{name},{name}@u.example\n" for number, name in names.items()]
    Path("worksheet.csv").write_text("Identifier,Full name,Email address\n" + "".join(rows))
    os.utime("results/lock/students/ada.html", (0, 0))
    feedback("worksheet.csv")
    assert delivered("moodle") == names


def test_a_changed_policy_stops_the_upload() -> None:
    def upload() -> set[int]:
        marks = CliRunner().invoke(marks_command, "--lab lock --into book.csv --out-of 100")
        return {feedback().exit_code, marks.exit_code}

    run_import(UPLOADS, CANVAS)
    grade()
    rule = '[labs.lock]\nadjustments.cleo = { points = -5, reason = "x" }'
    write_root(Path(), {"course.toml": rule, "book.csv": "Name,Username,Lock\nA,ann_7_8,\nC,cleo,"})
    assert upload() == {2}
    settings, store = read_settings(Path("course.toml")), ResultStore(Path("results/lock"))
    Tables([], LOCK, settings, store).write()
    assert upload() == {0}
    for changed in (rule.replace("-5", "-4"), ""):
        Path("course.toml").write_text(changed)
        assert upload() == {2}


def test_unusable_input_writes_nothing() -> None:
    run_import({"Ann Lee_501_assignsubmission_file/lock.py": "a = 1"}, "Username,Name\nann,Ann Lee")
    assert "grade the class first" in feedback().output
    grade()
    done = feedback()
    assert done.exit_code == 2
    assert "grading worksheet" in done.output
    assert not Path("results/lock/feedback.zip").exists()
