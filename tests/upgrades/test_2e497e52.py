"""Data that release 2e497e52 wrote still opens whole.

`2e497e52.tar.xz` holds:

- `class/`: imports from Blackboard and Canvas in two batches, with their receipts, collection times
  and results, and `exceptions.csv`.
- `nbgrader/`: an instructor's own files in a clone, after two submissions were collected, graded and
  exported. The notebook has an added question, with manual points and a comment. `gradebook.json` is
  the release's reading of `gradebook.db`, and `home/lock/` is a fetched and solved assignment.
- `student/`: a directory from `autograder start`, with one solved file and one of the student's own.
- `browser/`: the contents of `localStorage`, an exported zip, and links to challenges and solutions,
  which `tests/book/browser/test_released_work.py` opens.

`2e497e52-14-weeks.toml` is the `course.toml` of that release's 14-week syllabus.
"""

from __future__ import annotations

import csv
import json
import shutil
from datetime import UTC, datetime
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.grades.ledger import read_ledger
from autograder.course.runner.result_store import decode_record
from autograder.course.settings.course_toml import included_tests, read_settings
from autograder.course.submission_files import collect
from autograder.course.submissions.batches import listed_batches
from autograder.course.submissions.collection_times import last_collected
from autograder.course.submissions.receipts import read_receipt, work_digest
from tests.course.classes import autograder, use_tiny_lock_suite
from tests.course.clone import EXCHANGE, Clone
from tests.upgrades.archives import extract
from tests.upgrades.test_ca305d57 import (
    column,
    test_an_update_keeps_the_students_work_and_replaces_the_rest,
    test_the_manifest_is_read_whole,
)
from tests.upgrades.test_version_1 import lost

__all__ = [  # these tests also run on this module's `data`
    "test_an_update_keeps_the_students_work_and_replaces_the_rest",
    "test_the_manifest_is_read_whole",
]

LOCK = LABS["lock"]
FINAL_POINTS = {
    "ada": 100,  # uploaded the same code again after the deadline
    "ben": 100,  # has an extension
    "cleo": 90,  # has a late flag and `submitted_at`
    "dev": 105,  # has repaired code with a confirmed time, and an adjustment
    "eve": 70,  # replaced a stub in the batch `late`
}
HELD = {
    "fay",  # has an extension that ends after the last collection
    "gus",  # has a late flag, but no time
}


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("2e497e52.tar.xz", tmp_path)


@pytest.fixture
def clone(data: Path) -> Clone:
    """The nbgrader course, with the current code around the instructor's files."""

    def add(source: str, target: str) -> None:
        if not Path(target).exists():
            shutil.copy2(source, target)

    folder = data / "nbgrader"
    for name in ("autograder", "labs"):
        shutil.copytree(REPOSITORY / name, folder / name, copy_function=add, dirs_exist_ok=True)
    (folder / "exchange").chmod(0o777)  # extraction may drop the permissions of other users
    return Clone(folder)


def rows(file: Path) -> list[dict[str, str]]:
    return list(csv.DictReader(file.read_text(encoding="utf-8-sig").splitlines()))


def lost_from(file: Path, value: object) -> list[str]:
    return lost(json.loads(file.read_bytes()), json.loads(msgspec.json.encode(value)))


def test_receipts_are_read_whole_and_still_match_the_code(data: Path) -> None:
    files = list(data.glob("*/*/*/.lock.receipt.json"))
    assert len(files) == 9
    for file in files:
        directory = file.with_name("lock")
        receipt = read_receipt(directory, LOCK)
        assert lost_from(file, receipt) == []
        assert work_digest(directory, LOCK) == (receipt.confirmed or receipt.versions[-1].files)


def test_batches_keep_their_collection_times(data: Path) -> None:
    batches = listed_batches(data / "class" / "results", "lock")
    assert {batch: last_collected([batch], "lock") for batch in batches} == {
        data / "class" / "submitted": datetime(2024, 11, 2, 20, tzinfo=UTC),
        data / "class" / "late": datetime(2024, 11, 3, 20, tzinfo=UTC),
    }


def test_records_and_ledgers_are_read_whole(data: Path) -> None:
    for results, students in (
        (data / "class/results/lock", {*FINAL_POINTS, *HELD}),
        (data / "nbgrader/autograded/.verdicts/lock", {"ada", "eve"}),
    ):
        assert lost_from(results / "policy.json", read_ledger(results)) == []
        for student in students:
            file = results / "students" / f"{student}.json"
            assert lost_from(file, decode_record(file.read_bytes())) == []


