"""Paths of students' directories at each of nbgrader's steps."""

from __future__ import annotations

import re
import shutil
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from glob import escape, glob
from pathlib import Path

from nbgrader.converters.base import BaseConverter
from nbgrader.coursedir import CourseDirectory


def step_directory(course: CourseDirectory, step: str, student: str, assignment: str) -> Path:
    """Return the directory of a student's assignment at a step, such as "submitted" or "feedback"."""
    directory = getattr(course, f"{step}_directory")
    return Path(course.format_path(directory, student, assignment))


def student_of(course: CourseDirectory, step: str, folder: Path, assignment: str) -> str | None:
    """Return the student who owns a directory, or None if the path does not match nbgrader's layout."""
    pattern = course.format_path(
        getattr(course, f"{step}_directory"), "(?P<student>.*)", re.escape(assignment), True
    )
    match = re.fullmatch(pattern, str(folder))
    return match and match["student"]


@contextmanager
def temporary_step(course: CourseDirectory, prefix: str) -> Iterator[str]:
    """Yield a new name to use in place of "submitted" or "source", and then remove its directories."""
    name = Path(tempfile.mkdtemp(prefix=prefix, dir=course.root)).name
    try:
        yield name
    finally:  # `directory_structure` may put the step inside each student's directory
        places = {course.format_path(name, student, "*").partition(name)[0] for student in ".*"}
        for place in {*places, f"{escape(course.root)}/"}:
            for directory in glob(place + name):
                shutil.rmtree(directory)


class LiteralNameConverter(BaseConverter):  # type: ignore[misc]  # nbgrader has no types
    """A converter that also finds students whose names contain characters such as `[`.

    nbgrader reads each student's directory as a glob pattern, and skips the student if it matches nothing.
    """

    def init_notebooks(self) -> None:
        course = self.coursedir
        directories = glob(self._format_source(course.assignment_id, course.student_id))
        found = {path: glob(f"{escape(path)}/{course.notebook_id}.ipynb") for path in directories}
        if found and all(found.values()):
            self.assignments = found
            self.notebooks: list[str] = []
        else:
            super().init_notebooks()  # it reports the missing notebooks
            self.assignments = {path: notebooks for path, notebooks in found.items() if notebooks}
