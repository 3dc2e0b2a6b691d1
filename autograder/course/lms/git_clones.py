"""The date of a clone's last commit. Git never runs in the clone, which may have a student's hooks."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from autograder.course.submission_files.directory import ReadError, read_file

_MAX_BYTES = 1 << 20
_TIMEOUT = 30  # seconds


def last_commit_date(clone: Path, lab: str) -> datetime | None:
    """Return the date of the last commit that changed a lab's code, or None if Git cannot read it.

    Git runs in an empty repository that borrows the clone's objects, but not its configuration.
    """
    head = _read(clone, "HEAD")
    if branch := re.fullmatch(r"ref: ((?!.*\.\.)\S+)", head):
        head = _commit(clone, branch[1])
    if not re.fullmatch("[0-9a-f]{40}", head):
        return None
    errors = OSError, ValueError, OverflowError, subprocess.SubprocessError
    with suppress(*errors), tempfile.TemporaryDirectory() as empty:
        Path(empty, "refs").mkdir()
        Path(empty, "HEAD").write_text(head)
        Path(empty, "shallow").write_text(_read(clone, "shallow"))
        env = {"PATH": os.environ.get("PATH", os.defpath), "GIT_DIR": empty}
        env["GIT_OBJECT_DIRECTORY"] = str(clone.absolute() / ".git" / "objects")
        for directory in f"**/{lab}/**", "**":
            command = ["git", "rev-list", "-1", "--timestamp", "HEAD", "--"]
            command += [f":(glob){directory}/*.{suffix}" for suffix in ("py", "ipynb")]
            if found := subprocess.check_output(
                command, cwd=empty, env=env, stderr=subprocess.DEVNULL, timeout=_TIMEOUT
            ):
                return datetime.fromtimestamp(int(found.split()[0]), UTC)
    return None


def _commit(clone: Path, ref: str) -> str:
    packed = re.search(rf"(?m)^(\w+) {re.escape(ref)}$", _read(clone, "packed-refs"))
    return _read(clone, ref) or (packed[1] if packed else "")


def _read(clone: Path, name: str) -> str:
    try:
        return read_file(clone, (".git", *name.split("/")), _MAX_BYTES).decode().strip()
    except (ReadError, ValueError):
        return ""
