"""Compiled code that the nodes of one submission share, so that each source is compiled once.

Compiling a program, its annotations and the methods that Python generates for it, is half of the cost
of starting a node. A separate process imports the program once and records what Python compiles. It is
sandboxed like a node, and gets the names of the programs but nothing else about a test. The cluster
passes its result on to the nodes as opaque bytes, and a node loads them only after it has sandboxed
itself.

The cache therefore depends on the submission alone: even a forged one can do nothing that the submission's
own source could not do, and it cannot carry data from one node to another. Every node still executes its
modules itself. Inline nodes share a process, so they use `cache_in_process` instead.
"""

from __future__ import annotations

import collections
import dataclasses
import functools
import marshal
import re
import sys
import typing
import warnings
from collections.abc import Callable, Iterable
from contextlib import suppress
from importlib.util import source_hash
from types import CodeType
from typing import Any

from labs.node.handlers import handlers_of
from labs.node.hosts import load
from labs.node.messages import Message, codec_for

MAGIC = b"code:"  # the prefix that distinguishes a cache from a report

# A suite's app may load a student's file later than its own import, for example in `__init__`.
_LOAD_CALL = re.compile(rb'\bload\("(\w+/\w+\.py:\w+)"\)')

_Cache = dict[tuple[str, bytes], CodeType]  # by mode and file name, and by hash of the source
_Compile = Callable[..., CodeType]  # like `load.compile_source`


def record(programs: Iterable[str]) -> bytes:
    """Import the programs, and return a cache of the code that was compiled for them."""
    cache: _Cache = {}
    queue = list(programs)

    def compile_and_record(source: str | bytes, filename: str, mode: str = "exec") -> CodeType:
        code, warns = _compile_quietly(source, filename, mode)
        if not warns:  # otherwise each node compiles it, so that the student sees the warning
            cache[_key(source, filename, mode)] = code
        if isinstance(source, bytes):
            named = (name.decode() for name in _LOAD_CALL.findall(source))
            queue.extend(name for name in named if name not in queue)
        return code

    _compile_with(compile_and_record)
    preloaded = set(sys.modules)
    for program in queue:
        with suppress(Exception):  # the nodes will raise it again, and report it
            load.load(program)
    for module in load.lab_modules(
        [name for name in sys.modules if name not in preloaded]
    ).values():
        for thing in list(vars(module).values()):
            with suppress(Exception):
                if isinstance(thing, type) and load.is_defined_in(thing, module):
                    # These evaluate the class's annotations.
                    codec_for(thing) if issubclass(thing, Message) else handlers_of(thing)
    return MAGIC + marshal.dumps(cache)


def install(recorded: bytes) -> None:
    """Use the result of `record` in this process. Source that is not in it is compiled as usual."""
    cache: _Cache = marshal.loads(memoryview(recorded)[len(MAGIC) :])

    def look_up(source: str | bytes, filename: str, mode: str = "exec") -> CodeType:
        code = cache.get(_key(source, filename, mode))
        return code or load.compile_source(source, filename, mode)

    _compile_with(look_up)


def cache_in_process() -> Callable[[], None]:
    """Reuse the code that earlier runs in this process compiled, until the returned function is called."""

    def look_up(source: str | bytes, filename: str, mode: str = "exec") -> CodeType:
        code, warns = _compile_once(source, filename, mode)
        return load.compile_source(source, filename, mode) if warns else code

    return _compile_with(look_up)


def _compile_quietly(source: str | bytes, filename: str, mode: str) -> tuple[CodeType, bool]:
    """Return the code, and whether a warning was suppressed."""
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        return load.compile_source(source, filename, mode), bool(caught)


_compile_once = functools.lru_cache(maxsize=1024)(_compile_quietly)


def _compile_with(function: _Compile) -> Callable[[], None]:
    """Compile programs and generated methods with `function`, and return a function that undoes this."""

    def execute(source: str, *namespaces: Any) -> None:
        exec(function(source, "<string>"), *namespaces)

    def evaluate(source: str, *namespaces: Any) -> Any:
        return eval(function(source, "<string>", "eval"), *namespaces)

    def undo() -> None:
        load.SourceOnlyLoader.compiler = previous
        for module, name in hidden:
            vars(module).pop(name, None)

    previous, load.SourceOnlyLoader.compiler = load.SourceOnlyLoader.compiler, function
    hidden = {
        (dataclasses, "exec"): execute,
        (collections, "eval"): evaluate,
        (typing, "compile"): function,
    }
    for (module, name), replacement in hidden.items():
        setattr(module, name, replacement)  # a global of the module hides the builtin
    return undo


def _key(source: str | bytes, filename: str, mode: str) -> tuple[str, bytes]:
    return f"{mode} {filename}", source_hash(
        source if isinstance(source, bytes) else source.encode()
    )
