"""Access to an nbgrader course: for its owner, and for the other graders if it sets `groupshared`.

nbgrader leaves grades and submissions readable to every account. It shares only the directories of
single submissions with the group, and knows nothing of our records.

Only the topmost directories become private. The files below them keep their modes, because the exchange
copies a feedback page's mode along with it.
"""

from __future__ import annotations

import os
import stat
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path

from nbgrader.coursedir import CourseDirectory

from autograder.base.atomic_files import replace_file
from autograder.base.own_labs import ADDED_DIR
from autograder.course.errors import CourseError
from autograder.course.files import make_private, private_directory, share
from autograder.course.nbgrader.jobs import RESULTS_DIR
from autograder.course.settings.nbgrader_dates import DATABASE

_SQLITE = "sqlite:///"


@contextmanager
def group_access(course: CourseDirectory) -> Iterator[None]:
    """Keep a command's files among the course's graders. Raises `CourseError` if access is denied."""
    mask = os.umask(0o077)  # the only way to read it
    os.umask(mask & ~stat.S_IRWXG if course.groupshared else mask)
    try:
        _protect(course)
        yield
        _protect(course)
    except PermissionError as error:
        raise CourseError(
            f"{error.filename}: {error.strerror}. Ask its owner for access."
        ) from None
    finally:
        os.umask(mask)
        for path in _records(course) if course.groupshared else ():
            with suppress(FileNotFoundError, PermissionError):
                share(path)


def _protect(course: CourseDirectory) -> None:
    for path in _confidential(course):
        if course.groupshared and path.exists():
            share(path.resolve())
        make_private(path, has_group=course.groupshared)


def _confidential(course: CourseDirectory) -> Iterator[Path]:
    """Yield the paths with submissions, grades, feedback or hidden tests. Create the usual ones."""
    root = Path(course.root)
    outputs = course.submitted_directory, course.autograded_directory, course.feedback_directory
    for step in outputs:
        if course.directory_structure.startswith("{nbgrader_step}") and not (root / step).exists():
            private_directory(root / step)
        yield from _step_tops(course, step)
    if not (root / course.source_directory / "node").is_dir():  # a clone's nodes import its labs/
        yield from _step_tops(course, course.source_directory)
    yield root / ADDED_DIR
    yield from root.glob(f"{DATABASE}*")  # with the backups that an upgrade makes
    if course.db_url.startswith(_SQLITE):
        yield Path(course.db_url.removeprefix(_SQLITE))


def _step_tops(course: CourseDirectory, step: str) -> Iterator[Path]:
    """Yield a step's directories. `directory_structure` may put one inside each student's."""
    above = course.directory_structure.partition("{nbgrader_step}")[0]
    pattern = above.format(student_id="*", assignment_id="*")
    yield Path(course.root, step)
    yield from (parent / step for parent in (Path(course.root).glob(pattern) if pattern else ()))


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
