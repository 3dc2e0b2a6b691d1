"""The commands in the guide for instructors are run verbatim in a copy of the project."""

from __future__ import annotations

import csv
import os
import re
import shutil
import subprocess
import sys
import zipfile
from pathlib import Path

import pytest

from autograder.catalog import REPOSITORY
from autograder.course.settings.course_toml import (
    CourseSettings,
    LabSettings,
    included_tests,
    read_settings,
)
from autograder.course.settings.grading_config import TIME_LIMIT
from autograder.suites.seeds import SEEDS
from tests.course.classes import LOCK, SOLVED, environment
from tests.helpers import STARTUP


def read_page(name: str) -> str:
    return (REPOSITORY / "book" / f"{name}.md").read_text(encoding="utf-8")


def commands_in(page: str) -> list[str]:
    blocks = re.findall(r"^```sh\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
    return [command for block in blocks for command in block.splitlines()]


TOPICS = ("settings", "handout", "collect", "grading", "nbgrader", "grades", "gradescope")
TOPICS += ("feedback", "similarity", "checkoff")
COMMANDS = [
    command for topic in TOPICS for command in commands_in(read_page(f"instructors_{topic}"))
]
PAGE = read_page("instructors_settings")
SETTINGS, OPTIONAL_WEIGHTS = re.findall(r"^```toml\n(.*?)^```", PAGE, re.MULTILINE | re.DOTALL)
# The guide's settings with one seed per test, and without the slowest tests.
QUICK = SETTINGS.replace("seeds = 3", "seeds = 1").replace(
    '["test_waiting_costs_little"]',
    '["test_waiting_costs_little", "test_many_clients", "test_long_hold", "test_killed_holder"]',
)
GRADEBOOK = """Student,ID,SIS Login ID,Section,Lock (77)
    Points Possible,,,,10
"Lovelace, Ada",101,ada,A,
Bob,102,bob,A,
"""
COPIED = (
    "LICENSE", "autograder", "book", "labs", "nbgrader_config.py", "pyproject.toml",
    "pytest_distributed_systems_course.py", "requirements.txt", "solutions",
)  # fmt: skip
IGNORED = shutil.ignore_patterns(".*")


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    """An instructor's copy of the project, with two submissions."""
    folder = tmp_path
    for name in COPIED:
        source = REPOSITORY / name
        if source.is_dir():
            shutil.copytree(source, folder / name, ignore=IGNORED)
        else:
            shutil.copy(source, folder / name)
    with zipfile.ZipFile(folder / "submissions.zip", "w") as download:  # in Canvas's format
        download.writestr("lovelaceada_101_5001_lock.py", SOLVED)
        download.writestr("bob_LATE_102_5002_lock-1.py", "import lock\n")
    (folder / "gradebook.csv").write_text(GRADEBOOK)
    shutil.copytree(REPOSITORY / "solutions" / "kv", folder / "submitted" / "ada" / "kv")
    return folder


def run_shell(clone: Path, command: str) -> subprocess.CompletedProcess[str]:
    """Run a shell command in the clone, with the virtual environment active."""
    path = os.pathsep.join([str(Path(sys.executable).parent), os.environ["PATH"]])
    modules = os.pathsep.join(map(str, (clone, STARTUP)))
    more = {"PATH": path, "PYTHONPATH": modules, "HOME": str(clone / "home"), "COLUMNS": "200"}
    return subprocess.run(
        ["bash", "-c", command],
        cwd=clone,
        env=environment(**more, PYTHONWARNINGS="ignore"),
        capture_output=True,
        text=True,
        timeout=500,
    )


def test_guide_covers_every_course_command() -> None:
    for verb in (
        "secret new",
        "secret show",
        "handout",
        "import",
        "grade-class",
        "marks",
        "gradescope",
    ):
        assert any(command.startswith(f"autograder {verb}") for command in COMMANDS)
    for verb in ("autograde", "generate_feedback", "export"):
        assert any(command.startswith(f"nbgrader {verb}") for command in COMMANDS)


def test_first_page_needs_no_clone(tmp_path: Path) -> None:
    for command in commands_in(read_page("instructors")):
        grades = "grade-class" in command
        if grades:
            with (tmp_path / "course.toml").open("a") as settings:
                settings.write("seeds = 1\n")
        done = run_shell(tmp_path, command)
        assert done.returncode == int(grades), f"{command}\n{done.stdout}{done.stderr}"
    with (tmp_path / "results" / "lock" / "class.csv").open(newline="") as table:
        points = {row["student"]: row["points"] for row in csv.DictReader(table)}
    assert int(points["bob"]) == 0 < int(points["ada"]) < 100
    assert (tmp_path / "results" / "lock" / "students" / "ada.html").is_file()


@pytest.mark.usefixtures("tiny_lock_suite")
def test_commands_in_the_guide_work(clone: Path) -> None:
    for command in COMMANDS:
        done = run_shell(clone, command)
        expected = 1 if "grade-class" in command else 0  # points were lost
        assert done.returncode == expected, f"{command}\n{done.stdout}{done.stderr}"
        if command.startswith("autograder secret new"):
            (clone / "course.toml").write_text(QUICK)
    with (clone / "results" / "lock" / "class.csv").open(newline="") as table:
        rows = {row["student"]: row for row in csv.DictReader(table)}
    max_points = rows["ada"]["max_points"]
    assert (rows["ada"]["points"], rows["bob"]["points"]) == (max_points, "0")
    assert (
        rows["ada"]["secret"]
        == run_shell(clone, "autograder secret show secret-of-autumn").stdout.strip()
    )
    marked = (clone / "gradebook.csv").read_text().splitlines()
    assert marked[2:] == ['"Lovelace, Ada",101,ada,A,10', "Bob,102,bob,A,0"]
    assert {"labs", "autograder"} <= {path.name for path in (clone / "to-students").iterdir()}
    with zipfile.ZipFile(clone / "lock.zip") as package:
        assert package.read("secret").decode() == (clone / "secret-of-autumn").read_text()
    with (clone / "grades.csv").open(newline="") as table:
        exported = {row["student_id"]: row for row in csv.DictReader(table)}
    assert float(exported["bob"]["score"]) == 0
    assert float(exported["ada"]["score"]) > 0
    assert (clone / "feedback" / "ada" / "lock" / "lock.html").is_file()


def test_example_settings_are_valid(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(SETTINGS)
    found = read_settings(tmp_path / "course.toml")
    assert found.time_limit == TIME_LIMIT
    assert found.grading_config(LOCK).seeds == SEEDS
    assert found.grading_config(LOCK).secret_file == tmp_path / "secret-of-autumn"
    assert len(included_tests(found, LOCK)) == len(included_tests(CourseSettings(), LOCK)) - 1


def test_every_setting_is_documented() -> None:
    rows = re.findall(r"^\| `(\w+)` \|([^|]*)\|([^|]*)\|", PAGE, re.MULTILINE)
    of_all = set(CourseSettings.__struct_fields__) - {"labs", "folder"}
    of_one = set(LabSettings.__struct_fields__)
    assert {name for name, *_ in rows} == of_all | of_one
    for name, everywhere, one in rows:
        assert (everywhere.strip() == "yes") == (name in of_all)
        assert (one.strip() == "yes") == (name in of_one)


def test_example_weights_of_optional_tests_are_valid(tmp_path: Path) -> None:
    (tmp_path / "course.toml").write_text(OPTIONAL_WEIGHTS)
    settings = read_settings(tmp_path / "course.toml")
    assert (
        included_tests(settings, settings.assignment("shards")).count(
            "test_servers_die_on_own_layers"
        )
        == 1
    )
