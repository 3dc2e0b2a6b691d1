"""The record of whether nbgrader's stored late penalties are its own, or the effect of `course.toml`."""

from __future__ import annotations

from pathlib import Path

import msgspec

from autograder.course.files import read_optional, write_json
from autograder.course.grades.ledger import last_reported

_FILE = "penalties.json"  # next to a lab's verdicts


class _Source(msgspec.Struct):
    from_course_toml: bool


def penalties_are_ours(directory: Path) -> bool:
    """Return whether `course.toml` caused a lab's penalties. Raises `CourseError` if that is unknown."""
    remedy = f"run `nbgrader autograde {directory.name} --force`"
    if source := read_optional(directory / _FILE, _Source, remedy):
        return source.from_course_toml
    return last_reported(directory).has_policy  # earlier releases kept only the ledger


def record_penalties(directory: Path, are_ours: bool) -> None:
    """Record the source of a lab's penalties."""
    write_json(directory / _FILE, _Source(are_ours))
