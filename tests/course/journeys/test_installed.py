"""The installed package works on its own, without a clone of the repository."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
from collections.abc import Iterator, Mapping
from importlib import metadata
from pathlib import Path

import pytest
from packaging.requirements import Requirement

from autograder.base.catalog import LABS, REPOSITORY
from autograder.base.project import ENTRY_MODULE, METADATA_FILES
from autograder.base.version import STAMP_FILE, current_version, version_stamp
from autograder.course.distribution.export import exported_files
from tests.course.classes import build_once, environment
from tests.course.solution_lines import leaks
from tests.helpers import STARTUP

SOURCES = ("autograder", "labs", ENTRY_MODULE, "README.md", "setup.py", *METADATA_FILES)
NAME = "distributed-systems-course"
MAX_PACKAGES, MAX_BYTES = 34, 100_000_000
SOLUTIONS = REPOSITORY / "solutions"
SPARE = (
    "labs/answer.py",
    "labs/lock/old/lock.py",
    "labs_old/lock.py",
    "build/lib/labs/lock/simple.py",
)


def pip(*arguments: str | Path) -> None:
    """Run pip without a network."""
    options = [
        "--no-deps",
        "--no-build-isolation",
        "--no-index",
        "--disable-pip-version-check",
        "-q",
    ]
    command = [sys.executable, "-m", "pip", *map(str, arguments), *options]
    done = subprocess.run(command, capture_output=True, text=True, timeout=300, cwd="/")
    assert done.returncode == 0, done.stderr


@pytest.fixture(scope="module")
def site(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """A directory into which the wheel is installed."""
    return build_once(tmp_path_factory, "package", install_wheel) / "site"


def install_wheel(base: Path) -> None:
    ignored = shutil.ignore_patterns("__pycache__", ".*")
    for name in SOURCES:
        source, copy = REPOSITORY / name, base / "source" / name
        if source.is_dir():
            shutil.copytree(source, copy, symlinks=True, ignore=ignored)
        else:
            shutil.copy(source, copy)
    (base / "source" / STAMP_FILE).write_bytes(version_stamp())
    for spare in SPARE:
        (base / "source" / spare).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(SOLUTIONS / "lock" / "lock.py", base / "source" / spare)
    shutil.copy(base / "source/labs/lock/lock.ipynb", base / "source/labs/lock/solved.ipynb")
    pip("wheel", base / "source", "--wheel-dir", base / "wheels")
    (wheel,) = (base / "wheels").iterdir()
    pip("install", wheel, "--no-compile", "--target", base / "site")


@pytest.fixture
def work(site: Path, tmp_path: Path) -> Path:
    """A directory created by `autograder start`, with the lock lab solved."""
    run_module(site, tmp_path, "autograder", "start", "work")
    shutil.copy(SOLUTIONS / "lock" / "lock.py", tmp_path / "work" / "labs" / "lock")
    return tmp_path / "work"


def run_module(
    site: Path, folder: Path, module: str, *arguments: str, code: int = 0
) -> subprocess.CompletedProcess[str]:
    """Run a module of the installed package in a directory, and check its exit code."""
    env = {**environment(), "PYTHONPATH": f"{site}{os.pathsep}{STARTUP}", "COLUMNS": "200"}
    done = subprocess.run(
        [sys.executable, "-m", module, *arguments],
        cwd=folder, env=env, capture_output=True, text=True, timeout=300, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    assert done.returncode == code, done.stdout + done.stderr
    assert "Traceback (most recent call last)" not in done.stderr
    return done


def texts(folder: Path) -> Mapping[str, str]:
    found = (path for path in folder.rglob("*") if path.is_file() and path.suffix != ".pyc")
    return {str(path.relative_to(folder)): path.read_text(encoding="utf-8") for path in found}


def test_wheel_contains_the_exported_files_and_no_solutions(site: Path) -> None:
    found = {name: text for name, text in texts(site).items() if name.startswith(SOURCES[:3])}
    metadata_files = {f"autograder/_metadata/{name}" for name in METADATA_FILES}
    assert (
        found.keys()
        == {str(path) for path in exported_files()} - {*METADATA_FILES} | metadata_files
    )
    assert leaks(found) == []
    assert {"autograder/py.typed", "labs/py.typed"} <= found.keys()
    assert (site / f"distributed_systems_course-{current_version()}.dist-info").is_dir()


def test_a_solved_lab_stops_the_build(site: Path, tmp_path: Path) -> None:
    ignored = shutil.ignore_patterns("build")
    source = shutil.copytree(site.parent / "source", tmp_path / "source", True, ignored)
    shutil.copy(SOLUTIONS / "lock" / "lock.py", source / "labs" / "lock")
    with pytest.raises(AssertionError, match=r"lock\.py has been edited"):
        pip("wheel", source, "--wheel-dir", tmp_path / "wheels")
    for hook, code in (("build_sdist", 1), ("build_editable", 0)):
        program = f"from setuptools import build_meta; build_meta.{hook}('..')"
        done = subprocess.run([sys.executable, "-c", program], cwd=source, capture_output=True)
        assert (done.returncode, b"has been edited" in done.stderr) == (code, bool(code))


def test_description_has_no_relative_links(site: Path) -> None:
    (package,) = metadata.distributions(name=NAME, path=[str(site)])
    assert "For instructors" in package.metadata["Description"]
    assert re.findall(r"\]\((?!https?:|#).*", package.metadata["Description"]) == []


@pytest.mark.usefixtures("tiny_lock_suite")
def test_a_lab_goes_from_the_student_to_the_instructor(site: Path, work: Path) -> None:
    _student_tests_and_grades_a_lab(site, work)
    _gossip_test_runs_a_students_node(site, work)
    _instructor_commands_work(site, work)


def _student_tests_and_grades_a_lab(site: Path, work: Path) -> None:
    names = {path.name for path in work.iterdir()}
    settings = {".devcontainer.json", ".gitignore", "mypy.ini", "pyrightconfig.json", "ruff.toml"}
    assert names == {"README.md", "labs", *settings}
    assert "pytest labs/" in (work / "README.md").read_text(encoding="utf-8")
    failed = run_module(site, work, "pytest", "labs/kv", "-k", "put_and_get", "-v", code=1)
    (command,) = re.findall("repeat +pytest (.*)", failed.stdout)
    assert command.startswith("labs/kv::test_put_and_get --seed ")
    run_module(site, work, "pytest", *command.split(), code=1)
    run_module(site, work, "pytest", "labs/lock", "-k", "acquire_and_release or nested")
    done = run_module(site, work, "autograder", "grade", "labs", "--lab", "lock", "--seeds", "1")
    assert "lock: 100 of 100 points" in done.stdout
    assert f"autograder {current_version()}" in done.stdout
    assert f"autograder: {current_version()}" in failed.stdout


def _instructor_commands_work(site: Path, work: Path) -> None:
    shutil.copytree(work / "labs" / "lock", work / "submitted" / "ann" / "lock")
    run_module(site, work, "autograder", "grade-class", "submitted", "--lab", "lock")
    assert '"ann","100",' in (work / "results" / "lock" / "class.csv").read_text(encoding="utf-8")
    run_module(site, work, "autograder", "gradescope", "lock", "--out", "lock.zip")
    run_module(site, work, "autograder", "handout", "to-students")
    run_module(Path(), REPOSITORY, "autograder", "handout", str(work / "from-the-clone"))
    assert texts(work / "to-students") == texts(work / "from-the-clone")


def test_commands_that_need_solutions_ask_for_a_root(
    site: Path, work: Path, tmp_path: Path
) -> None:
    jobs = ("mapreduce", "sequential", "--app", "word_count", "--out", "out", "work/README.md")
    for command in (("kv", "serve"), jobs, ("store", "demo")):
        stderr = run_module(site, tmp_path, "autograder", *command, code=2).stderr
        assert "directory with your own files, for example --root labs" in stderr
    shutil.copytree(SOLUTIONS / "mapreduce", work / "labs" / "mapreduce", dirs_exist_ok=True)
    run_module(site, work, "autograder", *jobs[:-1], "README.md")
    assert "autograder\t" in (work / "out" / "mr-out-0").read_text(encoding="utf-8")


def _gossip_test_runs_a_students_node(site: Path, work: Path) -> None:
    shutil.copy(SOLUTIONS / "gossip" / "echo.py", work / "labs" / "gossip")
    node = "labs/gossip/echo.py:EchoNode"
    done = run_module(
        site, work, "autograder", "gossip", "test", "-w", "echo", "--bin", node, "--time-limit", "1"
    )
    assert "echo: valid" in done.stdout


@pytest.mark.nightly
def test_package_installs_from_a_git_repository(tmp_path: Path) -> None:
    if not (REPOSITORY / ".git").exists():
        pytest.skip("not a Git clone")
    pip("install", f"git+file://{REPOSITORY}", "--no-compile", "--target", tmp_path / "site")
    done = run_module(tmp_path / "site", tmp_path, "autograder", "labs")
    assert all(lab.title in done.stdout for lab in LABS.values())
    done = run_module(tmp_path / "site", tmp_path, "autograder", "--version")
    assert done.stdout == f"autograder {current_version()}\n"


# --- dependencies ---------------------------------------------------------------------------------


def needed(name: str) -> Iterator[str]:
    """Yield a package's transitive dependencies, possibly with duplicates."""
    for text in metadata.requires(name) or ():
        found = Requirement(text)
        if found.marker is None or found.marker.evaluate({"extra": ""}):
            yield found.name.lower()
            yield from needed(found.name)


def bytes_of(name: str) -> int:
    """Return the size of an installed package without its bytecode, which only some installers write."""
    files = [file for file in metadata.files(name) or () if file.suffix != ".pyc"]
    return sum(os.path.getsize(path) for file in files if (path := file.locate()).is_file())  # type: ignore[union-attr]


def test_documented_dependency_size_is_accurate(site: Path) -> None:
    packages = {*needed(NAME)}
    megabytes = sum(map(bytes_of, packages)) / 1e6
    assert len(packages) <= MAX_PACKAGES
    assert megabytes <= MAX_BYTES / 1e6
    measurements = (REPOSITORY / "docs" / "measurements.md").read_text(encoding="utf-8")
    [(number, size)] = re.findall(r"its (\d+) dependencies take (\d+) MB", measurements)
    assert int(number) == len(packages)
    assert abs(int(size) - megabytes - sum(map(len, texts(site).values())) / 1e6) < 15
    assert f"[{size} MB]" in (REPOSITORY / "README.md").read_text(encoding="utf-8")
