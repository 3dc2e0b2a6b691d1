"""A clone's `requirements.txt` installs the course, and the exported file only pins versions."""

from __future__ import annotations

import subprocess
import sys
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.course.distribution.export import exported_bytes
from tests.helpers import write_root


@pytest.mark.slow
@pytest.mark.parametrize("arguments", ["-r requirements.txt", "-c requirements.txt -e ."])
def test_pip_installs_the_project_and_reads_the_pins(tmp_path: Path, arguments: str) -> None:
    copied = ("requirements.txt", ".ci/editable.txt")
    files = {name: (REPOSITORY / name).read_text("utf-8") for name in copied}
    files["pyproject.toml"] = 'project = { name = "course", version = "1" }'
    files["autograder/_metadata/requirements.txt"] = f"pytest=={pytest.__version__}"
    write_root(tmp_path, files)
    offline = ["--dry-run", "--no-deps", "--no-index", "--no-build-isolation"]
    command = [sys.executable, "-m", "pip", "install", *arguments.split(), *offline]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, timeout=300)
    assert "Would install course-1" in done.stdout, done.stderr
    assert "already satisfied: pytest==" in done.stdout


def test_handouts_and_gradescope_get_only_the_pins() -> None:
    lines = exported_bytes(Path("requirements.txt")).decode().splitlines()
    assert lines
    assert [line for line in lines if "==" not in line and not line.startswith("#")] == []
