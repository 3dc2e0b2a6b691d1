"""The record of the source from which an own lab was added.

Grading uses the added lab, which has been checked. Without this record, an instructor who fixed a test
in the source and forgot `add-lab` would grade with the old test, and not know it.
"""

from __future__ import annotations

import os
from pathlib import Path

import msgspec

from autograder.base.catalog import Lab
from autograder.base.own_labs import HIDDEN_DIR, ORIGIN_FILE
from autograder.base.shell import display_path, quote_path
from autograder.course.errors import CourseError
from autograder.course.files import read_optional
from autograder.grading.fingerprints import fingerprint


class LabOrigin(msgspec.Struct, frozen=True):
    """The source's path relative to the course, and the fingerprints of its files by name."""

    source: str
    files: dict[str, str]


def describe_source(source: Path, course: Path) -> LabOrigin:
    """Return the present state of a lab's source."""
    patterns = "[!.]*.py", f"{HIDDEN_DIR}/[!.]*.py", "README.md", "HINTS.md"
    files = {
        path.relative_to(source).as_posix(): fingerprint(path.read_text("utf-8-sig", "replace"))
        for pattern in patterns
        for path in sorted(source.glob(pattern))
    }
    return LabOrigin(os.path.relpath(source.resolve(), course.resolve()), files)


def find_source(added: Path) -> tuple[Path, LabOrigin] | None:
    """Return an added lab's source and its recorded state, or None if this account lacks the source."""
    origin = read_optional(added / ORIGIN_FILE, LabOrigin, "add the lab again")
    if origin is None:
        return None
    source = (added.parents[1] / origin.source).resolve()
    return (source, origin) if os.access(source / "README.md", os.R_OK) else None


def require_current(lab: Lab) -> None:
    """Raise `CourseError` if an own lab's source has changed since it was added."""
    if not lab.directory or not (found := find_source(lab.given_dir)):
        return
    source, origin = found
    present = describe_source(source, lab.given_dir.parents[1])
    for name, _ in sorted(present.files.items() ^ origin.files.items()):
        path = quote_path(os.path.join(os.curdir, display_path(source)))
        raise CourseError(
            f"{display_path(source / name)} has changed since the lab was added. "
            f"Run `autograder add-lab {path}` to use the change, or undo it."
        )
