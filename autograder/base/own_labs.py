"""Reading of an instructor's own labs, and their registration in `LABS`.

An own lab is a flat directory, which exists in three forms:

- The *source*, which the instructor edits, has the solution and may have `hidden/`.
- The *release*, which students get, has stubs instead, a notebook and `lab.json`.
- The *added lab*, `added-labs/NAME/` in a course, is the release with `hidden/`. Grading uses this form.

Reading a lab imports none of its code. Its tests later run without a sandbox, so a caller must never
register a directory that may be a submission.
"""

from __future__ import annotations

import json
import os
import re
from collections.abc import Iterator
from pathlib import Path

import msgspec

from autograder.base.catalog import BUILT_IN, LABS, Lab, LabError

ADDED_DIR = "added-labs"  # in a course
HIDDEN_DIR = "hidden"  # in a source or an added lab
LAB_FILE = "lab.json"
ORIGIN_FILE = "origin.json"  # in an added lab; see `course/settings/lab_origin.py`
_FORMAT = 1
_MARKER = re.compile(rb"#\s*BEGIN SOLUTION")

_of_course: set[str] = set()  # the labs in `LABS` that `register_course` put there


class LabRecord(msgspec.Struct, frozen=True):
    """The contents of `LAB_FILE`: the facts that a release no longer shows.

    Attributes:
        autograder_lab: The lab's name. The pytest entry point recognizes the file by this key.
        files: The files that students write, such as `election/elector.py`.
        modules: The visible test modules. A student may put other tests beside them.
        fingerprints: Those of every version of each Python file; see `grading/fingerprints.py`.
    """

    autograder_lab: str
    title: str
    files: tuple[str, ...]
    modules: tuple[str, ...]
    fingerprints: dict[str, list[str]] = {}
    format: int = _FORMAT


def read_record(directory: Path) -> LabRecord:
    """Read a lab's record or, in a source, infer it. Raise `LabError` if it is unusable."""
    file = directory / LAB_FILE
    try:
        if not os.path.lexists(file):
            return _infer_record(directory)
        record = msgspec.convert(json.loads(file.read_bytes()), LabRecord)
    except (OSError, ValueError) as error:
        raise LabError(f"The lab in {directory} cannot be read: {error}.") from None
    if record.format > _FORMAT:
        raise LabError(f"{file} was written by a later version. Upgrade the autograder first.")
    if record.autograder_lab != directory.name:
        raise LabError(f"Rename {directory} to {record.autograder_lab}, the name of its lab.")
    return record


def _infer_record(directory: Path) -> LabRecord:
    name, paths = directory.name, sorted(directory.glob("[!.]*.py"))
    tests = [path for path in paths if path.match("test_*.py")]
    solved = [path for path in paths if path not in tests and _MARKER.search(path.read_bytes())]
    files = tuple(f"{name}/{path.name}" for path in solved)
    return LabRecord(name, name, files, tuple(path.stem for path in tests))


def read_lab(directory: Path) -> Lab:
    """Return the lab in a directory of any form, or raise `LabError`."""
    absolute = Path(os.path.abspath(directory))
    if not absolute.is_dir():
        raise LabError(f"{directory} is not a directory.")
    if absolute.name in BUILT_IN:
        raise LabError(f"The name {absolute.name} is taken by a built-in lab. Choose another.")
    record, hidden = read_record(absolute), absolute / HIDDEN_DIR
    if not record.files:
        raise LabError(
            f"{directory} has nothing for students to write. Put each part of your solution "
            "between the lines `# BEGIN SOLUTION` and `# END SOLUTION`."
        )
    if not record.modules:
        raise LabError(f"{directory} has no tests. Put a file named test_….py directly in it.")
    return Lab(
        absolute.name,
        record.title,
        "",
        record.files,
        hidden_tests=str(hidden) if any(_entries(hidden, "test_*.py")) else "",
        directory=str(absolute),
        modules=record.modules,
    )


def register(directory: Path) -> Lab:
    """Read the lab in a trusted directory, and add it to `LABS`."""
    lab = read_lab(directory)
    LABS[lab.name] = lab
    _of_course.discard(lab.name)
    return lab


def register_course(*courses: Path) -> None:
    """Make the added labs in `LABS` those of one course, which may be in several directories.

    A process such as the formgrader can serve one course after another, so the added labs of any
    other course are removed. A lab that the user named by its path stays, and takes precedence.
    """
    found = (each for course in courses for each in _entries(course / ADDED_DIR, "[!.]*"))
    directories = {each.name: each for each in found if each.is_dir()}
    for name in _of_course - directories.keys():
        LABS.pop(name, None)
        _of_course.discard(name)
    for name, directory in directories.items():
        known = LABS.get(name)
        is_named = known and known.directory and known.given_dir.parent.name != ADDED_DIR
        if not is_named:
            _of_course.add(register(directory).name)


def released_files(lab: Lab) -> dict[str, bytes]:
    """Return the files of an added lab that students receive, by name. A built-in lab has none."""
    paths = _entries(lab.given_dir, "[!.]*") if lab.directory else ()
    return {p.name: p.read_bytes() for p in paths if p.is_file() and p.name != ORIGIN_FILE}


def lab_of_test(path: Path) -> Lab | None:
    """Return the registered own lab that has this visible or hidden test module, if any."""
    is_hidden = path.parent.name == HIDDEN_DIR
    lab = LABS.get((path.parent.parent if is_hidden else path.parent).name)
    if not (lab and lab.directory):
        return None
    return lab if str(path.parent) == lab.hidden_tests or path in lab.suite else None


def _entries(directory: Path, pattern: str) -> Iterator[Path]:
    """Yield the matching entries of a directory that may not exist. `glob` would hide other errors."""
    try:
        names = sorted(os.listdir(directory)) if os.path.lexists(directory) else []
    except OSError as error:
        raise LabError(f"{directory} cannot be read: {error.strerror}.") from None
    return (directory / name for name in names if Path(name).match(pattern))
