"""With `hardening = true`, a hardening test counts like any other on every route."""

from __future__ import annotations

import json
import shutil
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN
from autograder.cluster.runner.decorators import hardening_points
from autograder.course.distribution import export
from autograder.course.distribution.student_points import student_files
from autograder.course.settings.course_toml import read_settings
from autograder.grading.tests import all_tests
from tests.course.classes import LOCK, use_tiny_lock_suite
from tests.course.journeys.test_optional_tests import run_pytest
from tests.course.journeys.test_three_routes import CONFIG, column, command, gradescope, nbgrader
from tests.course.term import write
from tests.mutants.mutants import HERE, SOLUTIONS, edited_files, read

FAILED = "test_release_twice"
MUTANT = read(HERE / "lock" / "release_frees_whoever_holds.toml")
MAXIMUM = 100 + sum(hardening_points(test.function) for test in all_tests(LOCK))
CAPPED = round(0.8 * MAXIMUM, 2)
OFF, ON = "seeds = 1\n", "seeds = 1\nhardening = true\n"


def records(course: Path) -> list[bytes]:
    return [file.read_bytes() for file in sorted(course.glob("**/students/ben.json"))]


def test_hardening_counts_on_every_route_and_reruns_nothing(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    code = edited_files(MUTANT, SOLUTIONS)["lock/lock.py"]
    shutil.copytree(GIVEN / "lock", tmp_path / "labs" / "lock")
    files = {"nbgrader_config.py": CONFIG, "course.toml": OFF, "submitted/ben/lock/lock.py": code}
    write(tmp_path, files)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow, and tested elsewhere
    use_tiny_lock_suite(monkeypatch, FAILED)
    grade_class, table = "grade-class submitted --lab lock", "results/lock/class.csv"

    command(grade_class, 0)
    nbgrader(tmp_path, ["autograde", "lock"], ["export"])
    stored = records(tmp_path)
    assert len(stored) == 2
    assert column(table, "student", "final_points") == {"ben": 100}
    assert column("grades.csv", "student_id", "score") == {"ben": 100}

    write(tmp_path, {"course.toml": ON})
    command(grade_class, 1)
    nbgrader(tmp_path, ["autograde", "lock"], ["export"])
    assert records(tmp_path) == stored
    assert column(table, "student", "max_points") == {"ben": MAXIMUM}
    assert column(table, "student", "final_points") == {"ben": CAPPED}
    assert column("grades.csv", "student_id", "score") == {"ben": CAPPED}

    command("gradescope lock --out lab.zip", 0)
    assert gradescope(tmp_path, "ben", (code, "2026-11-01 17:00:00.000000 UTC"))["score"] == CAPPED

    write(tmp_path, {"labs/lock/lock.py": code})
    practice = f"labs/lock::{FAILED} --seeds 1 --minimize 0"
    run_pytest(tmp_path, practice, 0)
    for name, data in student_files(read_settings(tmp_path / "course.toml"), LOCK).items():
        (tmp_path / "labs/lock" / name).write_bytes(data)
    run_pytest(tmp_path, practice, 1)

    write(tmp_path, {"course.toml": OFF})
    command(grade_class, 0)
    assert records(tmp_path) == stored
    assert column(table, "student", "final_points") == {"ben": 100}

    # The time limit can stop a test while it has no points.
    file = tmp_path / "results/lock/students/ben.json"
    record = json.loads(file.read_text())
    record["result"]["grade"]["labs"][0]["optional"].clear()
    file.write_text(json.dumps(record))
    write(tmp_path, {"course.toml": ON})
    command(grade_class, 1)
    assert column(table, "student", "final_points") == {"ben": CAPPED}
