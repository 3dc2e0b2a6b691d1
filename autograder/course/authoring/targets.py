"""The course to which labs are added. `nbgrader/add_labs.py` has the subclass for nbgrader."""

from __future__ import annotations

from collections.abc import Sequence
from pathlib import Path

from autograder.base.catalog import Lab
from autograder.base.shell import display_path
from autograder.course.distribution.publishing import require_clean_release
from autograder.course.distribution.update import Update, plan_lab_update
from autograder.course.settings.course_toml import CourseSettings, find_settings


class Target:
    """A course without nbgrader, whose instructor hands out `release/NAME`."""

    def __init__(self, root: Path) -> None:
        self.root = root

    def settings(self) -> CourseSettings:
        """Read `course.toml`, which may name the labs that are being added."""
        return find_settings(None, [self.root]).settings

    def place_of(self, name: str) -> Path:
        """Return the directory for the students' version of a lab."""
        return self.root / "release" / name

    def plan(self, labs: Sequence[Lab]) -> list[Update]:
        """Plan the changes to those directories. Raise `CourseError` if one may have a solution."""
        updates = [plan_lab_update(self.place_of(lab.name), lab, self.settings()) for lab in labs]
        for update, lab in zip(updates, labs, strict=True):
            require_clean_release(update, lab)
        return updates

    def enable(self) -> list[Path]:
        """Prepare the course's tools for the labs, and return the files that were written."""
        return []

    def next_step(self, name: str) -> str:
        """Return the step that releases a lab."""
        return f"give your students the directory {display_path(self.place_of(name))}"