@pytest.mark.slow
def test_stored_grades_and_holds_reach_a_gradebook_without_regrading(data: Path) -> None:
    expected = {name: str(FINAL_POINTS.get(name, "")) for name in (*FINAL_POINTS, *HELD)}
    gradebook = data / "class" / "grades.csv"
    gradebook.write_text("Username,lock\n" + "".join(f"{name},\n" for name in expected), "utf-8")
    done = autograder("marks", "--lab", "lock", "--into", gradebook, cwd=gradebook.parent)
    assert done.returncode == 3, done.stdout + done.stderr
    assert {row["Username"]: row["lock"] for row in rows(gradebook)} == expected


@pytest.mark.slow
def test_regrading_one_batch_keeps_every_grade_and_hold(data: Path) -> None:
    table = data / "class" / "results" / "lock" / "class.csv"
    before = column(table, "final_points")
    table.unlink()
    done = autograder("grade-class", "late", "--lab", "lock", "--force", cwd=data / "class")
    assert done.returncode == 3, done.stdout + done.stderr
    assert column(table, "final_points") == before
    assert {row["student"] for row in rows(table) if row["pending"]} == HELD


@pytest.mark.slow
def test_nbgrader_keeps_grades_comments_and_penalties(
    clone: Clone, monkeypatch: pytest.MonkeyPatch
) -> None:
    use_tiny_lock_suite(monkeypatch)  # the test above runs the real suite on the same code
    clone.steps(
        ["export", "--to=stored.csv"],
        ["collect", "lock", "--update", *EXCHANGE],
        ["autograde", "lock", "--force"],
        ["generate_feedback", "lock"],
        ["export", "--to=regraded.csv"],
        ["grades", "regraded.json"],
    )
    released = rows(clone.folder / "grades.csv")
    for row in released:  # a copied due date loses the mark that the formgrader could not show
        assert row["duedate"].endswith(":59.999999")
        row["duedate"] = row["duedate"].removesuffix(".999999")
    for name in ("stored.csv", "regraded.csv"):
        exported = sorted(rows(clone.folder / name), key=lambda row: row["student_id"])
        assert lost(released, exported) == []
    regraded = clone.grades("regraded.json")
    for student, before in clone.grades("gradebook.json").items():
        assert regraded[student]["comments"] == before["comments"]
        assert regraded[student]["cells"]["why"] == before["cells"]["why"]
    assert "Say why that matters." in clone.feedback("ada")


@pytest.mark.slow
def test_a_fetched_notebook_passes_its_first_check(data: Path) -> None:
    file = data / "nbgrader" / "home" / "lock" / "lock.ipynb"
    notebook = json.loads(file.read_bytes())
    notebook["cells"] = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"][:3]
    file.write_text(json.dumps(notebook), encoding="utf-8")
    Clone(file.parent).run("-m", "nbconvert", "--execute", "--inplace", file.name)
    assert " passed" in str(json.loads(file.read_bytes())["cells"][-1]["outputs"])


@pytest.mark.slow
def test_pytest_runs_a_lab_in_a_directory_that_was_not_updated(data: Path) -> None:
    shutil.copy(data / "class/submitted/ada/lock/lock.py", data / "student/labs/lock")
    arguments = ("labs/lock", "-k", "test_acquire_and_release", "--seeds", "1")
    assert "1 passed" in Clone(data / "student").run("-m", "pytest", *arguments)


def test_an_exported_zip_is_a_submission(data: Path) -> None:
    storage, lab = json.loads((data / "browser" / "local_storage.json").read_bytes()), LABS["kv"]
    files = collect(data / "browser", lab).files
    assert files == {name: storage[f"course/{name}"].encode() for name in lab.files}


def test_the_syllabus_keeps_its_assignments() -> None:
    settings = read_settings(Path(__file__).with_name("2e497e52-14-weeks.toml"))
    labs = {"kv", "lock", "lease", "exactly_once", "raft", "replicated", "twopc"}
    milestones = {"raft-elections", "raft-log", "replicated-submit", "twopc-participant"}
    assert settings.policies().keys() == labs | milestones
    for name, policy in settings.policies().items():
        assert policy.due is not None
        assert included_tests(settings, settings.assignment(name))
