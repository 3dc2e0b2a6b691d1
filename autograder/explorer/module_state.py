"""Detection of module-level state, which would leak into the next run if its module were reused."""

from __future__ import annotations

import enum
import random
from collections import deque
from collections.abc import Callable, Mapping
from functools import cached_property, partial
from types import BuiltinMethodType, CellType, FunctionType, ModuleType
from typing import Any

# Instances of the classes from these packages are immutable, or at least hold no state of a program.
_STATELESS_PACKAGES = {
    "__future__", "_abc", "_struct", "datetime", "decimal", "fractions", "msgspec", "operator",
    "pathlib", "re", "types", "typing",
}  # fmt: skip
_STATELESS_BUILTINS = {
    "NoneType", "bool", "bytes", "complex", "ellipsis", "float", "getset_descriptor", "int",
    "member_descriptor", "object", "range", "str",
}  # fmt: skip
# A named tuple's field; a logger, which cannot affect a run; a table whose entries die with the run.
_STATELESS_CLASSES = "_tuplegetter", "Logger", "RootLogger", "WeakKeyDictionary"
# The functions that compute annotations since Python 3.14. Their closure is a class's whole namespace.
_ANNOTATORS = "__annotate__", "__annotate_func__"
_EMPTY = CellType()
_address = object.__hash__  # the inline host replaces `id` inside nodes


class Snapshot:
    """A copy of the mutable values that a module's globals, classes and functions refer to.

    Attributes:
        is_complete: False if the module holds an object whose changes cannot be detected, such as
            an iterator or a cache.
    """

    def __init__(self, module: ModuleType) -> None:
        self.is_complete = True
        self._module = module.__name__
        self._copies: list[tuple[Callable[[], object], object]] = []
        self._seen: dict[int, object] = {}
        self._add_attributes(module)
        self._seen.clear()

    def has_changed(self) -> bool:
        """Return whether any value differs from its copy."""
        return any(read() != copy for read, copy in self._copies)

    def _watch(self, read: Callable[[], Any]) -> None:
        copy = read()
        self._copies.append((read, copy))
        for value in copy.values() if isinstance(copy, dict) else copy:
            self._add(value)

    def _add_attributes(self, owner: object) -> None:
        self._watch(partial(_without_dunders, vars(owner)))

    def _add(self, value: Any) -> None:
        if _is_stateless(value) or _address(value) in self._seen:
            return
        self._seen[_address(value)] = value
        if isinstance(value, type | FunctionType):
            self._add_definition(value)
        elif isinstance(value, dict | list | set | deque | bytearray):
            self._watch(partial(dict if isinstance(value, dict) else list, value))
        elif (parts := _parts(value)) is not None:
            for part in parts:
                self._add(part)
        else:
            self.is_complete = False

    def _add_definition(self, value: type | FunctionType) -> None:
        if value.__module__ != self._module:
            return  # it belongs to the snapshot of another module, or to a library
        if isinstance(value, FunctionType):
            self._add((value.__defaults__, *(value.__kwdefaults__ or {}).values()))
            self._watch(vars(value).copy)
            if value.__closure__:
                self._watch(partial(_closure_values, value))
        elif not issubclass(value, enum.Enum):
            self._add_attributes(value)


def _is_stateless(value: object) -> bool:
    cls = type(value)
    if cls.__module__ == "builtins":
        return cls is ModuleType or cls.__name__ in _STATELESS_BUILTINS
    package = cls.__module__.partition(".")[0]
    if cls.__name__ in _STATELESS_CLASSES:
        return True
    is_library_object = package in _STATELESS_PACKAGES and cls.__name__ != "SimpleNamespace"
    return isinstance(value, enum.Enum) or (is_library_object and not isinstance(value, type))


def _parts(value: Any) -> list[object] | None:
    """Return the values inside an immutable object, or None if the object may be mutable."""
    if isinstance(value, tuple | frozenset):
        return [*value]
    if isinstance(value, BuiltinMethodType):  # such as `[1, 2, 3].pop`
        owner = value.__self__
        return [] if owner is vars(random)["_inst"] else [owner]  # each run seeds that one
    if isinstance(value, property):
        return [value.fget, value.fset]
    if isinstance(value, staticmethod | classmethod):
        return [value.__func__]
    if isinstance(value, cached_property):
        return [value.func]
    if getattr(getattr(type(value), "__dataclass_params__", None), "frozen", False):
        return [getattr(value, name, None) for name in value.__dataclass_fields__]
    return None


def _without_dunders(namespace: Mapping[str, object]) -> dict[str, object]:
    """Copy a namespace, except for Python's own data such as `__annotations__`. Methods are kept."""
    return {
        name: value
        for name, value in namespace.items()
        if name[-2:] != "__" or (type(value) is FunctionType and name not in _ANNOTATORS)
    }


def _closure_values(function: FunctionType) -> list[object]:
    return [cell.cell_contents for cell in function.__closure__ or () if cell != _EMPTY]
