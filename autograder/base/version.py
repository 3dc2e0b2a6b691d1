"""The course's version, which is derived from the Git commit.

A release is the commit that sets `SERIES`, say to 1.0.0, and has the tag `v1.0.0`. Its version is `1.0.0`.
Other commits append their time in UTC and their hash, as in `1.0.0.20270102020405+gc1c3abe2`. None of this
needs an earlier commit or tag, which a shallow clone or a source archive would lack.

setuptools loads this file by itself to build the package, so it imports only the standard library.
"""

from __future__ import annotations

import functools
import json
import subprocess
import time
from pathlib import Path

SERIES = "0.3"  # set by `make release`
# `git archive` fills in this file's "commit" (see .gitattributes), and an export sets its "version".
STAMP_FILE = Path("autograder", "version.json")
_DISTRIBUTION = "distributed-systems-course"
_GIT_TIMEOUT = 30.0  # seconds


@functools.cache
def current_version() -> str:
    """Return the version of the running code."""
    return version_of(Path(__file__).resolve().parents[2])


def version_of(project: Path) -> str:
    """Return the version of the clone, archive, export or installed package in a directory."""
    stamp = _read_stamp(project)
    return (
        stamp.get("version")  # first, because a student may keep a handout in their own repository
        or _commit_version(_head_commit(project))
        or _commit_version(stamp.get("commit", ""))
        or _installed_version(project)
        or f"{SERIES}.0+unknown"
    )


def version_stamp() -> bytes:
    """Return the contents of `STAMP_FILE` for an exported copy of the running code."""
    return f"{json.dumps({'version': current_version()})}\n".encode()


def _read_stamp(project: Path) -> dict[str, str]:
    try:
        stamp: dict[str, str] = json.loads((project / STAMP_FILE).read_bytes())
    except (OSError, ValueError):
        return {}
    return stamp


def _head_commit(project: Path) -> str:
    """Return the timestamp, hash and refs of a clone's current commit, or "" if Git fails."""
    git_dir = project / ".git"
    if not git_dir.exists() or not (project / "pyproject.toml").is_file():
        return ""
    command = ["git", f"--git-dir={git_dir}", "rev-list", "--format=%ct %H %D", "-n1", "HEAD", "--"]
    try:
        output = subprocess.run(
            command, stdin=subprocess.DEVNULL, capture_output=True, check=True, timeout=_GIT_TIMEOUT
        ).stdout.decode(errors="replace")
    except (OSError, subprocess.SubprocessError):
        return ""
    return output.partition("\n")[2].strip()  # the first line is a header


def _commit_version(commit: str) -> str:
    """Convert "TIMESTAMP HASH REF, REF" to a version. Return "" for any other text."""
    timestamp, _, digest = commit.partition(" ")
    if not timestamp.isdecimal():
        return ""
    if f" tag: v{SERIES}," in f"{commit},":
        return SERIES
    return f"{SERIES}.{time.strftime('%Y%m%d%H%M%S', time.gmtime(int(timestamp)))}+g{digest[:8]}"


def _installed_version(project: Path) -> str:
    """Return the version in the metadata of a package or source distribution, or "" if there is none."""
    from importlib import metadata  # slow to import

    found = metadata.distributions(name=_DISTRIBUTION, path=[str(project)])
    return next((distribution.version for distribution in found), "")
