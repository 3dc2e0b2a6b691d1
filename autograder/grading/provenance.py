"""The record of a grade's inputs, which makes it reproducible: suite, files, sandbox and secret."""

from __future__ import annotations

import functools
import hashlib
import platform
from collections.abc import Iterable, Sequence
from pathlib import Path

from autograder.base.catalog import GIVEN, REPOSITORY, Lab
from autograder.base.verdict import Provenance
from autograder.base.version import SERIES, current_version
from autograder.cluster.runner.secret import course_secret, fingerprint
from autograder.cluster.sandbox import SANDBOX_LEVELS
from autograder.grading.validation import file_problem


def provenance(root: Path, labs: Sequence[Lab], levels: Iterable[str]) -> Provenance:
    """Describe the inputs of a grading run. `levels` are the sandbox levels that its tests ran at."""
    files = [file for lab in labs for file in lab.files if file_problem(root, file) is None]
    return Provenance(
        suite=suite_version(),
        python=platform.python_version(),
        sandbox=_weakest_level(levels),
        files={file: _hash_contents([root / file]) for file in files},
        secret=fingerprint(course_secret()),
        version=current_version(),
    )


def _weakest_level(levels: Iterable[str]) -> str:
    """Return the weakest of the sandbox levels, or "" if no test started a node."""
    return max(levels, key=list(SANDBOX_LEVELS).index, default="")


@functools.cache
def suite_version() -> str:
    """Return the release series, with a short hash of the Python files in `autograder/` and `labs/`.

    Stored grades and Dask workers are compared by this value, so it must not depend on the commit.
    """
    sources = [
        path for directory in (REPOSITORY / "autograder", GIVEN) for path in directory.rglob("*.py")
    ]

    return f"{SERIES}+{_hash_contents(sorted(sources))[:12]}"


def _hash_contents(paths: Iterable[Path]) -> str:
    """Return the SHA-256 hash of the files' concatenated contents."""
    sha = hashlib.sha256()
    for path in paths:
        sha.update(path.read_bytes())
    return sha.hexdigest()
