"""Switching of a student's files between the modes `guided` and `design`.

This is the only change that the course makes in a file that the student has edited. It moves the
approaches within the file as it is, so code, outputs and notes stay.
"""

from __future__ import annotations

from collections.abc import Iterable
from pathlib import Path

from autograder.base.steps import STEPS_FILE, Mode
from autograder.course.stubs.guidance import with_mode
from autograder.grading.handout_rules import HINTS_FILE


def files_beside(notebook: Path) -> list[Path]:
    """Return a notebook, and the other files of its lab that depend on the mode."""
    return [notebook, notebook.with_name(HINTS_FILE), notebook.with_name(STEPS_FILE)]


def files_of_labs(labs: Path) -> list[Path]:
    """Return the files that depend on the mode, including notebooks that the student has renamed."""
    names = ("*.ipynb", HINTS_FILE, STEPS_FILE)
    return sorted(path for name in names for path in labs.glob(f"*/{name}"))


def switched(files: Iterable[Path], mode: Mode) -> dict[Path, bytes]:
    """Return the new contents of the files that exist and are not in this mode yet."""
    old = {path: path.read_bytes() for path in files if path.is_file()}
    new = with_mode(old, mode)
    return {path.resolve(): new[path] for path in old if new[path] != old[path]}  # a link stays one
