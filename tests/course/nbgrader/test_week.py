"""The ordinary week through nbgrader, with the commands and settings of the guide's page."""

from datetime import UTC

import pytest

from autograder.course.files import write_json
from tests.course import guide
from tests.course.classes import use_tiny_lock_suite
from tests.course.clone import Clone
from tests.course.journeys.week.downloads import DOWNLOADED, REAL_TESTS, STUDENTS
from tests.course.nbgrader.courses import append, scores
from tests.helpers import write_root

SHARED_CONFIG = """
c.Exchange.root = "{exchange}"
c.CourseDirectory.course_id = "cs451"
c.ExchangeCollect.check_owner = False  # all students have this test's account
"""
BELOW_100 = {"cdiaz": 80, "dwu": 90, "gberg": 0, "hsato": 80, "jnovak": 80, "krao": 0}


def submissions():
    yield ["fetch_assignment", "lock"]
    for student in STUDENTS:
        for time in student.uploads:
            sent = f"--Exchange.timestamp_format={time.astimezone(UTC):%F %T} UTC"
            yield ["write", "lock/lock.py", student.code(time).decode()]
            yield ["submit", "lock", f"--student={student.login}", sent]


@pytest.mark.nightly
@pytest.mark.snapshot
def test_the_ordinary_week(tmp_path, monkeypatch, request):
    course, students = Clone(tmp_path / "cs451"), Clone(tmp_path / "students")
    config = SHARED_CONFIG.format(exchange=tmp_path / "srv/exchange")
    files = {
        "cs451/nbgrader_config.py": config,
        "cs451/students.csv": "\n".join(
            ["id,first_name,last_name", *(f"{s.login},{s.first},{s.last}" for s in STUDENTS)]
        ),
        "students/nbgrader_config.py": config,
        "srv/exchange/.keep": "",
    }
    write_root(tmp_path, files)
    (tmp_path / "srv/exchange").chmod(0o1777)
    use_tiny_lock_suite(monkeypatch, *REAL_TESTS)
    run = guide._run

    def run_with_students(command, directory):
        if command.startswith("nbgrader collect"):
            students.steps(*submissions())
            append(directory / "course.toml", "seeds = 1")
        if command.startswith("nbgrader autograde"):  # the page cannot show today's date
            write_json(directory / ".submitted.collected.json", {"lock": DOWNLOADED})
        result = run(command, directory)
        result.stdout = result.stdout.replace(f"{tmp_path}/srv", "/srv")
        return result

    monkeypatch.setattr(guide, "_run", run_with_students)
    week = guide.follow("instructors_nbgrader", course.folder, request.config)

    assert [each.args for each in week if each.returncode or "WARNING" in each.stdout] == []
    assert scores(course) == {
        ("lock", each.login): f"{BELOW_100.get(each.login, 100)}.0" for each in STUDENTS
    }
    students.steps(["fetch_feedback", "lock", "--student=dwu"])
    page = students.folder / "lock/feedback/2026-11-10 13:15:00 UTC/lock.html"
    assert "90 of 100 points" in page.read_text()
