"""End-to-end tests of `autograder grade-class`."""

from __future__ import annotations

import csv
import json
import shutil
import signal
import subprocess
import sys
import zipfile
from pathlib import Path

import psutil
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.cluster.runner.secret import FILE_VARIABLE, VARIABLE
from autograder.course.runner.result_store import ResultStore
from tests.course.classes import SOLVED, autograder, environment, submit

pytestmark = pytest.mark.usefixtures("short_lock_suite")

SEEDS = "seeds = 1\n"


@pytest.fixture
def submitted(tmp_path: Path) -> Path:
    folder = tmp_path / "submitted"
    folder.mkdir()
    (tmp_path / "course.toml").write_text(SEEDS)
    return folder


def command(submitted: Path, *more: str) -> list[str]:
    place = submitted.parent
    files = ["--course", str(place / "course.toml"), "--results", str(place / "results")]
    return ["grade-class", str(submitted), "--lab", "lock", *files, *more]


def rows(submitted: Path) -> dict[str, dict[str, str]]:
    """Return the CSV rows by student, and check that no student appears twice."""
    file = submitted.parent / "results" / "lock" / "class.csv"
    with file.open(encoding="utf-8", newline="") as table:
        found = list(csv.DictReader(table))
    assert len({row["student"] for row in found}) == len(found)
    return {row["student"]: row for row in found}


def test_mixed_class_gets_the_right_points(submitted: Path) -> None:
    submit(submitted, "ada", SOLVED)
    shutil.copytree(REPOSITORY / "solutions" / "kv", submitted / "ada" / "kv")
    submit(submitted, "bob", SOLVED.replace("async def release", "async def free"))
    (submitted / "cyd").mkdir()
    (submitted / "cyd" / "lock.py").symlink_to("/etc/passwd")
    (submitted / "dan").mkdir()
    with (submitted / "dan" / "lock.py").open("wb") as file_of_zeros:
        file_of_zeros.truncate(10 << 30)
    (submitted / "=eve\n").mkdir()
    (submitted / "fay").symlink_to("ada")
    done = autograder(*command(submitted, "--jobs", "2"))
    assert done.returncode == 3, done.stderr  # two submissions have no readable files
    found = rows(submitted)
    points = {student: int(row["points"]) for student, row in found.items()}
    assert points.pop("ada") == 100
    assert 0 < points.pop("bob") < 60
    assert points == {"cyd": 0, "dan": 0, "'=eve⏎": 0}
    assert {row["status"] for row in found.values()} == {"graded"}
    assert "fay was skipped: it is a link." in done.stdout
    assert "10,737,418,240 bytes" in found["dan"]["findings"]
    assert "5 graded: 1 with all of 100 points" in done.stdout
    for name in ("cyd", "dan"):
        assert f"no readable code in lock.py. Put the code into {submitted / name}" in done.stdout
    assert "No submission (1): =eve⏎\n" in done.stdout
    assert "confined by" in done.stdout
    exported = json.loads((submitted.parent / "results" / "lock" / "class.json").read_text())
    assert [entry["student"] for entry in exported["students"]][1:] == ["ada", "bob", "cyd", "dan"]
    assert not any(entry["unconfined"] for entry in exported["students"])


def test_killed_run_resumes(submitted: Path) -> None:
    names = [f"s{number}" for number in range(6)]
    for name in names:
        (submitted / name).mkdir()
    process = subprocess.Popen(
        [sys.executable, "-m", "autograder", *command(submitted, "--jobs", "2")],
        cwd=REPOSITORY, env=environment(), stdout=subprocess.PIPE, text=True,
    )  # fmt: skip
    assert process.stdout is not None
    graded: list[str] = []
    with process.stdout:
        while len(graded) < 2:
            line = process.stdout.readline()
            assert line, "it ended too early"
            graded += [line] if line.endswith(": graded\n") else []
        descendants = psutil.Process(process.pid).children(recursive=True)
        process.send_signal(signal.SIGKILL)
        process.wait()
    _, alive = psutil.wait_procs(descendants, timeout=60)
    assert not [each for each in alive if each.status() != psutil.STATUS_ZOMBIE]

    folder = submitted.parent / "results" / "lock" / "students"
    before = {path.stem: path.stat().st_ino for path in folder.glob("*.json")}
    assert 2 <= len(before) < 6
    done = autograder(*command(submitted, "--jobs", "2"))
    assert done.returncode == 1, done.stderr
    kept = {line.split(":")[0] for line in done.stdout.splitlines() if "already graded" in line}
    assert kept == before.keys()
    assert (
        before.items() <= {path.stem: path.stat().st_ino for path in folder.glob("*.json")}.items()
    )
    assert rows(submitted).keys() == set(names)
    assert {path.name for path in folder.iterdir() if path.is_file()} == {
        f"{name}.{suffix}" for name in names for suffix in ("json", "html")
    }

    (submitted / "s3" / "lock.py").mkdir()
    (submitted / "s4" / "lock.py").symlink_to("/dev/zero")
    done = autograder(*command(submitted, "--jobs", "2"))
    assert "s4: graded" in done.stdout.splitlines()
    assert sum(line.endswith(": already graded") for line in done.stdout.splitlines()) >= 4


