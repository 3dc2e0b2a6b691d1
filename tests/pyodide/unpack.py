"""A command that unpacks the book's Pyodide for `run.mjs`: `python -m tests.pyodide.unpack DIRECTORY`."""

from __future__ import annotations

import gzip
import shutil
import sys
from pathlib import Path

from book.browser.pack import LIBRARY, PACKAGES, RUNTIME, open_archive


def unpack(folder: Path) -> None:
    """Write Pyodide into `folder/pyodide/`, and the packages that suites import into `folder/packages/`."""
    target = folder / "pyodide"
    target.mkdir(parents=True)
    for file in (*RUNTIME.glob("pyodide.*.gz"), RUNTIME / LIBRARY):
        (target / file.stem).write_bytes(gzip.decompress(file.read_bytes()))
    shutil.copy(RUNTIME / "pyodide.js", target / "pyodide.mjs")
    shutil.copy(RUNTIME / "lock.json", target / "pyodide-lock.json")
    for name in (PACKAGES, "networkx.zip"):
        with open_archive(name) as archive:
            archive.extractall(folder / "packages")


if __name__ == "__main__":
    unpack(Path(sys.argv[1]))
