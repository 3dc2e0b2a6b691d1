"""Due dates, receipts and doubts in `nbgrader collect`.

The uploads follow nbgrader 0.9.6, `nbgrader/exchange/`:

    directory name   STUDENT+LAB+TIME, and +RANDOM unless that is turned off (default/submit.py)
    STUDENT          an account's name, which may contain a plus sign (default/collect.py)
    TIME             any `timestamp_format` that dateutil reads, in `timezone` (abc/exchange.py)
    timestamp.txt    TIME; written after the files, and owned by the student (default/submit.py)

`default/collect.py` warns about an empty exchange and about an owner, and skips a newer upload without
`update`. `default/exchange.py` omits files (`max_file_size`, `include`, `ignore`), and raises an error
above `max_dir_size` or if a file is unreadable.
"""

import os
import shutil
from datetime import datetime
from pathlib import Path

import nbformat
import pytest
from nbgrader.api import Gradebook
from nbgrader.coursedir import CourseDirectory
from nbgrader.exchange import ExchangeError

from autograder.course.grades.arrivals import Arrivals
from autograder.course.nbgrader.assignments import load_course_settings
from autograder.course.nbgrader.collect import Collect
from autograder.course.nbgrader.due_dates import sync_due_date
from autograder.course.submissions.findings import DISTANT_PAST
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


def submit(root, time, code, answer="Because.", student="al", random="+x"):
    time = f"2026-11-{time}"
    files = {"lock/lock.py": f"class Lock: x = {code}", "lock/lock.ipynb": notebook(answer)}
    upload = root / f"ds/inbound/{student}+lock-a+{time}{random}"
    write_root(upload, files | {"timestamp.txt": time})
    return upload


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


def test_only_a_copied_due_date_is_replaced(tmp_path):
    def synced(lines):
        sync_due_date(configure(tmp_path, lines), "lock-a")
        gradebook.db.expire_all()
        return gradebook.find_assignment("lock-a").duedate

    with Gradebook(configure(tmp_path, "").db_url, "ds") as gradebook:
        gradebook.add_assignment("lock-a")
        copy = datetime(2026, 11, 10, 4, 59, 59)  # the formgrader cannot show a fraction
        assert synced(DUE) == copy
        gradebook.update_or_create_assignment("lock-a", duedate=copy.isoformat())  # saved unchanged
        assert synced("due = 2026-11-10").day == 11
        released = copy.replace(microsecond=999_999)
        gradebook.update_or_create_assignment("lock-a", duedate=released)
        assert synced("") is None
        assert synced("due = 2026-11-10").day == 11
        own = copy  # as if the instructor changed only the day in the formgrader
        gradebook.update_or_create_assignment("lock-a", duedate=own)
        with pytest.raises(ExchangeError, match="two due dates"):
            collect(tmp_path, lines="due = 2026-11-10")
        assert synced(DUE) == synced("") == own


FIRST, SECOND = "08 12:00:00.000000 UTC", "09 12:00:00.000000 UTC"


def stored(root):
    settings = load_course_settings(root)
    return Arrivals(settings, settings.assignment("lock-a"), root / "results")


def doubts(root, student="al"):
    return "; ".join(each.reason for each in stored(root).doubts.of(student))


def collect(root, traits=None, lines=DUE, **options):
    """Collect with some traits of the course's directory, and return the doubts about al."""
    course = configure(root, lines)
    for name, value in (traits or {}).items():
        setattr(course, name, value)
    Collect(coursedir=course, root=str(root), **options).start()
    return doubts(root)


def test_every_form_of_a_name(tmp_path):
    forms = {"al": ("UTC", ""), "b+c": ("UTC", "+12-_abcdefgh"), "d.e@f": ("+0545", "")}
    for student, (zone, random) in forms.items():
        submit(tmp_path, f"08 12:00:00 {zone}", 1, student=student, random=random)
    collect(tmp_path)
    assert {name: doubts(tmp_path, name) for name in stored(tmp_path).located} == dict.fromkeys(
        forms, ""
    )


def test_only_an_uncollected_change_is_a_doubt(tmp_path):
    for time in (FIRST, SECOND):
        submit(tmp_path, time, 1)
        assert not collect(tmp_path)
    submit(tmp_path, "11 12:00:00 UTC", 2)
    assert "was not collected" in collect(tmp_path)
    assert not collect(tmp_path, before_duedate=True)
    configure(tmp_path, DUE + 'extensions.al = "2 days"')
    assert "now on time" in doubts(tmp_path)
    assert not collect(tmp_path, update=True)
    write_root(tmp_path, {"submitted/al/lock-a/lock/lock.py": "class Lock: repaired = 1"})
    assert not collect(tmp_path)


