"""Imports of lab modules in a notebook's cells, such as `from kv.server import KVServer`.

The labs' parent directory does not become an import root, as it does for a node. Under nbgrader it is
the student's home, which may also contain their installed packages.
"""

from __future__ import annotations

import functools
import importlib
import sys
from importlib.machinery import FileFinder
from pathlib import Path
from typing import Any

from autograder.base.catalog import GIVEN, LABS, own_files
from autograder.grading.notebook.file_sync import find_lab, read_text
from labs.node.hosts import load


class LabImports:
    """An IPython callback that forgets the labs' modules whenever one of their files has changed."""

    def __init__(self, directories: dict[str, Path]) -> None:
        self._directories = directories
        self._sources: dict[str, str | None] = {}

    def __call__(self, _cell: object = None) -> None:
        files = (path for each in self._directories.values() for path in each.glob("*.py"))
        sources = {str(path): read_text(path) for path in files}
        if sources == self._sources:
            return
        load.unload_lab_modules()
        for file in {*sources, *self._sources}:  # as imported by a plain `import server`
            if getattr(sys.modules.get(Path(file).stem), "__file__", None) == file:
                del sys.modules[Path(file).stem]
        self._sources = sources
        free = LABS.keys() - sys.modules.keys()
        is_given = any(each.parent == GIVEN for each in self._directories.values())
        load.prepare([str(GIVEN)] * is_given, str(GIVEN), own_files(), free)
        for lab in free:
            path = str(self._directories[lab])
            # Bytecode would hide an edit that keeps the file's size and falls in the same second.
            sys.path_importer_cache[path] = FileFinder(path, (load.SourceOnlyLoader, [".py"]))
            package = load.package(lab)
            package.__path__.append(path)
            if f"{lab}/{lab}.py" in own_files():
                vars(package)["__getattr__"] = functools.partial(_from_main_module, lab)


def _from_main_module(lab: str, name: str) -> object:
    """Support `from lock import Lock`, although the package `lock` hides the file `lock.py`."""
    if not name[:1].isupper():  # such as a module that is about to be imported
        raise AttributeError(f"module {lab!r} has no attribute {name!r}")
    return getattr(importlib.import_module(f"{lab}.{lab}"), name)


def install_imports(shell: Any, folder: Path) -> None:
    """Make the labs importable, if `folder` is a lab's directory or contains one."""
    # A released notebook imports the provided `mapreduce` before its setup cell.
    if str(GIVEN) in sys.path:
        load.swap_modules([name for name in sys.modules if name.partition(".")[0] in LABS], {})
    lab = find_lab(folder)
    directories = {name: (folder.parent if lab else folder) / name for name in LABS}
    imports = LabImports(directories | ({lab.name: folder} if lab else {}))
    for earlier in [*shell.events.callbacks["pre_run_cell"]]:
        if isinstance(earlier, LabImports):
            shell.events.unregister("pre_run_cell", earlier)
    shell.events.register("pre_run_cell", imports)
    imports()