# A shell makes background jobs ignore SIGINT, so restore the default handler.
AS_IN_A_TERMINAL = """
import runpy, signal
signal.signal(signal.SIGINT, signal.default_int_handler)
runpy.run_module("autograder", run_name="__main__")
"""


def test_interrupt_stops_the_run_and_its_subprocesses(submitted: Path) -> None:
    # Enough students that grading is still running when the signal arrives, even under load.
    class_size = 60
    for number in range(class_size):
        (submitted / f"s{number}").mkdir()
    process = subprocess.Popen(
        [sys.executable, "-c", AS_IN_A_TERMINAL, *command(submitted, "--jobs", "2")],
        cwd=REPOSITORY, env=environment(), stdout=subprocess.PIPE, text=True,
    )  # fmt: skip
    assert process.stdout is not None
    with process.stdout:
        while not (line := process.stdout.readline()).endswith(": graded\n"):
            assert line, "it ended too early"
        descendants = psutil.Process(process.pid).children(recursive=True)
        process.send_signal(signal.SIGINT)
        rest = process.stdout.read()
    assert process.wait(60) == 130
    assert "Run the same command again to continue." in rest
    assert rest.count(": graded") < class_size - 1
    assert 0 < len(rows(submitted)) < class_size
    _, alive = psutil.wait_procs(descendants, timeout=60)
    assert not [each for each in alive if each.status() != psutil.STATUS_ZOMBIE]


def test_timeouts_are_reported_and_can_be_regraded(submitted: Path) -> None:
    (submitted.parent / "course.toml").write_text(f"{SEEDS}time_limit = 0.05")
    for name in ("ada", "bob"):
        (submitted / name).mkdir()
    done = autograder(*command(submitted))
    assert done.returncode == 3
    found = rows(submitted)
    assert {row["status"] for row in found.values()} == {"overtime"}
    assert {row["undecided_points"] for row in found.values()} == {"100"}
    assert "undecided. Grading took longer than 0.05 s and was stopped." in done.stdout
    assert "ada, bob: 100 points undecided" in done.stdout
    (submitted.parent / "course.toml").write_text(SEEDS)
    assert autograder(*command(submitted, "--allow-lost-points")).returncode == 3
    assert autograder(*command(submitted, "--retry-undecided")).returncode == 1
    assert {row["status"] for row in rows(submitted).values()} == {"graded"}


def test_grading_without_a_sandbox_needs_the_flag(submitted: Path) -> None:
    (submitted / "ada").mkdir()
    done = autograder(*command(submitted, "--sandbox", "none"))
    assert done.returncode == 2
    assert "not graded without a sandbox" in done.stderr
    assert not (submitted.parent / "results").exists()
    done = autograder(*command(submitted, "--sandbox", "none", "--unconfined"))
    assert done.returncode == 1
    assert "NOT CONFINED" in done.stdout
    assert rows(submitted)["ada"]["unconfined"] == "yes"


def test_secret_must_be_outside_the_submissions_and_is_fingerprinted(submitted: Path) -> None:
    (submitted / "ada").mkdir()
    for place in (submitted.parent / "secret", submitted / "ada" / "secret"):
        assert autograder("secret", "new", place).returncode == 0
    fingerprint = autograder("secret", "show", submitted.parent / "secret").stdout.strip()
    inside = environment(**{FILE_VARIABLE: str(submitted / "ada" / "secret")})
    done = autograder(*command(submitted), env=inside)
    assert done.returncode == 2
    assert "is inside the submissions directory" in done.stderr
    (submitted / "ada" / "secret").unlink()
    (submitted.parent / "course.toml").write_text('secret_file = "secret"')
    done = autograder(*command(submitted))
    assert done.returncode == 1
    assert "Created" not in done.stdout
    assert "chmod" not in done.stdout
    assert rows(submitted)["ada"]["secret"] == fingerprint
    (submitted.parent / "secret").chmod(0o644)
    assert (
        "Other users can read the secret. Run: chmod 600" in autograder(*command(submitted)).stdout
    )


def test_secret_from_the_environment_is_used_but_not_stored(submitted: Path) -> None:
    (submitted / "ada").mkdir()
    done = autograder(*command(submitted), env=environment(**{VARIABLE: "mellon"}))
    assert done.returncode == 1
    assert "Created" not in done.stdout
    results = submitted.parent / "results"
    with zipfile.ZipFile(results / "lock" / "class.xlsx") as workbook:
        workbook.extractall(results)
    assert b"mellon" not in b"".join(
        path.read_bytes() for path in results.rglob("*") if path.is_file()
    )


def test_concurrent_run_is_rejected(submitted: Path) -> None:
    (submitted / "ada").mkdir()
    with ResultStore(submitted.parent / "results" / "lock").locked():
        done = autograder(*command(submitted))
    assert done.returncode == 2
    assert "Another grade-class is running" in done.stderr


def test_unwritable_results_directory_is_reported(submitted: Path) -> None:
    (submitted / "ada").mkdir()
    (submitted.parent / "results").mkdir()
    (submitted.parent / "results" / "lock").write_text("in the way")
    done = autograder(*command(submitted))
    assert done.returncode == 3
    assert "the results cannot be saved" in done.stderr
    assert "Traceback" not in done.stderr
