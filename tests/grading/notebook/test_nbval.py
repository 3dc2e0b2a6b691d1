"""`pytest --nbval` on a lab's notebook, with the project's pytest settings."""

from __future__ import annotations

import json
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY

pytestmark = pytest.mark.slow


def pytest_in(directory: Path, *arguments: str) -> subprocess.CompletedProcess[str]:
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", *arguments]
    return subprocess.run(command, cwd=directory, capture_output=True, text=True, timeout=300)


def test_a_saved_notebook_passes_and_no_file_changes(tmp_path: Path) -> None:
    lab = shutil.copytree(GIVEN / "lock", tmp_path / "labs" / "lock")
    shutil.copy(REPOSITORY / "pyproject.toml", tmp_path)
    (lab / "lock.py").write_text("# A draft that differs from the cell.\n")
    notebook = json.loads((lab / "lock.ipynb").read_text("utf-8"))
    notebook["cells"] = [cell for cell in notebook["cells"] if cell["cell_type"] == "code"][:4]
    solution = (REPOSITORY / "solutions" / "lock" / "lock.py").read_text("utf-8")
    notebook["cells"][1]["source"] = f"%%labfile lock.py\n{solution}"
    notebook["cells"][-1]["source"] += ['\nplay("a call that would fail")']
    for cell in notebook["cells"]:
        output = {"output_type": "stream", "name": "stdout", "text": "From an earlier run.\n"}
        cell |= {"execution_count": 1, "outputs": [output]}
    (lab / "lock.ipynb").write_text(json.dumps(notebook))
    before = {path: path.read_bytes() for path in lab.rglob("*.*")}

    done = pytest_in(tmp_path, "--nbval", "labs/lock")
    assert "4 passed" in done.stdout, done.stdout + done.stderr
    assert {path: path.read_bytes() for path in lab.rglob("*.*")} == before
