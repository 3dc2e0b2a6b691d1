"""Data that release ba1f809d wrote still opens whole.

`ba1f809d.tar.xz` holds:

- `class/`: a model-written download from Blackboard, with its import log, arrivals, results and
  `grades.csv`. Ben is late, Dev's file is missing, and Eve may own an unassigned file. Only one test
  counts, and Cleo's lock fails most others.
- `nbgrader/`: a course from `add-lab` with an edited handout, after grading and an export. Its due date
  is in the gradebook, and Ben's late penalty is from `course.toml`.
- `notebook/`: the released assignment, after a cell has saved two versions of `lock.py`.
- `browser/`: the contents of `localStorage` and an export with progress, which
  `tests/book/browser/test_released_work.py` opens.
"""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from autograder.course.distribution.manifest import read_manifest
from autograder.course.distribution.update import LAB_MANIFEST
from autograder.course.errors import CourseError
from autograder.course.grades.final_grades import final_grades, find_database
from autograder.course.grades.last_seen import read_last_seen
from autograder.course.grades.ledger import read_ledger
from autograder.course.grades.penalty_source import read_penalty_source
from autograder.course.runner.result_store import decode_record
from autograder.course.submissions.import_log import read_log
from autograder.course.submissions.receipts import read_receipt
from autograder.grading.notebook.cell_record import latest_in_history, read_record
from autograder.grading.notebook.file_cells import WriteAction, choose_action
from autograder.grading.notebook.file_sync import saved_notebooks
from tests.course.classes import autograder, use_tiny_lock_suite
from tests.course.clone import Clone
from tests.course.nbgrader.courses import ACTIVATED, scores
from tests.upgrades.archives import extract
from tests.upgrades.test_2e497e52 import LOCK, lost_from, rows

GRADED = "ada", "ben", "cleo"
VERDICTS = "nbgrader/autograded/.verdicts/lock"


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("ba1f809d.tar.xz", tmp_path)


def test_the_import_log_and_its_receipts_are_read_whole(data: Path) -> None:
    batch = data / "class/submitted"
    assert lost_from(data / "class/.submitted.imports/lock.json", read_log(batch, LOCK)) == []
    for student in GRADED:
        receipt = read_receipt(batch / student / "lock", LOCK)
        assert lost_from(batch / student / ".lock.receipt.json", receipt) == []


def test_arrivals_are_read_whole(data: Path) -> None:
    for course in data / "class", data / "nbgrader":
        seen = read_last_seen(course / "results", "lock")
        assert lost_from(course / ".results.arrivals.json", {"lock": seen}) == []


def test_ledgers_and_verdicts_with_failures_are_read_whole(data: Path) -> None:
    for results in data / "class/results/lock", data / VERDICTS:
        assert b'"kind":"safety"' in (results / "students/cleo.json").read_bytes()
        assert lost_from(results / "policy.json", read_ledger(results)) == []
        for student in GRADED:
            file = results / "students" / f"{student}.json"
            assert lost_from(file, decode_record(file.read_bytes())) == []


def test_the_source_of_penalties_is_known_without_the_ledger(data: Path) -> None:
    (data / VERDICTS / "policy.json").unlink()
    assert read_penalty_source(data / VERDICTS).from_course_toml


def test_the_manifest_of_an_added_lab_is_read_whole(data: Path) -> None:
    source = data / "nbgrader/source/lock"
    assert lost_from(source / LAB_MANIFEST, read_manifest(source, LAB_MANIFEST)) == []


def test_a_cell_record_still_lets_the_cell_replace_its_file(data: Path) -> None:
    file = data / "notebook/lock/lock.py"
    record = file.parent / ".ipynb_checkpoints/lock.py.cell.json"
    assert lost_from(record, read_record(file)) == []
    assert latest_in_history(file) == record.with_name("lock.py.backup-2").read_bytes()
    [saved] = saved_notebooks(file.parent, LOCK)
    assert choose_action(file, "lock/lock.py", "WORK = 3\n", saved) is WriteAction.WRITE
    record.unlink()
    assert choose_action(file, "lock/lock.py", "WORK = 3\n", saved) is WriteAction.CONFLICT


@pytest.mark.slow
def test_stored_grades_and_holds_reach_a_gradebook_without_regrading(data: Path) -> None:
    expected, gradebook = rows(data / "class/grades.csv"), data / "class/new.csv"
    names = "".join(f"{row['Username']},\n" for row in expected)
    gradebook.write_text(f"Username,lock\n{names}", "utf-8")
    done = autograder("marks", "--lab", "lock", "--into", gradebook, cwd=gradebook.parent)
    assert done.returncode == 3, done.stdout + done.stderr
    assert rows(gradebook) == expected
    for doubt in "Lock_dev_attempt_2024-10-29-10-00-00", "Eve L lock.py":
        assert doubt in done.stdout + done.stderr


@pytest.mark.slow
def test_an_added_lab_keeps_its_edits_grades_and_penalty(
    data: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_tiny_lock_suite(monkeypatch)
    course = Clone(data / "nbgrader", ACTIVATED)
    edited = [course.folder / name for name in ("source/lock/README.md", "nbgrader_config.py")]
    before = [file.read_bytes() for file in edited]
    course.run("-m", "autograder", "add-lab", "lock")
    assert [file.read_bytes() for file in edited] == before
    settings = course.folder / "course.toml"  # only one test is to count, so omit the newer ones
    newer = "left_out = ['test_release_given_up', 'test_stores_are_independent', "
    settings.write_text(settings.read_text("utf-8").replace("left_out = [", newer), "utf-8")
    course.steps(
        ["export", "--to=stored.csv"],
        ["autograde", "lock", "--student=ben", "--force"],
        ["export", "--to=regraded.csv"],
    )
    assert scores(course, "stored.csv") == scores(course, "regraded.csv") == scores(course)


@pytest.mark.slow
@pytest.mark.parametrize("results", ["class/results/lock", VERDICTS])
def test_the_end_of_a_stored_doubt_is_announced(data: Path, results: str) -> None:
    course, file = data / Path(results).parts[0], data / results / "policy.json"
    ledger = json.loads(file.read_bytes())
    ledger["statements"]["ben"] |= {  # a doubt that only this release raised, in its own words
        "pending": ["the late upload changed no code that the tests run"],
        "remedies": [
            (
                "Enter the earlier upload's time as submitted_at. To instead accept the files and time "
                "as they are, including any late penalty or zero, run "
                "`autograder confirm-time --lab lock STUDENT`"
            )
        ],
    }
    file.write_text(json.dumps(ledger), "utf-8")
    with pytest.raises(CourseError, match=r"ben: held -> .* because the late upload changed"):
        final_grades(LOCK, course / "results", find_database(course / "results"), None)


@pytest.mark.slow
def test_the_end_of_a_hold_for_a_time_is_announced_under_nbgrader(data: Path) -> None:
    results, file = data / Path(VERDICTS).parts[0] / "results", data / VERDICTS / "policy.json"
    ledger = json.loads(file.read_bytes())
    ledger["statements"]["ben"] |= {
        "pending": [
            "the lock submission has no time, and a download after the deadline lacked its code"
        ],
        "remedies": ["Enter the time as submitted_at"],
    }
    file.write_text(json.dumps(ledger), "utf-8")
    with pytest.raises(CourseError, match="ben: held -> "):
        final_grades(LOCK, results, find_database(results), None)
