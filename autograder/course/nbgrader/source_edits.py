"""Warnings about the edits of a lab's source directory that grading ignores.

The directory looks like any nbgrader assignment, but the tests, their points and the provided files
come from the installed package and from course.toml.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping
from pathlib import Path

import nbformat
from nbformat import NotebookNode
from nbgrader import utils

from autograder.base.catalog import LABS, Lab, given_file
from autograder.course.nbgrader.points import INSTRUCTOR_CELL, cell_points
from autograder.course.settings.course_toml import CourseSettings
from autograder.grading.fingerprints import is_handout_version, provided_files
from autograder.grading.notebook.file_sync import read_text

_PLAIN_CHECK = re.compile(r"""\s*check\([\w\s,"']*\)\s*""")
_OWN_TESTS = "To add tests, set visible_tests or hidden_tests in course.toml."


def ignored_edits(source: Path, lab: Lab, settings: CourseSettings) -> Iterator[str]:
    """Yield a warning, with the alternative, for each edit that will not affect the grades."""
    tests = {
        cell.metadata.nbgrader.grade_id: cell
        for path in sorted(source.glob("*.ipynb"))
        for cell in nbformat.read(path, as_version=4).cells
        if utils.is_grade(cell) and not utils.is_solution(cell)
    }
    yield from _edited_points(tests, lab, settings)
    yield from _edited_tests(tests, cell_points(lab, settings))
    yield from _edited_files(source, lab)


def _edited_points(
    tests: Mapping[str, NotebookNode], lab: Lab, settings: CourseSettings
) -> Iterator[str]:
    defaults, actual = cell_points(LABS[lab.name], CourseSettings()), cell_points(lab, settings)
    if edited := [
        id
        for id, cell in tests.items()
        if id in defaults and float(cell.metadata.nbgrader.points) not in (defaults[id], actual[id])
    ]:
        yield (
            f"The source notebook's points on {', '.join(edited)} are ignored: the tests of "
            f"{lab.assignment} are worth {sum(actual.values())}. To change that, set weights under "
            f"[labs.{lab.name}] in course.toml."
        )


def _edited_tests(tests: Mapping[str, NotebookNode], points: Mapping[str, int]) -> Iterator[str]:
    for id, cell in tests.items():
        if id not in points:
            yield (
                f"The test cell {id} will not run, so every grade is held until you enter its points "
                "in the formgrader. To autograde it, move the question to an assignment of your own."
            )
        elif not _PLAIN_CHECK.fullmatch(re.sub(r"#.*", "", cell.source)):
            yield f"Your code in the cell {id} will not run during grading. {_OWN_TESTS}"
    for id in points:
        if points[id] and id not in (*tests, INSTRUCTOR_CELL):
            yield (
                f"The test cell {id} is missing, but its tests still count. Restore it, or list them "
                "as left_out in course.toml."
            )


def _edited_files(source: Path, lab: Lab) -> Iterator[str]:
    for path in sorted(source.rglob("*.py")):
        file, text = f"{lab.name}/{path.relative_to(source)}", read_text(path) or ""
        if text == read_text(given_file(file)):
            continue
        if lab.directory and file not in lab.files:
            yield f"Grading ignores {path}. Edit your lab's own directory, and add the lab again."
        elif file in provided_files() and not is_handout_version(text, file):
            yield (
                f"Your edit of {path} is ignored, because the tests use the original of a provided "
                "file. Put your code in a new file, and name it in README.md. To restore the "
                f"original, delete it and run `autograder add-lab {lab.name}`."
            )
        elif path.name.startswith("test_"):
            yield f"{path} will not run during grading. {_OWN_TESTS}"
