"""Loading of the tests that an instructor adds to a lab from a directory outside the package.

These tests are trusted like a suite's: they run in pytest's process, and a bug in one is an internal
error that costs no points.
"""

from __future__ import annotations

import hashlib
import importlib
import sys
import threading
from pathlib import Path
from types import ModuleType

import pytest

from autograder.catalog import LABS, Lab
from labs.node.hosts.load import empty_package

PART = "instructor"  # the name of these tests in `check` and in nbgrader
STUDENT_DIR = "instructor_tests"  # in a student's lab directory; it holds the visible tests
_IMPORT_LOCK = threading.RLock()


def directories(lab: Lab) -> list[Path]:
    """Return the directories of a lab's visible and hidden tests, if it has any."""
    return [Path(name) for name in (lab.visible_tests, lab.hidden_tests) if name]


def modules_in(directory: Path) -> list[Path]:
    """Return the test modules in a directory."""
    return sorted(directory.glob("test_*.py"))


def read_sources(directory: str | Path) -> dict[str, bytes]:
    """Return a directory's test modules and their helpers by file name. "" means no directory."""
    paths = sorted(Path(directory).glob("[!.]*.py")) if directory else []
    return {path.name: path.read_bytes() for path in paths}


def digest(directory: Path) -> str:
    """Return a hash that changes whenever one of the directory's Python files does."""
    return hashlib.sha256(repr(read_sources(directory)).encode()).hexdigest()


def load(path: Path) -> ModuleType:
    """Import a test module, as part of a package in which it can import its neighbors.

    The package's name depends on the files' contents, so a long-running process such as the
    formgrader notices edits. No bytecode is cached, because Python can miss a quick edit.
    """
    identity = f"{path.parent}{digest(path.parent)}".encode(errors="replace")
    name = f"instructor_tests_{hashlib.sha256(identity).hexdigest()[:16]}"
    with _IMPORT_LOCK:
        if name not in sys.modules:
            sys.modules[name] = empty_package(name)
            sys.modules[name].__path__ = [str(path.parent)]
            importlib.invalidate_caches()
        before, sys.dont_write_bytecode = sys.dont_write_bytecode, True
        try:
            return importlib.import_module(f"{name}.{path.stem}")
        finally:
            sys.dont_write_bytecode = before


def lab_name(path: Path) -> str:
    """Return the name of a test file's directory, which is its lab if it belongs to one."""
    return path.parent.parent.name if is_student_copy(path) else path.parent.name


def is_student_copy(path: Path) -> bool:
    """Return whether a file is one of the visible tests in a student's lab directory."""
    return path.parent.name == STUDENT_DIR and path.parent.parent.name in LABS


class InstructorModule(pytest.Module):
    """The collector for one of the instructor's test modules."""

    def _getobj(self) -> ModuleType:
        return load(self.path)
