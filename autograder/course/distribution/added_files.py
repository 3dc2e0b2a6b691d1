"""The choice among the files that an instructor adds to a lab.

A helper module and a spare solution look alike, and either may have any name. But a lab refers to the
files that its students need. So an added file goes to students only if one of their files *names* it:

- text names a file by its relative path, or all files of a directory by a path such as `data/`;
- code names a module by importing it, or any file by a path in a string.

Comments, docstrings, outputs and the regions that nbgrader removes name nothing.
"""

from __future__ import annotations

import ast
import os
import re
import warnings
from collections.abc import Collection, Iterator, Mapping
from pathlib import Path, PurePosixPath

from autograder.grading.notebook import cells

_PRIVATE_REGION = re.compile(r"BEGIN (SOLUTION|HIDDEN TESTS|MARK SCHEME).*?END \1", re.DOTALL)
_IMPORT = re.compile(
    r"^[ \t]*(?:from +(?P<package>[\w.]+) +)?import +(?P<names>\([^)]*\)|[^#\n]*)", re.MULTILINE
)
_OF_TOOLS = re.compile(r"__pycache__|\.\w+_cache|\.git|\.DS_Store|.+\.egg-info")
_MAX_TEXT_BYTES = 32 << 20


def files_in(directory: Path) -> list[str]:
    """Return the relative paths of the files under a directory, except those of tools such as Git."""
    found = []
    for top, directories, names in os.walk(directory):
        directories[:] = [
            name
            for name in directories
            if not _OF_TOOLS.fullmatch(name) and not os.path.exists(Path(top, name, "pyvenv.cfg"))
        ]
        found += [Path(top, name) for name in names if not _OF_TOOLS.fullmatch(name)]
    return sorted(path.relative_to(directory).as_posix() for path in found)


def read_start(file: Path) -> bytes:
    """Return the part of a file that is searched for names. A broken link is empty."""
    if not file.is_file():
        return b""
    with file.open("rb") as opened:
        return opened.read(_MAX_TEXT_BYTES)


def unnamed_files(
    lab: str,
    files: Mapping[str, bytes],
    roots: Collection[str],
    originals: Mapping[str, bytes] | None = None,
) -> list[str]:
    """Return the files that `roots` do not name, directly or through other files.

    Args:
        lab: The name of the lab's directory, with which paths and imports may begin.
        files: The contents of the directory by relative path.
        roots: The files that students get in any case.
        originals: The course's own versions of the roots. Only an instructor's lines count, because
            ours also mention files that students create, such as a zip of their solution.
    """
    ours = {line for item in (originals or {}).items() for line in _lines(*item)}
    waiting = [name for name in files if name in roots]
    unnamed = [name for name in files if name not in roots]
    for name in waiting:  # the list grows
        text = "\n".join(line for line in _lines(name, files[name]) if line not in ours)
        modules = set(_imported_modules(text, lab))
        named = [each for each in unnamed if _is_named(PurePosixPath(each), text, modules, lab)]
        waiting += named
        unnamed = [each for each in unnamed if each not in named]
    return unnamed


def _lines(name: str, data: bytes) -> list[str]:
    """Return the lines of a file that can name another."""
    try:
        if name.endswith(".py"):
            return list(_imports_and_strings(data))
        if name.endswith(".ipynb"):
            sources = (cell.source for cell in cells.parse(data).cells)
            return [line for each in sources for line in _PRIVATE_REGION.sub("", each).splitlines()]
    except (SyntaxError, ValueError, cells.InvalidNotebook):
        return []
    return data.decode(errors="replace").splitlines() if name.endswith(".md") else []


def _imports_and_strings(code: bytes) -> Iterator[str]:
    with warnings.catch_warnings(action="ignore"):
        nodes = list(ast.walk(ast.parse(code)))
    docstrings = {node.value for node in nodes if isinstance(node, ast.Expr)}
    for node in nodes:
        match node:
            case ast.Import() | ast.ImportFrom():
                yield ast.unparse(node)
            case ast.Constant(str(text)) if node not in docstrings:
                yield from text.splitlines()


def _imported_modules(text: str, lab: str) -> Iterator[str]:
    """Yield the modules that a text may import, and their packages, as paths without a suffix."""
    for statement in _IMPORT.finditer(text):
        for name in re.findall(r"[\w.]+", statement["names"]):
            dotted = f"{statement['package'] or ''}.{name}".lstrip(".")
            parts = dotted.removeprefix("labs.").removeprefix(f"{lab}.").split(".")
            yield from ("/".join(parts[:end]) for end in range(1, len(parts) + 1))


def _is_named(file: PurePosixPath, text: str, modules: Collection[str], lab: str) -> bool:
    module = file.parent if file.stem == "__init__" else file.with_suffix("")
    if file.suffix == ".py" and str(module) in modules:
        return True
    directories = (f"{directory}/" for directory in file.parents[:-1])
    paths = "|".join(map(re.escape, [str(file), *directories]))
    start = rf"(?<![\w.-])(?<![\w.]/)(?:\./|(?:labs/)?{lab}/)?"
    return re.search(rf"{start}(?:{paths})(?![\w~/-]|\.\w)", text) is not None
