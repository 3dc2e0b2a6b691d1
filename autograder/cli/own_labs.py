"""The arguments that select an instructor's own lab."""

from __future__ import annotations

import os
from collections.abc import Sequence
from contextlib import suppress
from pathlib import Path

import click

from autograder.base.catalog import LABS, LabError, assignment_named
from autograder.base.own_labs import ADDED_DIR, LAB_FILE, read_lab, register, register_course
from autograder.base.shell import quote_path, relative_path
from autograder.grading.course_points import is_working_in
from autograder.grading.locations import has_labs, locate_labs


def is_path(argument: str) -> bool:
    """Return whether an argument is a lab's directory, as opposed to its name."""
    return argument.startswith(os.curdir) or bool(os.path.dirname(argument))


def register_own_labs(root: Path, names: Sequence[str], course: Path | None) -> tuple[str, ...]:
    """Register the own labs that the arguments select, and return `names` with names for paths.

    A submission may contain a lab or imitate a course. The current directory is therefore taken as the
    course only if the graded files are elsewhere, and an own lab was requested.
    """
    names = tuple(register(Path(name)).name if is_path(name) else name for name in names)
    root = Path(os.path.abspath(root))
    is_lab = not has_labs(locate_labs(root)[0]) and (
        os.path.isfile(root / LAB_FILE) or os.path.isfile(Path(ADDED_DIR, root.name, LAB_FILE))
    )
    is_requested = is_lab or not all(map(assignment_named, names))
    if course is not None:
        register_course(course.parent)
    elif is_requested and not is_working_in(root.parent if is_lab else root):
        register_course(Path())
    for name in names or ([root.name] if is_lab else []):
        if not assignment_named(name):
            raise click.UsageError(
                own_lab_advice(root, name) or f"{name!r} is not one of {', '.join(LABS)}."
            )
    return names


def own_lab_advice(root: Path, wanted: str = "") -> str:
    """Return a sentence on grading the own lab in a directory, or "" if there seems to be none."""
    for directory in (root, *sorted(root.glob("[!.]*/"))):
        if wanted not in ("", directory.name):
            continue
        with suppress(LabError):
            name, path = read_lab(directory).name, relative_path(directory)
            path = quote_path(path if is_path(path) else f"./{path}")
            return (
                f"{name} is an instructor's lab, so choose its tests.\n"
                "To grade your own work with the tests beside it, "
                f"add --lab {path}\nTo grade a submission, run this command in your course with "
                f"--lab {name}"
            )
    return ""
