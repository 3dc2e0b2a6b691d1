"""After an instructor changes a lab as the book describes, the published solution scores nothing."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from pathlib import Path

import msgspec
import pytest

from autograder.base.catalog import REPOSITORY
from autograder.base.verdict import Grade

COPIED = ("autograder", "labs", "pyproject.toml", "solutions")
SOLUTION, LOCKS = "solutions/lock/lock.py", "autograder/suites/lock/apps/locks.py"
EDITS = (  # file, a string that occurs once, and its replacement
    (
        SOLUTION,
        "clerk: Clerk, name: str) -> None:",
        "clerk: Clerk, name: str, owner: str) -> None:",
    ),
    (SOLUTION, "uuid4().hex", "owner"),
    (SOLUTION, "from uuid import uuid4\n", ""),
    (LOCKS, "Lock(self._clerk, name)", "Lock(self._clerk, name, uuid4().hex)"),
    (LOCKS, "from typing import Any\n", "from typing import Any\nfrom uuid import uuid4\n"),
)


@pytest.fixture(scope="module")
def clone(tmp_path_factory: pytest.TempPathFactory) -> Path:
    """An instructor's private clone, in which `Lock` takes an `owner` argument."""
    directory = tmp_path_factory.mktemp("clone")
    for name in COPIED:
        copy = shutil.copytree if (REPOSITORY / name).is_dir() else shutil.copy
        copy(REPOSITORY / name, directory / name)
    for file, old, new in EDITS:
        text = (directory / file).read_text(encoding="utf-8")
        assert text.count(old) == 1, f"{file}: {old}"
        (directory / file).write_text(text.replace(old, new), encoding="utf-8")
    return directory


def points(clone: Path, root: Path) -> int:
    """Grade a solution directory with the clone's autograder."""
    verdict = clone / "verdict.json"
    command = [sys.executable, "-m", "autograder", "grade", str(root), "--lab", "lock"]
    result = subprocess.run(
        [*command, "--seeds", "1", "--json", str(verdict)],
        cwd=clone,
        env={**os.environ, "PYTHONPATH": str(clone)},
        capture_output=True,
        text=True,
        timeout=300,
    )
    assert result.returncode in (0, 1), result.stdout + result.stderr
    return msgspec.json.decode(verdict.read_bytes(), type=Grade).labs[0].points


@pytest.mark.nightly
def test_adapted_solution_gets_full_points(clone: Path) -> None:
    assert points(clone, clone / "solutions") == 100


def test_published_solution_gets_no_points(clone: Path) -> None:
    assert points(clone, REPOSITORY / "solutions") == 0
