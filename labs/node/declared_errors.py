"""The error classes that programs declare, and the choice of a class for an error reply.

A reply carries only a code, and a process may have several classes for it. Two programs can pick the
same number, a notebook can import a file again, and inline nodes have their own copies of each module.
The error must match every one of these that its receiver can name in an `except` clause. It must not
match another node's or an earlier run's classes, which would make a run depend on its host.
"""

from __future__ import annotations

import functools
import sys
from contextvars import ContextVar
from types import ModuleType
from typing import Any, NamedTuple
from weakref import WeakKeyDictionary, ref

ErrorClass = type[Any]  # a subclass of `RPCError`, whose module imports this one
_PLAIN_TEXT = {"__str__": Exception.__str__, "__repr__": Exception.__repr__}


class _Origin(NamedTuple):
    module: ref[ModuleType] | None
    in_node: bool


_origins: WeakKeyDictionary[ErrorClass, _Origin] = WeakKeyDictionary()
# The classes of the cluster's node that is running. It is None in tests, notebooks and services.
_node_classes: ContextVar[list[ErrorClass] | None] = ContextVar("node_classes", default=None)


def declare(cls: ErrorClass) -> None:
    """Register a class. It replaces its earlier definition, as when a notebook's cell runs again."""
    module, node_classes = sys.modules.get(cls.__module__), _node_classes.get()
    origin = _Origin(ref(module) if module else None, node_classes is not None)
    for earlier, earlier_origin in _declarations():
        if earlier_origin == origin and earlier.__qualname__ == cls.__name__ == cls.__qualname__:
            del _origins[earlier]
    _origins[cls] = origin
    if node_classes is not None:
        node_classes.append(cls)


def enter_node() -> None:
    """Make the current context a new node's, which starts with the classes of the loaded modules."""
    _node_classes.set([cls for cls, origin in _declarations() if _is_loaded(cls, origin)])


def class_for(code: int) -> ErrorClass | None:
    """Return the class as which the running program receives an error, if it has declared one."""
    classes: list[type] = [
        cls for cls, origin in _declarations() if cls.code == code and _is_visible(cls, origin)
    ]
    return _combine(*reversed(classes)) if classes else None


def _declarations() -> list[tuple[ErrorClass, _Origin]]:
    classes = (each() for each in _origins.keyrefs())  # a copy, because nodes may be threads
    return [(cls, origin) for cls in classes if cls and (origin := _origins.get(cls))]


def _is_visible(cls: ErrorClass, origin: _Origin) -> bool:
    node_classes = _node_classes.get()
    if node_classes is None:
        return not origin.in_node
    return cls in node_classes or _is_loaded(cls, origin)


def _is_loaded(cls: ErrorClass, origin: _Origin) -> bool:
    module = sys.modules.get(cls.__module__)
    return module is not None and origin.module == ref(module)


@functools.lru_cache(maxsize=16)
def _combine(newest: ErrorClass, *others: ErrorClass) -> ErrorClass:
    """Return a class that all of these catch, which is normally `newest` itself.

    A class's own `__str__` and `__repr__` are overridden, as they may need attributes that a reply lacks.
    """
    if not others and all(getattr(newest, name) is plain for name, plain in _PLAIN_TEXT.items()):
        return newest
    namespace = {"__module__": newest.__module__, **_PLAIN_TEXT}
    return type(newest.__name__, (newest, *others), namespace)
