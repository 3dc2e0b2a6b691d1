"""Recognition of solution directories from the paths that a student is likely to name.

A *workspace* is a directory that contains `labs/`, such as one made by `autograder start`.
"""

from __future__ import annotations

import os
from pathlib import Path

from autograder.base.catalog import LABS, Lab
from autograder.base.steps import STEPS_FILE

_LABS_DIR, _SOLUTIONS_DIR = "labs", "solutions"


def lab_at(directory: Path) -> Lab | None:
    """Return the lab if a directory has its name and one of its files, or else its list of steps."""
    lab = LABS.get(directory.name)
    files = (*lab.files, f"{lab.name}/{STEPS_FILE}") if lab else ()
    return lab if any(os.path.isfile(directory.parent / file) for file in files) else None


def has_labs(directory: Path) -> bool:
    """Return whether a directory is a solution directory with at least one lab's file."""
    return any(lab_at(directory / name) for name in LABS)


def is_clone(directory: Path) -> bool:
    """Return whether a directory is a clone of the course, which has the reference solutions."""
    return has_labs(directory / _SOLUTIONS_DIR) and os.path.isdir(directory / "autograder")


def labs_in(workspace: Path) -> Path | None:
    """Return the `labs/` of a workspace, or None if the directory is not a workspace."""
    return workspace / _LABS_DIR if has_labs(workspace / _LABS_DIR) else None


def nearest_solution_dir(directory: Path) -> Path | None:
    """Return the solution directory that an absolute path is in or next to, if any."""
    if lab_at(directory):
        return directory.parent
    for candidate in (directory, *directory.parents):
        if candidate.name in (_LABS_DIR, _SOLUTIONS_DIR) and has_labs(candidate):
            return candidate
        if labs := labs_in(candidate):
            return labs
    return None


def is_own(root: Path) -> bool:
    """Return whether `root` is the user's own work: the `labs/` in or around the current directory.

    Any other solution directory may be someone else's submission, so its tests are not trusted.
    """
    return root.name == _LABS_DIR and root == nearest_solution_dir(Path.cwd())


def locate_labs(path: Path) -> tuple[Path, str | None]:
    """Return the solution directory for a path, and the lab's name if the path is one lab's directory.

    The path may also be the solution directory itself, or the workspace that contains `labs/`.
    """
    if has_labs(path):
        return path, None
    if lab := lab_at(Path(os.path.abspath(path))):
        return Path(os.path.normpath(path / os.pardir)), lab.name
    return labs_in(path) or path, None
