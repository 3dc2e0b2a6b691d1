"""The choice of a solution directory for a command that was given none.

A pass on the reference solution says nothing about a student's code. So a command runs the student's
directory as soon as any file that it needs has been written there, and never mixes the two.
"""

from __future__ import annotations

from collections.abc import Collection
from pathlib import Path

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.base.project import is_package
from autograder.grading.fingerprints import is_handout_version
from autograder.grading.locations import has_labs, nearest_solution_dir
from autograder.grading.notebook.file_sync import counted_cells, read_text

REFERENCE = REPOSITORY / "solutions"  # only a clone has it


def choose_solution_dir(files: Collection[str]) -> Path | None:
    """Return the directory in which to run files such as `kv/server.py`, or None if there is none."""
    own = own_solution_dir()
    if has_labs(REFERENCE) and not (own and written_labs(own, files)):
        return REFERENCE
    return own


def own_solution_dir() -> Path | None:
    """Return the solution directory in or around the current directory, or else the installed `labs/`."""
    here = Path.cwd()
    nearest = here if has_labs(here) else nearest_solution_dir(here)
    return nearest or (None if is_package() else GIVEN)


def written_labs(root: Path, files: Collection[str]) -> set[str]:
    """Return the labs in which one of these files, or its cell, is no longer the stub."""
    edited = [file for file in files if _is_edited(root, file)]
    unedited = [file for file in files if file not in edited]
    return labs_of([*edited, *files_in_cells(root, unedited)])


def files_in_cells(root: Path, files: Collection[str]) -> list[str]:
    """Return those of the files whose saved notebook cell counts instead, as it does for grading."""
    cells = {file for lab in labs_of(files) for file in counted_cells(root / lab, LABS[lab])}
    return [file for file in files if file in cells]


def labs_of(files: Collection[str]) -> set[str]:
    """Return the names of the labs to which files belong."""
    return {file.partition("/")[0] for file in files}


def _is_edited(root: Path, file: str) -> bool:
    text = read_text(root / file)
    if text is None:  # running an unreadable file reports the cause
        return (root / file).exists()
    return bool(text.strip()) and not is_handout_version(text, file)
