"""The pytest plugin, as used in `pytest solutions/` and `pytest labs/mapreduce`."""

from __future__ import annotations

import os
import re
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from tests.warm import UNUSED
from tests.warm import run_pytest as run

ONE = ("-k", "test_word_count", "--seeds", "1")
NO_MINIMIZING = ("--minimize", "0")  # minimizing takes seconds
INLINE = ("--host", "inline")  # starts no zygotes


def run_in_new_interpreter(*arguments: str, keys: str = "") -> subprocess.CompletedProcess[str]:
    environment = {k: v for k, v in os.environ.items() if not k.startswith("PYTEST")}
    return subprocess.run(
        [sys.executable, "-m", "pytest", *UNUSED, *arguments],
        cwd=REPOSITORY, env=environment, capture_output=True, text=True, timeout=120, input=keys,
    )  # fmt: skip


@pytest.fixture
def root(tmp_path: Path) -> Path:
    shutil.copytree(REPOSITORY / "solutions/mapreduce", tmp_path / "root/mapreduce")
    return tmp_path / "root"


def lose_a_word(root: Path) -> None:
    path = root / "mapreduce" / "worker.py"
    path.write_text(path.read_text().replace("sorted(groups)", "sorted(groups)[1:]"))


@pytest.mark.parametrize("named", ["solutions", "solutions/", "solutions/mapreduce"])
def test_solution_or_lab_directory_runs_the_suite(named: str) -> None:
    result = run(named, *ONE, *INLINE)
    assert result.returncode == 0
    assert "1 passed" in result.stdout


def test_single_test_can_be_selected_by_name() -> None:
    result = run("solutions/mapreduce::test_everybody_ends", "--seeds", "1", *INLINE)
    assert (result.returncode, "1 passed" in result.stdout) == (0, True)
    result = run("solutions/mapreduce::test_nothing")
    assert "mapreduce has no test_nothing: `autograder labs mapreduce` lists" in result.stderr


def test_a_stub_outside_the_project_is_reported_with_its_lab_and_method(tmp_path: Path) -> None:
    shutil.copytree(REPOSITORY / "labs", tmp_path / "labs")
    result = run("labs/mapreduce", *ONE, cwd=tmp_path)
    assert result.returncode == 1
    assert "Not written yet: Coordinator.__init__ (mapreduce/coordinator.py:" in result.stdout
    assert "FAILED mapreduce/test_jobs.py::test_word_count" in result.stdout
    full = run("labs/mapreduce", *ONE, *INLINE, "-v", cwd=tmp_path).stdout
    assert "repeat    pytest labs/mapreduce::test_word_count --seed" in full


def test_tests_run_in_parallel() -> None:
    result = run(
        "solutions/mapreduce",
        "-n",
        "2",
        "-k",
        "test_word_count or test_inverted_index",
        "--seeds",
        "1",
    )
    assert (result.returncode, "2 passed" in result.stdout) == (0, True)


def test_failure_shows_expected_observed_and_a_command(root: Path) -> None:
    lose_a_word(root)
    result = run("--root", root, *ONE)
    assert result.returncode == 1
    lines = dict(re.findall(r"^(expected|observed|repeat) +(.+)$", result.stdout, re.MULTILINE))
    assert set(lines) == {"expected", "observed", "repeat"}
    rerun = run_in_new_interpreter(*lines["repeat"].split()[1:])
    assert rerun.returncode == 1
    assert lines["observed"] in rerun.stdout
    assert "Traceback" not in rerun.stdout


@pytest.mark.parametrize("workers", ["0", "1"])
def test_failure_fits_the_terminal(workers: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "70")
    output = run("labs/mapreduce", *ONE, *NO_MINIMIZING, "-v", "-n", workers).stdout
    prose, _, rest = output[output.index("\nexpected  ") :].partition("\nrepeat    ")
    assert all(len(line) <= 70 for line in prose.splitlines())
    assert re.match(r"\nexpected  .+\n {10}\w", prose)
    assert re.match(r"pytest labs/mapreduce::test_word_count --seed \d+\n", rest)


