"""Imports of an instructor's tests from a directory that is not on `sys.path`."""

from __future__ import annotations

import hashlib
import importlib
import sys
import threading
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from importlib.abc import Loader
from importlib.machinery import ModuleSpec
from pathlib import Path
from types import ModuleType

from labs.node.hosts.load import empty_package, swap_modules

_IMPORT_LOCK = threading.RLock()


def read_sources(directory: str | Path) -> dict[str, bytes]:
    """Return a directory's test modules and their helpers by file name. "" means no directory."""
    paths = sorted(Path(directory).glob("[!.]*.py")) if directory else []
    return {path.name: path.read_bytes() for path in paths}


def digest(directory: Path) -> str:
    """Return a hash that changes whenever one of the directory's Python files does."""
    return hashlib.sha256(repr(read_sources(directory)).encode()).hexdigest()


def load(path: Path, lab: Path | None = None) -> ModuleType:
    """Import a test module, as part of a package in which it can import its neighbors.

    The package's name depends on the files' contents, so a long-running process such as the
    formgrader notices edits. No bytecode is cached, because Python can miss a quick edit.

    Args:
        path: The module's file.
        lab: The directory of the own lab that the module tests. The module can then import that
            lab's files as a node does, for example as `election.messages`.
    """
    places = dict.fromkeys([path.parent, lab or path.parent])
    identity = "".join(f"{place}{digest(place)}" for place in places).encode(errors="replace")
    name = f"instructor_tests_{hashlib.sha256(identity).hexdigest()[:16]}"
    with _IMPORT_LOCK:
        if name not in sys.modules:
            sys.modules[name] = empty_package(name)
            vars(sys.modules[name]).update(__path__=[*map(str, places)], FINAL_CHECKS=bool(lab))
            importlib.invalidate_caches()
        before, sys.dont_write_bytecode = sys.dont_write_bytecode, True
        try:
            with _Alias(lab.name, name).installed() if lab else nullcontext():
                return importlib.import_module(f"{name}.{path.stem}")
        finally:
            sys.dont_write_bytecode = before


class _Alias(Loader):
    """A second name for a package. It is temporary, because inline nodes need it for their own files."""

    def __init__(self, alias: str, package: str) -> None:
        self._alias, self._package = alias, package

    @contextmanager
    def installed(self) -> Iterator[None]:
        earlier = self._modules()
        swap_modules(earlier, {})
        sys.meta_path.insert(0, self)
        try:
            yield
        finally:
            sys.meta_path.remove(self)
            swap_modules(self._modules(), earlier)

    def find_spec(self, name: str, path: object, target: object = None) -> ModuleSpec | None:
        return ModuleSpec(name, self) if self._covers(name) else None

    def exec_module(self, module: ModuleType) -> None:
        actual = self._package + module.__name__.removeprefix(self._alias)
        sys.modules[module.__name__] = importlib.import_module(actual)

    def _covers(self, name: str) -> bool:
        return name.partition(".")[0] == self._alias

    def _modules(self) -> dict[str, ModuleType]:
        return {name: module for name, module in sys.modules.copy().items() if self._covers(name)}
