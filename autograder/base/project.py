"""Paths and commands that depend on how the course was installed: as a clone, a handout or a package."""

from __future__ import annotations

import sys
from importlib.machinery import PathFinder
from pathlib import Path

from autograder.base.catalog import GIVEN, REPOSITORY
from autograder.base.shell import quote, quote_path

METADATA_FILES = ("LICENSE", "pyproject.toml", "requirements.txt")
ENTRY_MODULE = "pytest_distributed_systems_course.py"  # beside the packages in every installation
METADATA_DIR = REPOSITORY / "autograder" / "_metadata"


def metadata_path(name: str) -> Path:
    """Return the path of a file such as `LICENSE` or `pyproject.toml` (see `METADATA_FILES`).

    A handout has these files at its top level, and an installed package in `METADATA_DIR`. A clone
    has both: `METADATA_DIR` holds the pinned versions, and symbolic links to the other files.
    """
    top_level, packaged = REPOSITORY / name, METADATA_DIR / name
    if name == "requirements.txt" and packaged.is_file():
        return packaged  # a clone's top-level file also installs the course
    return top_level if top_level.is_file() else packaged


def is_package() -> bool:
    """Return whether the code runs from an installed package rather than a clone or handout."""
    return not (REPOSITORY / METADATA_FILES[1]).is_file()


def install_command(*packages: str) -> str:
    """Return the command that adds packages to this environment, which need not be activated."""
    python = quote_path(sys.executable)
    # After `importlib.util.find_spec("pip")`, importing setuptools fails on Python 3.11.
    has_pip = PathFinder.find_spec("pip")
    pip = f"{python} -m pip install" if has_pip else f"uv pip install --python {python}"
    pins = [] if is_package() else ["-c", quote_path(metadata_path("requirements.txt"))]
    return " ".join([pip, *map(quote, packages), *pins])


def default_solution_dir() -> Path | None:
    """Return `solutions/` if it exists, otherwise the student's `labs/`, or None if there is neither."""
    solutions, local_labs = REPOSITORY / "solutions", Path("labs")
    if solutions.is_dir():
        return solutions
    if local_labs.is_dir():
        return local_labs
    return None if is_package() else GIVEN
