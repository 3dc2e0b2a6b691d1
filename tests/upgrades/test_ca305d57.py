"""Data that release ca305d57 wrote still opens whole.

`ca305d57.tar.xz` holds:

- `replicated/`: three replicas in journal format 2, each with a snapshot, later entries and its
  identity, killed with SIGKILL.
- `class/`: three submissions and their results, with a late policy and check-off scores.
- `student/`: a directory from `autograder start`, with one solved file and one of the student's own.
- `plans/`: mutants, each with the failure and the `--plan` command that were printed for it.
- `browser/`: the contents of `localStorage` and links to solved puzzles, which
  `tests/book/browser/test_released_work.py` opens.
"""

from __future__ import annotations

import csv
import subprocess
from pathlib import Path

import msgspec
import pytest

from autograder.course.distribution.manifest import MANIFEST_FILE, read_manifest
from autograder.course.grades.ledger import read_ledger
from autograder.course.runner.result_store import decode_record
from tests.course.classes import autograder, use_tiny_lock_suite
from tests.services.store.test_commands import command
from tests.upgrades.archives import extract
from tests.upgrades.test_dedae34 import MAYBE, NUMBERED, get, serving
from tests.upgrades.test_version_1 import lost
from tests.warm import run_pytest

# `store.identity` stores these addresses, so the test cannot choose free ports.
REPLICAS = "n1=127.0.0.1:27121,n2=127.0.0.1:27122,n3=127.0.0.1:27123"
FINAL_POINTS = {"Müller, Béla": 84, "ada": 94, "eve": 13}


@pytest.fixture
def data(tmp_path: Path) -> Path:
    return extract("ca305d57.tar.xz", tmp_path)


def contents(directory: Path) -> dict[str, bytes]:
    files = (path for path in directory.rglob("*") if path.is_file())
    return {path.relative_to(directory).as_posix(): path.read_bytes() for path in files}


def column(file: Path, name: str) -> dict[str, float]:
    with file.open(encoding="utf-8-sig", newline="") as table:
        return {row["student"]: float(row[name]) for row in csv.DictReader(table)}


@pytest.mark.slow
def test_replicas_keep_their_entries_and_accept_writes(data: Path) -> None:
    entries = {"greeting": ("grüß dich", 2), "a b/ü": ("", 1), **NUMBERED}
    with serving(data / "replicated", REPLICAS):
        assert {key: get(key, REPLICAS) for key in entries} == entries
        put = command("store", "put", "greeting", "new", "--version", 2, "--peers", REPLICAS)
        assert put.returncode in (0, MAYBE), put.stderr
    with serving(data / "replicated", REPLICAS):
        assert get("greeting", REPLICAS) == ("new", 3)
        assert get("key 0", REPLICAS) == NUMBERED["key 0"]


@pytest.mark.slow
def test_a_replica_still_rejects_another_identity(data: Path) -> None:
    directory = data / "replicated"
    before = contents(directory)
    done = command(
        "store", "serve", "--id", "n1", "--peers", REPLICAS, "--folder", directory, "--sharded"
    )
    assert done.returncode == 2
    assert "--sharded" in done.stderr
    assert contents(directory) == before


def test_records_and_the_ledger_are_read_whole(data: Path) -> None:
    results = data / "class" / "results" / "lock"
    read = {file: decode_record(file.read_bytes()) for file in results.glob("students/*.json")}
    assert {record.student for record in read.values()} == FINAL_POINTS.keys()
    for file, value in (read | {results / "policy.json": read_ledger(results)}).items():
        assert lost(msgspec.json.decode(file.read_bytes()), msgspec.to_builtins(value)) == []


@pytest.mark.slow
def test_stored_grades_reach_a_gradebook_without_regrading(data: Path) -> None:
    gradebook = data / "class" / "grades.csv"
    gradebook.write_text("Username,lock\nada,\neve,\n", encoding="utf-8")
    done = autograder("marks", "--lab", "lock", "--into", gradebook, cwd=gradebook.parent)
    assert gradebook.read_text(encoding="utf-8") == "Username,lock\nada,94\neve,13\n", done.stdout


@pytest.mark.slow
def test_regrading_applies_the_same_policy(data: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    use_tiny_lock_suite(monkeypatch)  # test_2e497e52.py runs the real suite on the same code
    table = data / "class" / "results" / "lock" / "class.csv"
    assert column(table, "final_points") == FINAL_POINTS
    table.unlink()
    done = autograder("grade-class", "submitted", "--lab", "lock", cwd=data / "class")
    assert done.returncode == 1, done.stdout + done.stderr
    assert column(table, "final_points") == FINAL_POINTS


def test_the_manifest_is_read_whole(data: Path) -> None:
    stored = msgspec.json.decode((data / "student" / MANIFEST_FILE).read_bytes())
    assert lost(stored, msgspec.to_builtins(read_manifest(data / "student"))) == []


@pytest.mark.slow
def test_an_update_keeps_the_students_work_and_replaces_the_rest(data: Path) -> None:
    directory, fresh = data / "student", data / "fresh"
    labs = ("--lab", "kv", "--lab", "lock")
    work = {name: contents(directory)[name] for name in ("labs/kv/server.py", "labs/kv/notes.txt")}
    for arguments in (("update", directory), ("start", fresh)):
        done = autograder(*arguments, *labs)
        assert done.returncode == 0, done.stdout + done.stderr
    found, expected = contents(directory), contents(fresh) | work
    found.pop("labs/kv/server.py.new", None)  # exists if the stub has changed since the release
    assert {name for name in found | expected if found.get(name) != expected.get(name)} <= {
        MANIFEST_FILE.as_posix()
    }


def repeat(directory: Path) -> subprocess.CompletedProcess[str]:
    """Run the command that was printed for the mutant in `directory`."""
    printed = (directory / "failure.txt").read_text(encoding="utf-8")
    arguments = printed.partition("repeat    pytest ")[2].split()
    assert "--plan" in arguments
    return run_pytest(*arguments, cwd=directory)


@pytest.mark.slow
@pytest.mark.parametrize("mutant", ["refused_put_is_written", "applied_as_it_comes"])
def test_a_printed_plan_reports_a_mutant_that_fails_on_every_seed(data: Path, mutant: str) -> None:
    done = repeat(data / "plans" / mutant)
    assert done.returncode == pytest.ExitCode.TESTS_FAILED, done.stdout + done.stderr
    assert "\nobserved  " in done.stdout
    assert "\nrepeat    pytest labs/" in done.stdout


@pytest.mark.slow
@pytest.mark.parametrize("mutant", ["retry_without_maybe", "answer_covers_the_whole_log"])
def test_a_printed_plan_with_network_faults_is_accepted(data: Path, mutant: str) -> None:
    """These mutants pass on some seeds, and a seed may give another run than in the release."""
    done = repeat(data / "plans" / mutant)
    passed = done.returncode == pytest.ExitCode.OK and "1 passed" in done.stdout
    assert passed or "\nobserved  " in done.stdout, done.stdout + done.stderr
