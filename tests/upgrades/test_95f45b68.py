"""Data that release 95f45b68 wrote still opens whole, and keeps its grades until it is graded again.

That release had no default safety cap. The unsafe locks fail only a test that is now hardening.
`95f45b68.tar.xz` holds, with model-written locks:

- `class/`: results of `grade-class` without settings or a secret, and `grades.csv`. Ben's lock is
  unsafe, and Cleo's fails only a test that had no points.
- `nbgrader/`: a course with nbgrader's own late policy. Both locks are unsafe, and Cleo's is late.
- `capped/`: the same course with `safety_cap = 70` in place of that policy.
- `student/`: a directory from `autograder start --mode design`, with a solved lock.
- `kv-file/` and `store-data/`: the data of `kv serve` and of three `store serve`, after one put.
"""

from __future__ import annotations

import json
from pathlib import Path

import msgspec
import pytest

from autograder.base.steps import Step, encode_steps
from autograder.course.distribution.manifest import MANIFEST_FILE, read_manifest
from autograder.course.grades.ledger import read_ledger
from autograder.course.runner.result_store import decode_record
from tests.course.authoring.steps import run
from tests.course.clone import Clone
from tests.course.nbgrader.courses import ACTIVATED, scores
from tests.services.kv.services import served
from tests.upgrades.archives import extract
from tests.upgrades.test_2e497e52 import lost_from, rows
from tests.upgrades.test_dedae34 import get, serving
from tests.upgrades.test_version_1 import kv

PEERS = "n1=127.0.0.1:27121,n2=127.0.0.1:27122,n3=127.0.0.1:27123"
VERDICTS = "autograded/.verdicts/lock"


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("95f45b68.tar.xz", tmp_path)


def marks(course: Path, *students: str) -> list[str]:
    (course / "new.csv").write_text("Username,lock\n" + "".join(f"{s},\n" for s in students))
    run(course, "autograder marks --lab lock --into new.csv --out-of 100")
    return [row["lock"] for row in rows(course / "new.csv")]


def test_results_are_read_whole(data: Path) -> None:
    for results in "class/results/lock", f"nbgrader/{VERDICTS}", f"capped/{VERDICTS}":
        assert lost_from(data / results / "policy.json", read_ledger(data / results)) == []
        files = list((data / results).glob("students/*.json"))
        assert len(files) >= 2
        for file in files:
            assert lost_from(file, decode_record(file.read_bytes())) == []


def test_steps_and_the_mode_are_read_whole(data: Path) -> None:
    manifest = read_manifest(data / "student")
    assert manifest is not None
    assert manifest.guidance.mode == "design"
    assert lost_from(data / "student" / MANIFEST_FILE, manifest) == []
    stored = (data / "student/labs/lock/steps.json").read_bytes()
    steps = msgspec.json.decode(stored, type=list[Step])
    assert json.loads(encode_steps(steps)) == json.loads(stored)


@pytest.mark.slow
def test_a_directory_that_was_never_updated_is_tested(data: Path) -> None:
    assert "1 passed" in run(data / "student", "pytest labs/lock::test_nested --seeds 1")


@pytest.mark.slow
def test_an_update_keeps_the_mode_and_the_work(data: Path) -> None:
    student = data / "student"
    work = (student / "labs/lock/lock.py").read_bytes()
    assert (student / "labs/_compat.py").exists()
    run(student, "autograder update --lab lock")
    assert not (student / "labs/_compat.py").exists()
    manifest = read_manifest(student)
    assert manifest is not None
    assert manifest.guidance.mode == "design"
    assert (student / "labs/lock/lock.py").read_bytes() == work


@pytest.mark.slow
def test_grades_and_reports_stay_until_the_class_is_graded_again(data: Path) -> None:
    course, students = data / "class", ("ada", "ben", "cleo")
    assert marks(course, *students) == ["100", "96", "100"]
    run(course, "autograder grade-class submitted --lab lock --allow-lost-points")
    assert marks(course, *students)[:2] == ["100", "100"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "before", "after"), [("nbgrader", [96, 0], [100, 0]), ("capped", [70, 70], [100, 100])]
)
def test_nbgrader_keeps_each_grade_until_it_is_graded_again(
    data: Path, name: str, before: list[int], after: list[int]
) -> None:
    course = Clone(data / name, ACTIVATED)
    assert marks(course.folder, "ben", "cleo") == list(map(str, before))
    course.steps(["export", "--to=stored.csv"])
    assert scores(course, "stored.csv") == scores(course)
    course.run("-m", "autograder", "add-lab", "lock")
    course.steps(["generate_assignment", "lock", "--force"], ["autograde", "lock"])
    assert marks(course.folder, "ben", "cleo") == list(map(str, after))


@pytest.mark.slow
def test_stores_keep_their_entry(data: Path) -> None:
    with served("--storage", "file", "--folder", data / "kv-file") as (_, address):
        assert kv("get", "12A", "--server", address).stdout == "Ann\n"
    with serving(data / "store-data", PEERS):
        assert get("12A", PEERS) == ("Ann", 1)
