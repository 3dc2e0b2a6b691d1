"""Discovery of a class's students, one directory each, and collection of their files for a lab."""

from __future__ import annotations

import functools
import hashlib
import os
import re
import string
from collections.abc import Iterator
from dataclasses import replace
from pathlib import Path
from typing import NamedTuple

from autograder.base.catalog import LABS, Lab, assignment_named
from autograder.base.sanitize import MAX_SENTENCE, line
from autograder.course.errors import CourseError
from autograder.course.submission_files import Submission, collect

SAFE_BYTES = frozenset(f"{string.ascii_letters}{string.digits}@+._-".encode())
MAX_NAME_LENGTH = 120  # characters in a file name, excluding the suffix
_IMPORT = re.compile(r"^\s*(?:from|import)\s+(\w+)", re.MULTILINE)


class Student(NamedTuple):
    """A student's submission directory. The directory's name identifies the student."""

    name: str
    folder: Path

    @property
    def shown(self) -> str:
        """The name for display, with invalid UTF-8 bytes escaped."""
        return os.fsencode(self.name).decode("utf-8", "backslashreplace")

    @property
    def label(self) -> str:
        """The name as one printable line, by which tables and settings refer to the student."""
        return line(self.shown, MAX_SENTENCE)

    @property
    def file_name(self) -> str:
        """A safe and unique stem for this student's result files."""
        return file_name(os.fsencode(self.name))


def file_name(name: bytes) -> str:
    """Encode a name as a safe file name: unsafe bytes become `%XX`, and a long name is hashed."""
    quoted = "".join(
        chr(byte) if byte in SAFE_BYTES and (index or byte not in b".-") else f"%{byte:02X}"
        for index, byte in enumerate(name)
    )
    if len(quoted) <= MAX_NAME_LENGTH:
        return quoted
    return f"{quoted[:80]}~{hashlib.sha256(name).hexdigest()[:32]}"


def list_students(submitted: Path) -> tuple[list[Student], list[str]]:
    """Return the students in a directory, sorted by name, and a warning for each other entry.

    Symbolic links are never followed.

    Raises:
        CourseError: If the directory is unreadable or contains no students.
    """
    try:
        names = sorted(name for name in os.listdir(submitted) if not name.startswith("."))
    except OSError as error:
        raise CourseError(f"{submitted} cannot be read: {error.strerror}.") from None
    entries = [Student(name, submitted / name) for name in names]
    students = [student for student in entries if is_real_directory(student.folder)]
    if not students:
        raise CourseError(f"{submitted} has no subdirectories. Expected one per student.")
    return students, list(_describe_skipped(entries))


def _describe_skipped(entries: list[Student]) -> Iterator[str]:
    for entry in entries:
        if not is_real_directory(entry.folder):
            kind = "a link" if entry.folder.is_symlink() else "not a directory"
            yield f"{entry.shown} was skipped: it is {kind}."


def is_real_directory(path: Path) -> bool:
    """Return whether a path is a directory and not a symbolic link to one."""
    return path.is_dir() and not path.is_symlink()


def find_submission(student: Path, lab: Lab) -> tuple[Path, Submission]:
    """Collect a student's files, and return them with their directory.

    That is nbgrader's `<student>/<lab>/`, or else `<student>/` without the other assignments.
    """
    lab_dir = student / lab.assignment
    own = collect_with_dependencies(lab_dir, lab) if is_real_directory(lab_dir) else None
    if own and own.files:
        return lab_dir, own
    has_others = any(is_real_directory(student / name) for name in other_assignments(lab))
    if has_others or not os.path.lexists(student):
        return lab_dir, own or Submission(
            {}, [f"Nothing was submitted for {lab_dir.name}."], lab.name
        )
    loose = _with_dependencies(collect_own(student, lab), student, lab)
    return lab_dir if own and not loose.files else student, loose


def collect_submission(student: Path, lab: Lab) -> Submission:
    """Collect the files for a lab from a student's directory."""
    return find_submission(student, lab)[1]


def collect_own(directory: Path, lab: Lab) -> Submission:
    """Collect a directory's files for a lab, but none that were uploaded for another assignment."""
    return collect(
        directory, lab, () if directory.name == lab.assignment else other_uploads(directory, lab)
    )


def other_uploads(student: Path, lab: Lab) -> set[str]:
    """Return the directories of a student that hold other assignments.

    A name such as `lock-final` is the student's own choice, unless the lab has that milestone.
    """
    named = filter(None, (assignment_named(path.name) for path in student.glob("*")))
    return other_assignments(lab) | {each.assignment for each in named if each.name != lab.name}


def other_assignments(lab: Lab) -> set[str]:
    """Return the other assignments that have the same files, and must not stand in for this one."""
    return {lab.name, *(f"{lab.name}-{name}" for name in lab.milestones)} - {lab.assignment}


def collect_with_dependencies(folder: Path, lab: Lab) -> Submission:
    """Collect a lab's files from a directory.

    If the directory is nbgrader's `<student>/<lab>/`, also collect the student's files for the labs
    that this one depends on, from the sibling directories. For example, lock tests can run on the
    student's own key/value store.
    """
    submission = collect(folder, lab)
    return (
        _with_dependencies(submission, folder.parent, lab)
        if folder.name == lab.assignment
        else submission
    )


def _with_dependencies(submission: Submission, student: Path, lab: Lab) -> Submission:
    if not submission.files:
        return submission
    files, warnings = dict(submission.files), list(submission.warnings)
    for name in sorted(lab_dependencies(lab)):
        sibling = student / name
        if is_real_directory(sibling) and not any(file in files for file in LABS[name].files):
            own_files = {
                file: text
                for file, text in collect(sibling, LABS[name]).files.items()
                if file.startswith(f"{name}/")
            }
            if own_files:
                warnings.append(f"Your own {name}/ was used where tests of this lab need it.")
            files |= own_files
    return replace(submission, files=files, warnings=warnings)


def lab_dependencies(lab: Lab) -> set[str]:
    """Return the labs that this lab's files or its suite's programs import, directly or indirectly."""
    visited: set[str] = set()
    pending = {lab.name}
    while pending:
        each = LABS[pending.pop()]
        visited.add(each.name)
        imports = _imports if each.directory else _built_in_imports
        pending |= imports(each.given_dir, each.suite_dir) & LABS.keys() - visited
    return visited - {lab.name}


def _imports(given_dir: Path, suite_dir: Path) -> frozenset[str]:
    paths = [*given_dir.rglob("*.py"), *suite_dir.glob("apps/*.py")]
    return frozenset(name for path in paths for name in _IMPORT.findall(path.read_text("utf-8")))


# An own lab is read each time, because `add-lab` can replace it while the formgrader runs.
_built_in_imports = functools.cache(_imports)
