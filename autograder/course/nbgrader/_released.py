"""Released names that the package no longer uses. `autograder/_compat.py` points to them."""

from __future__ import annotations

from nbgrader.converters import Autograde
from nbgrader.coursedir import CourseDirectory

from autograder.course.nbgrader.assignments import is_lab

PACKAGE, NBGRADER = "autograder.course.nbgrader", "nbgrader.preprocessors"


def _standard(names: str) -> list[str]:
    return [f"{NBGRADER}.{name}" for name in names.split()]


# The converters add the labs' own preprocessors to these lists, as they do to any other.
HAND_OUT = _standard(
    "IncludeHeaderFooter InstantiateTests LockCells ClearSolutions ClearOutput CheckCellMetadata "
    "ComputeChecksums SaveCells ClearHiddenTests ClearMarkScheme ComputeChecksums CheckCellMetadata"
)
GRADE = _standard(
    "Execute IgnorePattern LimitOutput SaveAutoGrades AssignLatePenalties CheckCellMetadata"
)
GIVE_BACK = [*_standard("GetGrades"), "nbconvert.preprocessors.CSSHTMLHeaderPreprocessor"]


def is_homework(course: CourseDirectory) -> bool:
    """Return whether the selected assignment is the course's own."""
    return not is_lab(course, course.assignment_id)


def standard_converter(course: CourseDirectory, parent: object) -> Autograde:
    """Return nbgrader's own converter."""
    return Autograde(coursedir=course, parent=parent)
