"""Loading of the tests that an instructor adds to a lab from a directory outside the package.

These tests are trusted like a suite's: they run in pytest's process, and a bug in one is an internal
error that costs no points.
"""

from __future__ import annotations

import re
import traceback
from pathlib import Path
from types import ModuleType

import pytest

from autograder.base.catalog import LABS, Lab, LabError
from autograder.base.directory_import import digest as digest
from autograder.base.directory_import import load
from autograder.base.directory_import import read_sources as read_sources
from autograder.base.own_labs import lab_of_test

PART = "instructor"  # the name of these tests in `check` and in nbgrader
STUDENT_DIR = "instructor_tests"  # in a student's lab directory; it holds the visible tests


def directories(lab: Lab) -> list[Path]:
    """Return the directories of a lab's visible and hidden tests, if it has any."""
    return [Path(name) for name in (lab.visible_tests, lab.hidden_tests) if name]


def modules_in(directory: Path) -> list[Path]:
    """Return the test modules in a directory."""
    return sorted(directory.glob("test_*.py"))


def check_imports(lab: Lab) -> None:
    """Import an own lab's tests, and raise `LabError` with the location of the first error."""
    for path in [*lab.suite, *(file for each in directories(lab) for file in modules_in(each))]:
        try:
            lab.load(path)
        except Exception as error:
            frames = traceback.extract_tb(error.__traceback__)
            own = [frame for frame in frames if frame.filename.startswith(lab.directory)]
            place = f"{own[-1].filename}:{own[-1].lineno}" if own else path
            text = f"{place} cannot be imported: {type(error).__name__}: {error}"
            text = re.sub(r"instructor_tests_\w{16}", lab.name, text)
            raise LabError(text.replace(lab.directory, lab.name)) from None


def lab_name(path: Path) -> str:
    """Return the name of a test file's directory, which is its lab if it belongs to one."""
    if lab := lab_of_test(path):
        return lab.name
    return path.parent.parent.name if is_student_copy(path) else path.parent.name


def is_student_copy(path: Path) -> bool:
    """Return whether a file is one of the visible tests in a student's lab directory."""
    return path.parent.name == STUDENT_DIR and path.parent.parent.name in LABS


class InstructorModule(pytest.Module):
    """The collector for one of the instructor's test modules."""

    def _getobj(self) -> ModuleType:
        lab = LABS.get(lab_name(self.path))
        return lab.load(self.path) if lab else load(self.path)