def test_newer_work_from_elsewhere_is_no_doubt(tmp_path):
    submit(tmp_path, FIRST, 1)
    shutil.move(submit(tmp_path, SECOND, 2), tmp_path / "submitted/al/lock-a")
    assert not collect(tmp_path, update=True)


@pytest.mark.parametrize(
    "traits", [{"max_file_size": 1}, {"ignore": ["*.py"]}, {"include": ["*.txt"]}]
)
def test_omitted_code(tmp_path, traits):
    submit(tmp_path, FIRST, "1" * 2000)
    assert "differs from the upload" in collect(tmp_path, traits)
    assert "differs from the upload" in collect(tmp_path, update=True)
    shutil.rmtree(tmp_path / "submitted/al/lock-a")
    assert not collect(tmp_path)


def test_failed_copies(tmp_path):
    submit(tmp_path, FIRST, 1)
    collect(tmp_path)
    upload = submit(tmp_path, SECOND, "1" * 2000)
    with pytest.raises(RuntimeError, match="too big"):
        collect(tmp_path, {"max_dir_size": 1}, update=True)
    assert "was not collected" in doubts(tmp_path)
    (upload / "helper.py").symlink_to("absent")  # unreadable even for root
    with pytest.raises(shutil.Error):
        collect(tmp_path)
    assert "not fully readable" in collect(tmp_path)


def test_grades_are_held_while_files_are_replaced(tmp_path, monkeypatch):
    submit(tmp_path, FIRST, 1)
    seen = []
    monkeypatch.setattr(Collect, "do_copy", lambda *_: seen.append(doubts(tmp_path)))
    collect(tmp_path)
    assert "interrupted" in seen[0]


@pytest.mark.parametrize("text", [None, "", "2026-11-01 12:00:00 UTC", "2027-11-01 12:00:00 UTC"])
def test_a_timestamp_must_match_the_name(tmp_path, text):
    file = submit(tmp_path, FIRST, 1) / "timestamp.txt"
    file.unlink() if text is None else file.write_text(text)
    assert "timestamp.txt" in collect(tmp_path)


def test_unreadable_times(tmp_path):
    submit(tmp_path, "99 12:00:00 UTC", 2)
    assert "may be late" in collect(tmp_path, before_duedate=True)
    assert not collect(tmp_path, lines="")
    with Gradebook(f"sqlite:///{tmp_path}/gradebook.db", "ds") as gradebook:
        gradebook.add_assignment("lock-a", duedate="2026-11-09")
    assert "may be late" in collect(tmp_path, lines="")
    submit(tmp_path, FIRST, 1)
    assert "was skipped" in collect(tmp_path, lines="", update=True)


def test_a_format_without_a_zone(tmp_path):
    submit(tmp_path, "08 02:00:00", 1)
    assert not collect(tmp_path)
    submit(tmp_path, "10 02:00:00", 2)  # on time in the exchange's zone, but not in the course's
    assert "may be late" in collect(tmp_path, update=True)
    assert not collect(tmp_path, timezone="America/New_York")


@pytest.mark.skipif(os.getuid() != 0, reason="only root can use other accounts")
def test_owners(tmp_path, monkeypatch):
    upload = submit(tmp_path, FIRST, 1)
    assert not collect(tmp_path)  # everyone has the instructor's account
    monkeypatch.setattr(os, "getuid", lambda: 61001)
    assert not collect(tmp_path)  # an assistant collects
    os.chown(upload, 61002, -1)
    assert "another account" in collect(tmp_path)
    assert not collect(tmp_path, check_owner=False)
    monkeypatch.setattr(Path, "owner", lambda _: "al")
    assert not collect(tmp_path)


def test_only_a_whole_class_proves_an_absence(tmp_path):
    def known_until(**traits):
        collect(tmp_path, traits)
        return stored(tmp_path).evidence.known_until("absent")

    with pytest.raises(ExchangeError, match="Course not found"):
        collect(tmp_path)
    (tmp_path / "ds/inbound").mkdir(parents=True)
    assert known_until() == DISTANT_PAST
    upload = submit(tmp_path, FIRST, 1)
    submit(tmp_path, FIRST, 1, student="bo")
    assert known_until(student_id="al") == DISTANT_PAST
    assert (complete := known_until()) > DISTANT_PAST
    shutil.rmtree(upload)
    assert known_until() == complete
