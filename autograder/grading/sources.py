"""Reading and parsing of a student's untrusted source files, which are never run here."""

from __future__ import annotations

import ast
import os
import re
import warnings
from collections.abc import Iterable
from pathlib import Path

from autograder.grading.validation import file_problem

_MAX_FILES = 100  # that are read in each lab's directory
_IMPORTED = re.compile(r"^[ \t]*(?:from|import) +(?:labs\.)?(\w{1,100})", re.MULTILINE)
_NOT_LABS = "node", "labs", "autograder"
_UNPARSABLE = SyntaxError, ValueError, RecursionError, MemoryError


def read_source(root: Path, file: str) -> str:
    """Return a file's text, or "" if it is missing or not safe to read."""
    try:
        return "" if file_problem(root, file) else (root / file).read_text("utf-8-sig", "replace")
    except OSError:
        return ""


def read_program(root: Path, labs: Iterable[str]) -> dict[str, str]:
    """Return the text of each module of these labs and of the labs that they import, except tests."""
    sources: dict[str, str] = {}
    names = list(dict.fromkeys(labs))
    for lab in names:  # the list grows
        paths = (path.relative_to(root) for path in (root / lab).rglob("*.py"))
        for file in sorted(path.as_posix() for path in paths if is_module(path))[:_MAX_FILES]:
            sources[file] = read_source(root, file)
            imported = set(_IMPORTED.findall(sources[file])).difference(names, _NOT_LABS)
            names += sorted(name for name in imported if os.path.isdir(root / name))
    return sources


def is_module(path: Path) -> bool:
    """Return whether a program could import a file in a solution directory, and it is not a test."""
    is_test = path.name.startswith("test_") or path.name.endswith("_test.py")
    is_importable = all(part.isidentifier() for part in (*path.parent.parts, path.stem))
    return path.suffix == ".py" and is_importable and not is_test


def parse(text: str) -> ast.Module | None:
    """Return the syntax tree of a file's text, or None if it has none. The tests report the reason."""
    try:
        return _parse(text)
    except _UNPARSABLE:
        return None


def syntax_error(file: str, text: str) -> str:
    """Describe a file's syntax error, as in "kv/clerk.py:12: invalid syntax", or return ""."""
    try:
        _parse(text)
    except _UNPARSABLE as error:
        if isinstance(error, SyntaxError) and error.lineno:
            return f"{file}:{error.lineno}: {error.msg}"
    return ""


def _parse(text: str) -> ast.Module:
    with warnings.catch_warnings(action="ignore"):
        return ast.parse(text)
