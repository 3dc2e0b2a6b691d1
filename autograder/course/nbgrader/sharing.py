"""Access for the other graders of a course that sets nbgrader's `groupshared`.

nbgrader shares only the directories of single submissions, and knows nothing of our records.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from nbgrader.coursedir import CourseDirectory

from autograder.course.errors import CourseError
from autograder.course.files import share
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.settings.nbgrader_dates import DATABASE
from autograder.text_files import replace_file


@contextmanager
def group_access(course: CourseDirectory) -> Iterator[None]:
    """Share a command's files if the course asks for it. Raises `CourseError` if access is denied."""
    mask = os.umask(0o077)  # the only way to read it
    os.umask(mask & ~stat.S_IRWXG if course.groupshared else mask)
    try:
        yield
    except PermissionError as error:
        raise CourseError(
            f"{error.filename}: {error.strerror}. Ask its owner for access."
        ) from None
    finally:
        os.umask(mask)
        for path in _records(course) if course.groupshared else ():
            with suppress(FileNotFoundError, PermissionError):
                share(path)


def _records(course: CourseDirectory) -> Iterator[Path]:
    """Yield the paths whose modes ignore the umask, including those that earlier commands wrote."""
    root = Path(course.root)
    batch = (root / course.submitted_directory).resolve()
    yield root / DATABASE
    for top in (
        root / course.autograded_directory / RESULTS_DIR,
        *root.glob(".results.*"),
        *batch.parent.glob(f".{batch.name}.*"),
    ):
        yield top
        for parent, directories, files in os.walk(top):
            yield from (Path(parent, name) for name in directories + files)


def take_ownership(file: Path) -> None:
    """Replace another account's file with a copy, because nbgrader fails if it cannot set the mode."""
    if file.is_file() and file.lstat().st_uid != os.getuid():
        replace_file(file, file.read_bytes())
