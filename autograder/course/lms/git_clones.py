"""Checks of a Git clone's state. Git never runs in the clone, where it could run a student's hooks."""

from __future__ import annotations

import os
import re
import subprocess
import tempfile
from contextlib import suppress
from datetime import UTC, datetime
from pathlib import Path

from autograder.course.submission_files.directory import ReadError, read_file
from autograder.course.submissions.collection_times import modified_at

_MAX_BYTES = 1 << 20
_TIMEOUT = 30  # seconds


def checkout_problem(clone: Path) -> str:
    """Return the reason why a clone's files may not be the last ones that were pushed, or ""."""
    origin = re.search(
        r'origin"]\s*url = \S*/(\w[\w.-]{0,99}?)(?:\.git)?\s', _read(clone, "config")
    )
    if origin and origin[1] != clone.name and _read(clone.with_name(origin[1]), "HEAD"):
        return f"the clone was made from {origin[1]}"
    fetched = _read(clone, "FETCH_HEAD").splitlines()
    if (clone / ".git" / "FETCH_HEAD").is_file() and not fetched:
        return "the last fetch into the clone failed"
    if head := re.fullmatch(r"ref: refs/heads/((?!.*\.\.)\S+)", _read(clone, "HEAD")):
        local, remote = (
            _commit(clone, f"refs/{at}/{head[1]}") for at in ("heads", "remotes/origin")
        )
        is_gone = fetched and all("\tnot-for-merge\t" in each for each in fetched)
        if local and remote and (local != remote or is_gone):
            return "the clone's branch differs from the fetched one, so a pull may have failed"
    elif fetched and not any(each.startswith(_read(clone, "HEAD")) for each in fetched):
        # An instructor may check out an older commit on purpose, but does so after the fetch.
        checkout, fetch = (modified_at([clone / ".git" / name]) for name in ("HEAD", "FETCH_HEAD"))
        if checkout < fetch:
            return "the clone is on no branch, and other commits were fetched later"
    return ""


def has_commits(clone: Path) -> bool:
    """Return whether anything was ever pushed to a clone's repository."""
    return "refs/remotes/" in _read(clone, "packed-refs")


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
