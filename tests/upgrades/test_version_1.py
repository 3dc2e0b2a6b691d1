"""What users kept with version 1 of each format opens whole. `version_1.tar.xz` holds such a folder.

A course of three students, graded with `grade-class` and with nbgrader, its `course.toml` and secret, a
verdict, and a key/value store of each kind. Of the LMDB file, whose end is empty, the archive has the
part that is written.
"""

from __future__ import annotations

import csv
import os
import subprocess
from pathlib import Path

import msgspec
import pytest

from autograder.base.verdict import Grade
from autograder.course.errors import CourseError
from autograder.course.runner.grade_one import hash_files
from autograder.course.runner.result_store import Record, ResultStore
from autograder.course.settings.course_toml import apply_weights, read_settings
from autograder.course.submissions.students import Student, collect_submission, list_students
from tests.course.classes import LOCK, autograder
from tests.course.clone import LOCK_COURSE, Clone, copy_project
from tests.services.kv.services import served
from tests.upgrades.archives import extract
from tests.warm import run_module

LMDB_SIZE = 128 << 20  # bytes
MAYBE = 3  # how a put ends that was sent again, as on a busy machine
BELA, ADA, EVE = "Müller, Béla", "ada", "eve"
POINTS = {BELA: 86, ADA: 102, EVE: 0}  # as class.csv said
ENTRIES = {"greeting": ("grüß dich", 2), "": ("the empty key", 1), "a b/ü": ("", 1)}
# The statements of the file that 6d18388 and dedae34 have.
NBGRADER_CONFIG = """\
import sys
from pathlib import Path

COURSE = Path(__file__).resolve().parent
sys.path.insert(0, str(COURSE))

from autograder.nbgrading.settings import configure

configure(get_config(), COURSE)
"""


@pytest.fixture
def kept(tmp_path: Path) -> Path:
    """The folder as it was left."""
    extract("version_1.tar.xz", tmp_path)
    os.truncate(tmp_path / "kv-lmdb" / "store.mdb", LMDB_SIZE)
    return tmp_path


def records(folder: Path) -> dict[str, Record]:
    store = ResultStore(folder / "results" / "lock")
    found = {}
    for student in list_students(folder / "submitted")[0]:
        record = store.read(student)
        assert record is not None
        found[student.name] = record
    return found


# --- stores ---------------------------------------------------------------------------------------


@pytest.mark.parametrize("storage", ["file", "lmdb"])
def test_a_store_has_its_entries_and_goes_on(kept: Path, storage: str) -> None:
    folder = kept / f"kv-{storage}"
    with served("--storage", storage, "--folder", folder) as (_, address):
        for key, (value, version) in ENTRIES.items():
            assert kv("get", key, "--server", address).stdout == f"{value}\n"
            put = kv("put", key, "new", "--version", version, "--server", address)
            assert put.returncode in (0, MAYBE), put.stderr
    with served("--storage", storage, "--folder", folder) as (_, address):
        assert [kv("get", key, "--server", address).stdout for key in ENTRIES] == ["new\n"] * 3


# --- a class --------------------------------------------------------------------------------------


def test_a_hand_in_is_read_as_the_same_files(kept: Path) -> None:
    for name, record in records(kept).items():
        assert (
            hash_files(collect_submission(kept / "submitted" / name, LOCK).files)
            == record.result.hand_in
        )


def test_a_record_is_read_whole_and_comes_to_the_same_points(kept: Path) -> None:
    settings = read_settings(kept / "course.toml")
    with (kept / "results" / "lock" / "class.csv").open(encoding="utf-8", newline="") as table:
        said = {row["student"]: int(row["points"]) for row in csv.DictReader(table)}
    found = records(kept)
    assert {
        n: apply_weights(settings, r.result.grade).labs[0].points for n, r in found.items()
    } == POINTS
    assert said == POINTS
    for student in list_students(kept / "submitted")[0]:
        data = msgspec.json.decode(
            ResultStore(kept / "results" / "lock").file(student).read_bytes()
        )
        assert lost(data, msgspec.to_builtins(found[student.name])) == []


def test_the_secret_is_the_one_that_graded(kept: Path) -> None:
    fingerprint = records(kept)[ADA].result.secret
    assert fingerprint in autograder("secret", "show", kept / "secret-of-autumn").stdout


def test_a_verdict_is_read_whole(kept: Path) -> None:
    data = (kept / "verdict.json").read_bytes()
    grade = msgspec.json.decode(data, type=Grade)
    assert (grade.format, grade.labs[0].points) == (1, 100)
    assert lost(msgspec.json.decode(data), msgspec.to_builtins(grade)) == []


def test_a_record_of_a_later_version_is_refused_and_kept(tmp_path: Path) -> None:
    store, student = ResultStore(tmp_path), Student(EVE, tmp_path / EVE)
    later = b'{"format": 2, "students": ["eve"]}'
    store.file(student).write_bytes(later)
    with pytest.raises(CourseError, match="has format 2, and this version reads up to 1"):
        store.read(student)
    assert store.file(student).read_bytes() == later


# --- a gradebook ----------------------------------------------------------------------------------


def test_a_gradebook_keeps_what_people_wrote_when_somebody_is_graded_again(kept: Path) -> None:
    copy_project(kept, *LOCK_COURSE)
    (kept / "nbgrader_config.py").write_text(NBGRADER_CONFIG, encoding="utf-8")
    (kept / "home").mkdir()
    clone = Clone(kept)
    clone.steps(["autograde", "lock", "--student", BELA, "--force"], ["grades", "now.json"])
    found = clone.grades("now.json")
    assert {name: (each["score"], each["most"]) for name, each in found.items()} == {
        BELA: (102, 102),  # no test needs kv/, and his faulty release fails only hardening tests
        ADA: (102, 102),
        EVE: (3, 102),  # two points by hand, and one beyond
    }
    assert found[EVE]["comments"]["file-lock"] == "Bob and you: come to my office hour."


def kv(*arguments: object) -> subprocess.CompletedProcess[str]:
    """Run `autograder kv` to its end."""
    return run_module("autograder", "kv", *arguments)


def lost(before: object, now: object, place: str = "") -> list[str]:
    """Where something that was stored is missing in what was read, or another."""
    if isinstance(before, dict) and isinstance(now, dict):
        return [x for key, old in before.items() for x in lost(old, now.get(key), f"{place}.{key}")]
    if isinstance(before, list) and isinstance(now, list) and len(before) == len(now):
        return [x for at, old in enumerate(before) for x in lost(old, now[at], f"{place}[{at}]")]
    return [] if before == now else [f"{place}: {before!r}, and now {now!r}"]
