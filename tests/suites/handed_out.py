"""A check that a suite test reads only the files that a student of its lab has."""

from __future__ import annotations

import sys
from collections.abc import Iterator
from contextlib import contextmanager
from functools import cache
from importlib.util import source_from_cache
from pathlib import Path
from unittest.mock import patch

from autograder.base.catalog import LABS, REPOSITORY
from autograder.course.distribution import export

_DIRECTORIES = tuple(f"{REPOSITORY / name}/" for name in ("autograder", "labs", "solutions"))


@contextmanager
def watching_files() -> Iterator[set[Path]]:
    """Yield a set that, after the block, holds the project's files that this process opened in it."""
    files, opened = set[Path](), _opened_files()
    opened.clear()
    yield files
    paths = {Path(source_from_cache(name) if name.endswith(".pyc") else name) for name in opened}
    files.update(filter(Path.is_file, paths))


def require_handed_out(files: set[Path], lab: str) -> None:
    """Fail unless each of the files is in the lab's handout or solution."""
    missing = sorted(map(str, files - _students_files(lab)))
    assert not missing, f"a handout of only {lab} lacks {missing}"


@cache
def _students_files(lab: str) -> set[Path]:
    # `make stubs` checks the stubs and notebooks, which needs more than the grader's packages.
    with patch.multiple(export, _check_stubs=lambda: None, missing_for_notebooks=lambda _: ""):
        handout = {REPOSITORY / path for path in export._handout_files([LABS[lab]])}
    return handout | {REPOSITORY / "solutions" / file for file in LABS[lab].files}


@cache
def _opened_files() -> set[str]:
    """Return a set that collects the names from now on. Python cannot remove an audit hook."""
    opened = set[str]()

    def record(event: str, arguments: tuple[object, ...]) -> None:
        if event == "open" and (name := str(arguments[0])).startswith(_DIRECTORIES):
            opened.add(name)

    sys.addaudithook(record)
    return opened
