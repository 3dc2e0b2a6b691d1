"""Pytest loads the plugin for the course's files, and behaves as if it were not installed elsewhere."""

from __future__ import annotations

import os
import re
import shlex
import shutil
import subprocess
import sys
import tomllib
from collections.abc import Callable
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.project import ENTRY_MODULE
from tests.grading.other_projects import DATABASE, OTHER_COURSE, PASSES, SCHEDULER

Run = Callable[..., str]
SUITE_TEST = "test_acquire_and_release"
API_TEST = """
from autograder.testing import Cluster

async def test_api(cluster: Cluster):
    assert not isinstance(cluster, Cluster), "on our cluster"
"""
PROBE = """
import sys

def pytest_terminal_summary(terminalreporter, config):
    modules = [name for name in sys.modules if name.split(".")[0] in ("autograder", "labs")]
    terminalreporter.line(f"modules: {sorted(modules)}\\noptions: {sorted(vars(config.option))}")
"""


def write(directory: Path, files: dict[str, str]) -> Path:
    for name, text in files.items():
        (directory / name).parent.mkdir(parents=True, exist_ok=True)
        (directory / name).write_text(text)
    return directory


def environment(site: Path, entry_points: dict[str, str]) -> Run:
    """Return a function that runs pytest with xdist, and with the course if it has entry points."""
    packages = Path(pytest.__file__).parents[1]
    links = [path for path in packages.iterdir() if path.suffix != ".dist-info"]
    links += [*packages.glob("pytest*.dist-info"), *packages.glob("pluggy-*")]
    write(site, {"probe.py": PROBE})
    if entry_points:
        shutil.copy(REPOSITORY / ENTRY_MODULE, site)
        for name in ("autograder", "labs"):
            shutil.copytree(REPOSITORY / name, site / name)
        lines = "\n".join(["[pytest11]", *map(" = ".join, entry_points.items())])
        metadata = {"entry_points.txt": lines, "METADATA": "Name: course\nVersion: 1\n"}
        write(site / "course-1.dist-info", metadata)
    for path in links:
        (site / path.name).symlink_to(path)

    def run(directory: Path, arguments: str = "", safe_path: str = "1") -> str:
        """Return the output. An empty `safe_path` imports as `python -m pytest` does."""
        variables = {"PYTHONPATH": str(site), "PYTHONSAFEPATH": safe_path, "COLUMNS": "200"}
        done = subprocess.run(
            [sys.executable, "-S", "-m", "pytest", "-pprobe", *shlex.split(arguments)],
            cwd=directory, env={"PATH": os.environ["PATH"], **variables},
            capture_output=True, text=True, timeout=120,
        )  # fmt: skip
        output = re.sub(
            r"(?m)^plugins: .*| in [\d.]+s( \([\d:]+\))?|==+", "", done.stdout + done.stderr
        )
        return f"{output}exit code {done.returncode}"

    return run


@pytest.fixture(scope="module")
def installed(tmp_path_factory: pytest.TempPathFactory) -> Run:
    project = tomllib.loads((REPOSITORY / "pyproject.toml").read_text())["project"]
    return environment(tmp_path_factory.mktemp("site"), project["entry-points"]["pytest11"])


@pytest.fixture(scope="module")
def absent(tmp_path_factory: pytest.TempPathFactory) -> Run:
    return environment(tmp_path_factory.mktemp("site"), {})


@pytest.fixture
def work(tmp_path: Path) -> Path:
    """A student's directory, in which `lock` is solved."""
    shutil.copytree(REPOSITORY / "solutions/lock", tmp_path / "work/labs/lock")
    shutil.copytree(GIVEN / "storage", tmp_path / "work/labs/storage")
    return tmp_path / "work"


@pytest.mark.parametrize(
    ("files", "arguments", "safe_path", "result"),
    [
        (DATABASE, "-v", "1", "3 passed"),
        (DATABASE, "-v tests kv", "1", "3 passed"),
        (DATABASE, "--help", "1", "exit code 0"),
        (SCHEDULER, "-v", "1", "1 failed, 5 passed"),
        (SCHEDULER, "-q -n 1", "1", "1 failed, 5 passed"),
        (OTHER_COURSE, "-v", "1", "1 passed"),
        (OTHER_COURSE, "-v", "", "1 passed"),
    ],
)
def test_other_project_runs_the_same_with_and_without_the_package(
    installed: Run, absent: Run, tmp_path: Path, files, arguments, safe_path, result
) -> None:
    output = installed(write(tmp_path, files), arguments, safe_path)
    assert output == absent(tmp_path, arguments, safe_path)
    assert result in output
    assert "autograder.plugin" not in output


@pytest.mark.parametrize("place", ["..", "../other", "other"])
def test_project_near_a_course_imports_nothing(installed: Run, work: Path, place: str) -> None:
    output = installed(write(work / place, SCHEDULER))
    assert "1 failed, 5 passed" in output
    assert "modules: []" in output


