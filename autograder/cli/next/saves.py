"""The saves of a student's editor or notebook, for the live terminal."""

from __future__ import annotations

import os
from collections.abc import AsyncIterator
from contextlib import aclosing
from pathlib import Path

import watchfiles

from autograder.base.catalog import LABS
from autograder.grading.notebook.file_sync import counted_cells
from autograder.grading.sources import is_module, read_program

_QUIET_MS = 15  # after the last event of a save, which may consist of a write and two renames


async def saves(root: Path) -> AsyncIterator[set[str]]:
    """Yield the modules that each save affects, such as "kv/server.py". For a notebook, that may be none.

    Directories are watched, and not files, because many editors save by renaming a new file.
    """
    root = root.resolve()  # macOS reports real paths
    cells = {lab.name: counted_cells(root / lab.name, lab) for lab in LABS.values()}
    while True:
        modules = read_program(root, LABS)
        directories = {root, *(root / lab for lab in LABS), *((root / m).parent for m in modules)}
        events = watchfiles.awatch(
            *filter(os.path.isdir, directories), watch_filter=None, step=_QUIET_MS, recursive=False
        )
        async with aclosing(events):
            async for changes in events:
                paths = {Path(path) for _, path in changes}
                names = {path.relative_to(root) for path in paths if path.is_relative_to(root)}
                files = {name.as_posix() for name in names if name.parent.parts and is_module(name)}
                notebooks = {name.parts[0] for name in names if name.suffix == ".ipynb"}
                for lab in notebooks & LABS.keys():
                    old, cells[lab] = cells[lab], counted_cells(root / lab, LABS[lab])
                    files |= {file for file, _ in old.items() ^ cells[lab].items()}
                moved = {n for n in names if root / n in directories or _is_package(root / n)}
                if files or notebooks or moved:
                    yield files | {f"{name.as_posix()}/" for name in moved}
                if moved:  # a new directory needs a new watch
                    break


def _is_package(path: Path) -> bool:
    return path.name.isidentifier() and not path.name.startswith("__") and os.path.isdir(path)
