"""Checks of the untrusted files in a solution directory, made before any of them runs."""

from __future__ import annotations

import os
import stat
from pathlib import Path

from autograder.base.catalog import Lab

SIZE_LIMIT = 1 << 20  # the maximum size of a source file, in bytes


def find_problems(root: Path, lab: Lab) -> list[str]:
    """Return one message for each reason why the lab's files in `root` cannot be run."""
    if not (root / lab.name).is_dir():
        misplaced = [file for file in lab.files if (root / Path(file).name).is_file()]
        if misplaced:
            return [
                f"{Path(misplaced[0]).name} is in the top-level directory: move it to {misplaced[0]}"
            ]
        missing = "and the lab's other files are missing" if lab.files[1:] else "is missing"
        return [f"{lab.files[0]} {missing}"]
    return [problem for file in lab.files if (problem := file_problem(root, file))]


def find_blocking_problems(root: Path, lab: Lab) -> list[str]:
    """Return the problems that prevent every test from running.

    If the only problem is that some files are missing, the tests of the other files can still run.
    """
    problems = find_problems(root, lab)
    missing = [f"{file} is missing" for file in lab.files if not os.path.lexists(root / file)]
    return problems if problems != missing or len(missing) == len(lab.files) else []


def find_private_path(root: Path, lab: Lab) -> Path | None:
    """Return the lab's directory or one of its source files, if other users cannot read it."""
    directory = root / lab.name
    for path in (directory, *sorted(directory.glob("*.py"))):
        needed = stat.S_IROTH | stat.S_IXOTH if path == directory else stat.S_IROTH
        if os.path.exists(path) and path.stat().st_mode & needed != needed:
            return path
    return None


def file_problem(root: Path, file: str, limit: int = SIZE_LIMIT) -> str | None:
    """Return the reason why a file cannot be run, or None if it can."""
    path = root / file
    try:
        inside = path.resolve(strict=True).is_relative_to(root.resolve())
        status = os.stat(path)
    except FileNotFoundError:
        return f"{file} is missing"
    except (OSError, RuntimeError) as error:
        return f"{file} cannot be read: {error.__class__.__name__}"
    if not inside:
        return f"{file} is a link that points outside the directory: submit the file itself"
    if not stat.S_ISREG(status.st_mode):
        return f"{file} is not a regular file"
    if status.st_size > limit:
        return f"{file} has {status.st_size:,} bytes, but the limit for a source file is {limit:,}"
    return None