@pytest.mark.parametrize(
    ("files", "options", "result"),
    [(DATABASE, "", " 3 passed"), (SCHEDULER, "-n 1", " 1 failed, 6 passed")],
)
def test_run_mixes_another_project_with_a_lab(
    installed: Run, work: Path, files: dict[str, str], options: str, result: str
) -> None:
    project = write(work.parent / "other", files)
    write(work, {"labs/lock/conftest.py": "raise SystemExit('loaded')"})
    assert result in installed(project, f"tests ../work/labs/lock::{SUITE_TEST} {options}")


def test_project_with_one_test_of_ours_keeps_its_names(installed: Run, tmp_path: Path) -> None:
    fixture = {"tests/ours/conftest.py": SCHEDULER["machines.py"]}
    write(tmp_path, DATABASE | SCHEDULER | fixture | {"tests/ours/test_api.py": API_TEST})
    output = installed(tmp_path, "--minimize 0")
    assert "2 failed, 8 passed" in output
    assert "test_report - Failed: as intended" in output
    (command,) = re.findall("repeat +pytest (.* --autograder-seed .*)", output)
    repeated = installed(tmp_path, f"{command} --minimize 0")
    assert "observed  test_api.py:5: on our cluster" in repeated
    assert command in repeated
    assert not (tmp_path / "theirs").exists()  # the value of their --logs


@pytest.mark.parametrize(
    ("directory", "arguments"),
    [
        ("work", "--pictures out --seed 7"),
        ("work", "lock/test_locks.py"),
        ("work/labs", ""),
        (".", "work"),
        (".", "--root lock-a"),
        (".", "lock-a"),
        ("lock-a", "lock/lock.py"),
        ("lock-a/lock", ""),
        (".", "blank/lock -p autograder.plugin"),
        (".", "fetched/lock"),
    ],
)
def test_labs_are_recognized(installed: Run, work: Path, directory: str, arguments: str) -> None:
    files = {
        "work/out/old.html": "",
        "lock-a/lock/lock.py": "\ufefffrom labs import node\ndef syntax error",
        "blank/lock/lock.py": "",
        "fetched/lock/lock.ipynb": (GIVEN / "lock/lock.ipynb").read_text(),
    }
    assert SUITE_TEST in installed(write(work.parent, files) / directory, f"--co {arguments}")


@pytest.mark.parametrize(
    ("arguments", "files"),
    [
        ("tests", {"tests/storage/test_it.py": f"import lock.lock\n{PASSES}"}),
        ("mine", {"mine/test_it.py": f"from lock.lock import Lock\n{PASSES}"}),
        ("labs/test_it.py", {"labs/.git": "", "labs/test_it.py": f"import lock.lock\n{PASSES}"}),
        ("../test_it.py", {"../test_it.py": "async def test_it(cluster): pass"}),
    ],
)
def test_own_tests_are_recognized(installed: Run, work: Path, arguments: str, files) -> None:
    assert " 1 passed" in installed(write(work, files), f"{arguments} --seed 1")


@pytest.mark.parametrize("evidence", ["course.toml", "source/lock/lock.ipynb"])
def test_collected_submission_is_never_another_project(
    installed: Run, tmp_path: Path, evidence: str
) -> None:
    write(tmp_path, {evidence: "# %load_ext autograder.notebook"})
    write(tmp_path / "submitted/eve/lock", {"lock.py": "", "conftest.py": "open('ran', 'w')"})
    assert "test_acquire_and_release" in installed(tmp_path, "submitted/eve/lock --collect-only")
    assert not (tmp_path / "ran").exists()


def test_help_in_a_course_lists_the_options(installed: Run, work: Path) -> None:
    (work / "labs").rename(work / "source")
    assert "--seeds" in installed(work, "--help")


def test_plugin_can_be_disabled(installed: Run, work: Path) -> None:
    assert "modules: []" in installed(work, "labs/lock -p no:autograder.plugin")


def test_released_entry_point_still_works(work: Path, tmp_path: Path) -> None:
    stale = environment(tmp_path / "site", {"autograder.plugin": "autograder.plugin"})
    write(work, {"tests/storage/test_it.py": PASSES})
    assert " 2 passed" in stale(work, f"tests labs/lock::{SUITE_TEST} --seed 1")


def test_a_handout_with_its_own_early_autograder_is_tested(installed: Run, tmp_path: Path) -> None:
    """Such a handout has no entry point, so the installed one runs with the handout's modules."""
    files = {
        "pytest.ini": "[pytest]\npythonpath = .\naddopts = -p autograder.plugin\n",
        "autograder/__init__.py": "",
        "autograder/plugin.py": "",
        "tests/test_it.py": PASSES,
    }
    assert " 1 passed" in installed(write(tmp_path, files), "tests")