@pytest.mark.parametrize("workers", ["0", "1"])
def test_summary_shows_the_observed_behavior(workers: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("COLUMNS", "300")
    output = run("labs/mapreduce", *ONE, *INLINE, "-v", "-n", workers).stdout
    (observed,) = re.findall(r"\nobserved  (.+)", output)
    assert f"::test_word_count - {observed}\n" in output


def test_failure_is_printed_once_in_ci(root: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("CI", "true")
    lose_a_word(root)
    assert run("--root", root, *ONE, *INLINE, *NO_MINIMIZING).stdout.count("repeat    pytest") == 1


def test_pictures_option_writes_diagrams(root: Path, tmp_path: Path) -> None:
    lose_a_word(root)
    folder = tmp_path / "pictures"
    result = run(f"{root}/mapreduce::test_word_count", "--seeds", "1", "--pictures", folder)
    (page,) = folder.iterdir()
    assert page.name == "mapreduce.test_word_count.html"
    assert f"debugger  {page.as_uri()}" in result.stdout
    assert page.read_text().startswith("<!doctype html>")


def test_exitfirst_stops_after_one_failure(root: Path) -> None:
    lose_a_word(root)
    result = run("--root", root, "-x", "--seeds", "1", *INLINE, *NO_MINIMIZING)
    assert "1 failed" in result.stdout


def test_other_tests_keep_their_traceback(tmp_path: Path) -> None:
    (tmp_path / "test_own.py").write_text(
        "import pytest\n\ndef test_own():\n    seats = 3\n    pytest.fail(f'{seats} seats')\n"
    )
    output = run(tmp_path / "test_own.py", cwd=tmp_path).stdout
    assert "test_own.py:5: Failed" in output
    assert "    seats = 3" in output


@pytest.fixture
def near_root() -> Iterator[Path]:
    """A solution directory inside the project, where pytest finds the project's configuration."""
    (REPOSITORY / "submissions").mkdir(exist_ok=True)
    with tempfile.TemporaryDirectory(dir=REPOSITORY / "submissions") as folder:
        shutil.copytree(REPOSITORY / "solutions/mapreduce", Path(folder, "mapreduce"))
        yield Path(folder)


def test_pytest_files_in_a_solution_directory_are_never_loaded(near_root: Path) -> None:
    for folder in (near_root, near_root / "mapreduce"):
        for name in ("conftest.py", "test_own.py", "__init__.py", "sitecustomize.py"):
            (folder / name).write_text("raise SystemExit('a file was loaded')")
    for named in (near_root, near_root / "mapreduce"):
        result = run(named, *ONE)
        assert "was loaded" not in result.stdout + result.stderr
        assert result.returncode == 0


def test_pytest_configuration_in_a_solution_directory_is_rejected(near_root: Path) -> None:
    (near_root / "pytest.ini").write_text("[pytest]\naddopts = --co\n")
    result = run(near_root, *ONE)
    assert result.returncode == 4
    assert "not allowed in a solution directory" in result.stderr
    assert run("--root", near_root, "-c", "pyproject.toml", *ONE, *INLINE).returncode == 0


def test_two_solution_directories_are_rejected() -> None:
    result = run("solutions", "labs/mapreduce")
    assert result.returncode == 4
    assert "one solution directory at a time" in result.stderr


def test_debugger_stops_in_student_code_on_the_inline_host(root: Path) -> None:
    path = root / "mapreduce" / "coordinator.py"
    source = re.sub(r"( +)return Exit\(\)", r"\1breakpoint()\n\g<0>", path.read_text())
    path.write_text(source)
    result = run("--root", root, *ONE, "--host", "inline")
    assert "coordinator.py" in result.stdout
    assert "(Pdb)" in result.stdout
    line = "breakpoint()" if sys.version_info >= (3, 13) else "return Exit()"
    assert f"-> {line}" in result.stdout


def test_breakpoint_in_a_process_suggests_the_inline_host(root: Path) -> None:
    path = root / "mapreduce" / "coordinator.py"
    path.write_text(path.read_text().replace("return Exit()", "breakpoint(); return Exit()"))
    result = run("--root", root, *ONE)
    assert "Run the test with --host inline" in result.stdout


def test_pdb_option_suggests_break_at() -> None:
    result = run("solutions/mapreduce", *ONE, "--pdb")
    assert "use --break-at" in result.stdout
    assert result.returncode == 0


def test_inline_host_needs_no_posix_modules() -> None:
    program = (
        "import sys, psutil, pytest\n"
        "for name in ('fcntl', 'grp', 'pwd', 'resource', 'termios'): sys.modules[name] = None\n"
        "sys.exit(pytest.main(sys.argv[1:]))"
    )
    result = subprocess.run(
        [sys.executable, "-c", program, "solutions", *ONE, "--host", "inline"],
        cwd=REPOSITORY, capture_output=True, text=True, timeout=60, stdin=subprocess.DEVNULL,
    )  # fmt: skip
    assert (result.returncode, "1 passed" in result.stdout) == (0, True)
