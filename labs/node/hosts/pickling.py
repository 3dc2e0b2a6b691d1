"""Pickling of a node class and its options for another process.

A class from a file is pickled by name, along with the file's location. A class from a notebook has no
file, so dill pickles it by value. Its annotations are resolved first, because the names in them would
be undefined in the other process.
"""

from __future__ import annotations

import contextlib
import importlib.machinery
import importlib.util
import inspect
import os
import sys
import typing
from collections.abc import Iterator
from types import FunctionType, ModuleType
from typing import Any, NamedTuple

import dill

from labs.node.hosts import load

# The attribute in which msgspec caches a dataclass's type information. The other process
# rebuilds it.
_MSGSPEC_CACHE = "__msgspec_cache__"


class Pickled(NamedTuple):
    """A pickled object and the state needed to load it, in the order that `unpack` applies them."""

    folder: str  # the working directory
    path: list[str]  # Python's module search path
    packages: dict[str, list[str]]  # the packages from `load.prepare`, and their directories
    files: dict[str, str]  # the files of modules that cannot be imported by name
    content: bytes


def pack(content: object) -> Pickled:
    """Pickle classes, instances and plain data. dill may raise an exception for anything else."""
    modules = list(sys.modules.items())
    packages = {name: list(m.__path__) for name, m in modules if load.is_lab_package(m)}
    _prepare_for_pickling(sys.modules["__main__"])
    files = _unimportable_modules(content)
    return Pickled(os.getcwd(), sys.path[:], packages, files, dill.dumps(content, recurse=True))


def unpack(parcel: Pickled) -> Any:
    """Restore the sender's import state in this process and return the pickled object."""
    os.chdir(parcel.folder)
    sys.path[:] = parcel.path
    for name, folders in parcel.packages.items():
        load.package(name).__path__ = folders
    for name, file in parcel.files.items():
        _load_module(name, file)
    return dill.loads(parcel.content)


def _unimportable_modules(content: object) -> dict[str, str]:
    """Return the files of the modules in `content` that are in no package and not on `sys.path`."""
    names = dict.fromkeys(cls.__module__ for cls in _classes_in(content))
    modules = {name: sys.modules[name] for name in names if name in sys.modules}
    files = {name: _file_of(module) for name, module in modules.items()}
    return {name: file for name, file in files.items() if file is not None}


def _classes_in(content: object) -> Iterator[type]:
    """Yield the classes in `content`, and the classes of the instances in it."""
    if isinstance(content, dict):
        content = tuple(content.values())
    if isinstance(content, list | tuple):
        for part in content:
            yield from _classes_in(part)
    else:
        yield content if isinstance(content, type) else type(content)


def _file_of(module: ModuleType) -> str | None:
    """Return the file of a module that was loaded by path, or None if it can be imported."""
    name, file = module.__name__, getattr(module, "__file__", None)
    if name == "__main__" or file is None or "." in name:
        return None
    spec = importlib.machinery.PathFinder.find_spec(name)
    return None if spec is not None and spec.origin == file else os.path.abspath(file)


def _load_module(name: str, file: str) -> None:
    """Load a module from its file, under the name that it has in the sending process."""
    spec = importlib.util.spec_from_file_location(name, file)
    if spec is not None and spec.loader is not None:
        sys.modules[name] = module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)


def _prepare_for_pickling(module: ModuleType) -> None:
    """Prepare a module's functions and classes to be pickled by value."""
    for thing in list(vars(module).values()):
        if isinstance(thing, FunctionType | type) and thing.__module__ == module.__name__:
            _resolve_annotations(thing)
        if isinstance(thing, type) and thing.__module__ == module.__name__:
            if _MSGSPEC_CACHE in vars(thing):
                delattr(thing, _MSGSPEC_CACHE)
            for method in vars(thing).values():
                _resolve_annotations(method)


def _resolve_annotations(thing: object) -> None:
    """Replace string annotations with their values, unless they cannot be evaluated."""
    if isinstance(thing, FunctionType | type):
        with contextlib.suppress(Exception):
            hints = typing.get_type_hints(thing, include_extras=True)
            thing.__annotations__ = {name: hints[name] for name in inspect.get_annotations(thing)}
