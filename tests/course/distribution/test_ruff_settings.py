"""Ruff checks a student's own files, and changes none of the files that the course delivers."""

from __future__ import annotations

import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import LABS, REPOSITORY, own_files
from autograder.course.distribution import export
from autograder.grading.instructor_tests import STUDENT_DIR
from tests.course.distribution.test_update import append, contents
from tests.helpers import write_root


@pytest.fixture(params=[export.write_workspace, export.write_handout])
def work(request: pytest.FixtureRequest, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setattr(export, "_check_stubs", lambda: None)  # slow
    request.param(tmp_path, list(LABS.values()))
    return tmp_path


def ruff(directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "ruff", *arguments, "--no-cache"]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True)


def assert_clean(directory: Path, *files: str) -> None:
    for command in (["check"], ["format", "--check"]):
        result = ruff(directory, *command, *files)
        assert result.returncode == 0, result.stdout + result.stderr


def test_stubs_and_solutions_are_clean(work: Path) -> None:
    assert_clean(work)
    for name in own_files():
        shutil.copy(REPOSITORY / "solutions" / name, work / "labs" / name)
    assert_clean(work)


def test_provided_files_are_skipped_even_if_named(work: Path) -> None:
    write_root(work, {f"labs/kv/{STUDENT_DIR}/test_more.py": ""})
    names = [name for name in contents(work) if name.endswith((".py", ".pyi", ".md", ".ipynb"))]
    provided = [name for name in names if name.removeprefix("labs/") not in own_files()]
    for name in provided:
        append(work / name, b"x=undefined\n")
    assert_clean(work, *provided)
    assert_clean(work / "labs/kv", "messages.py", "../node/node.py")


def test_own_files_are_linted(work: Path) -> None:
    append(work / "labs/kv/server.py", b"print(undefined)\n")
    write_root(work, {"labs/kv/helper.py": "import os\n"})
    output = ruff(work, "check", "--output-format=concise").stdout
    assert [line.split()[1] for line in output.splitlines() if ".py:" in line] == ["F401", "F821"]
