"""The files on which a test's result depends. An edit of any other file leaves the result current.

A pass depends on the lab files that its nodes have loaded, and on the modules that those import. For
example, a test that starts only `kv/server.py` stays passed while the student writes `kv/clerk.py`.

A failure depends on the whole program, because a file that is missing or has a syntax error never loads.
"""

from __future__ import annotations

import ast
import functools
import re
from collections.abc import Iterable, Iterator

from autograder.base.verdict import TestVerdict, Verdict
from autograder.grading.progress.changes import Files
from autograder.grading.sources import parse

_COMPUTED_IMPORT = re.compile(r"\b(?:importlib|__import__|runpy)\b")


def used_files(test: TestVerdict, loaded: Iterable[str], program: Files) -> list[str]:
    """Return the files of `program` on which a result depends, or all of them if that is unknown."""
    pending = [*loaded] if test.verdict is Verdict.PASS else []
    used: set[str] = set()
    while pending:
        if (file := pending.pop()) in program and file not in used:
            used.add(file)
            imported = _imported_files(file, program[file])
            pending += program if imported is None else imported
    return sorted(used or program)


@functools.lru_cache(maxsize=256)  # most tests load the same files
def _imported_files(file: str, text: str) -> tuple[str, ...] | None:
    """Return the paths that a file's imports may refer to, or None if it computes a module's name."""
    if _COMPUTED_IMPORT.search(text):
        return None
    names = (name.removeprefix("labs/").split("/") for name in _imported_names(file, text))
    modules = ("/".join(name[: end + 1]) for name in names for end in range(1, len(name)))
    return tuple(module + suffix for module in modules for suffix in (".py", "/__init__.py"))


def _imported_names(file: str, text: str) -> Iterator[str]:
    """Yield each absolute name that a file imports, such as "kv/messages/Get"."""
    tree = parse(text)
    for node in ast.walk(tree) if tree else ():
        match node:
            case ast.Import(names):
                yield from (each.name.replace(".", "/") for each in names)
            case ast.ImportFrom(module, names, level):
                package = file.split("/")[:-level] if level else []
                package += module.split(".") if module else []
                yield from ("/".join([*package, each.name]) for each in names)
