"""Due dates and receipts in `nbgrader collect`."""

from datetime import datetime

import nbformat
import pytest
from nbgrader.api import Gradebook
from nbgrader.coursedir import CourseDirectory

from autograder.course.nbgrader.assignments import load_course_settings
from autograder.course.nbgrader.collect import Collect
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.submissions.receipts import read_arrival
from tests.helpers import write_root

SETTINGS = """timezone = "America/New_York"
[labs.lock.milestones.a]
tests = ["test_acquire_and_release"]
"""
DUE = "due = 2026-11-09\n"


@pytest.fixture(autouse=True)
def no_alembic(monkeypatch):
    monkeypatch.setattr("nbgrader.api.get_alembic_version", lambda: "0")  # a slow subprocess


def configure(root, lines):
    write_root(root, {"course.toml": SETTINGS + lines, "source/lock/lock.ipynb": notebook("")})
    return CourseDirectory(root=str(root), assignment_id="lock-a", course_id="ds")


def notebook(answer):
    metadata = {"nbgrader": {"solution": True, "grade_id": "why"}}
    cell = nbformat.v4.new_markdown_cell(answer, metadata=metadata)
    return nbformat.writes(nbformat.v4.new_notebook(cells=[cell]))


def submit(root, time, code, answer="Because."):
    time = f"2026-11-{time}"
    files = {"lock/lock.py": f"class Lock: x = {code}", "lock/lock.ipynb": notebook(answer)}
    write_root(root / f"ds/inbound/al+lock-a+{time}+x", files | {"timestamp.txt": time})


def arrival(root, lines=DUE, **options):
    Collect(coursedir=configure(root, lines), root=str(root), update=True, **options).start()
    settings = load_course_settings(root)
    entered = settings.policies()["lock-a"].submitted_at.get("al")
    return read_arrival(
        root / "submitted/al/lock-a", settings.assignment("lock-a"), settings.zone, entered
    )


@pytest.mark.parametrize(("zone", "hour"), [("UTC", 4), ("+03", 7), ("-03", 1), ("AEDT", 15)])
def test_before_duedate_follows_the_settings(tmp_path, zone, hour):
    for code, clock in enumerate(
        [f"{hour:02}:58:00", f"{hour:02}:59:59.9", f"{hour + 1:02}:00:00"]
    ):
        submit(tmp_path, f"10 {clock} {zone}", code)
    for lines in ("", DUE + 'extensions.al = "1 hour"', DUE + "grace_hours = 1"):
        assert arrival(tmp_path, DUE, before_duedate=True).minute == 59
        assert arrival(tmp_path, lines, before_duedate=True).minute == 0


def test_only_changed_work_gets_a_new_time(tmp_path):
    for day, code, answer, since in [
        (10, 1, "A", 10),
        (11, 1, "A", 10),
        (12, 2, "A", 12),
        (13, 1, "A", 13),
        (14, 1, "B", 14),
    ]:
        submit(tmp_path, f"{day} 12:00:00 EST", code, answer)
        assert arrival(tmp_path).day == since


def test_unclear_times_are_not_used(tmp_path):
    submit(tmp_path, "10 12:00:00 CST", 1)
    assert "ambiguous" in arrival(tmp_path).reason
    submit(tmp_path, "11 12:00:00 CST", 2)
    assert "has changed" in arrival(tmp_path, DUE + "submitted_at.al = 2026-11-10").reason


def test_only_a_copied_due_date_is_removed(tmp_path):
    course, own = configure(tmp_path, ""), datetime(2026, 1, 1)
    with Gradebook(course.db_url, "ds") as gradebook:
        gradebook.add_assignment("lock-a", duedate=own)
    for lines, expected in [
        ("", own),
        (DUE, datetime(2026, 11, 10, 4, 59, 59, 999_999)),
        ("", None),
    ]:
        sync_due_date(configure(tmp_path, lines), "lock-a")
        with Gradebook(course.db_url, "ds") as gradebook:
            assert gradebook.find_assignment("lock-a").duedate == expected
