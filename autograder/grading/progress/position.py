"""The place where `autograder next` last stopped in a checklist.

It is stored in the lab's `__pycache__`, which Git and the grader ignore and anyone may delete. A missing,
damaged or unwritable record only means that the next run begins with the first step.
"""

from __future__ import annotations

import hashlib
from contextlib import suppress
from pathlib import Path

import msgspec

from autograder.grading.progress.checklist import Checklist
from autograder.grading.progress.unwritten import find_stubs
from autograder.grading.validation import file_problem
from autograder.report.progress import Stage


class Position(msgspec.Struct, frozen=True):
    """The result of a run of `autograder next`.

    Attributes:
        step: The name of the first unfinished step, or "" if the checklist was finished.
        stage: The stage of that step.
        passed: The number of steps, from the first on, that have each passed in some run.
        code: The `code_digest` of the files that were tested.
        stubs: The stubs in those files.
    """

    step: str
    stage: Stage
    passed: int
    code: str
    stubs: frozenset[str]


def code_digest(root: Path, checklist: Checklist) -> str:
    """Return a hash of the Python files in the lab's directory."""
    digest = hashlib.sha256()
    for path in sorted((root / checklist.lab.name).glob("*.py")):
        if not file_problem(root, f"{checklist.lab.name}/{path.name}"):
            with suppress(OSError):  # the tests report an unreadable file
                digest.update(path.read_bytes())
    return digest.hexdigest()


def read_position(root: Path, checklist: Checklist, files: Path | None = None) -> Position | None:
    """Return the stored position, unless a stub has come back, as when the student starts over.

    `files` is the copy of `root` that is tested, if there is one.
    """
    try:
        position = msgspec.json.decode(_path(root, checklist).read_bytes(), type=Position)
    except (OSError, ValueError):
        return None
    is_known = position.step in ("", *(step.name for step in checklist.steps))
    stubs = find_stubs(files or root, checklist.lab.files)
    return position if is_known and position.stubs.issuperset(stubs) else None


def write_position(root: Path, checklist: Checklist, position: Position) -> None:
    """Store a position, if the directory is writable."""
    with suppress(OSError):
        _path(root, checklist).parent.mkdir(exist_ok=True)
        _path(root, checklist).write_bytes(msgspec.json.encode(position))


def _path(root: Path, checklist: Checklist) -> Path:
    return root / checklist.lab.name / "__pycache__" / f"next-{checklist.name}.json"
