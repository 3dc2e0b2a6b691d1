"""`git add -A` in an instructor's clone stages no secret, key, submission or grade."""

from __future__ import annotations

import shutil
import subprocess
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY

PRIVATE = (
    "secret-of-autumn",
    "seeds.txt",
    "lock.zip",
    "tls.pem",
    "docs/tls.pem",
    "grading.json",
    "gradebook.csv",
    "gradebook.db",
    "CS1 Grades.xlsx",
    "submissions.zip",
    "whose.csv",
    "submitted/ada/lock/lock.py",
    "results/lock/class.csv",
    "lock-submissions/lock-ada/lock.py",
)
PUBLIC = (
    "course.toml",
    "README.md",
    "autograder/cluster/runner/secret.py",
    "labs/hw1/hw1.ipynb",
    "book/new.md",
)

pytestmark = pytest.mark.skipif(not shutil.which("git"), reason="needs git")


def git(directory: Path, *arguments: str) -> list[str]:
    done = subprocess.run(["git", *arguments], cwd=directory, capture_output=True, text=True)
    assert done.returncode == 0, done.stderr
    return done.stdout.splitlines()


def test_only_course_material_is_staged(tmp_path: Path) -> None:
    shutil.copy(REPOSITORY / ".gitignore", tmp_path)
    for name in (*PRIVATE, *PUBLIC):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).touch()
    git(tmp_path, "init")
    git(tmp_path, "add", "-A")
    assert set(git(tmp_path, "ls-files")) == {".gitignore", *PUBLIC}


@pytest.mark.skipif(not (REPOSITORY / ".git").exists(), reason="needs a clone")
def test_no_tracked_file_is_ignored() -> None:
    assert git(REPOSITORY, "ls-files", "--cached", "--ignored", "--exclude-from=.gitignore") == []
