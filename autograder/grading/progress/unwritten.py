"""The signs of unwritten code in a student's files: remaining stubs, and names that are not used yet."""

from __future__ import annotations

import ast
import re
from collections.abc import Collection, Iterable, Iterator
from pathlib import Path

from autograder.grading.sources import parse, read_source

_STUB = re.compile(r"(?m)^[ \t]*raise NotImplementedError\(\s*[\"']([\w.]+) is not implemented")


def stubs_in(source: str) -> dict[str, int]:
    """Return the line of each stub's `raise`, by a name such as "Log.vote"."""
    return {m[1]: source.count("\n", 0, m.start()) + 1 for m in _STUB.finditer(source)}


def find_stubs(root: Path, files: Iterable[str]) -> dict[str, int]:
    """Return the line of each stub in these files, by a name such as "raft/log.py:Log.vote"."""
    texts = {file: read_source(root, file) for file in files}
    return {
        f"{file}:{name}": line for file in texts for name, line in stubs_in(texts[file]).items()
    }


def may_use(root: Path, files: Iterable[str], names: Collection[str]) -> bool:
    """Return whether the code in these files reads one of the names, or cannot be parsed.

    Imports and annotations don't count, because a stub comes with those.
    """
    trees = (parse(read_source(root, file)) for file in files)
    return any(tree is None or any(name in names for name in _names_read(tree)) for tree in trees)


def _names_read(tree: ast.AST) -> Iterator[str]:
    pending = [tree]
    while pending:
        node = pending.pop()
        annotations = [getattr(node, field, None) for field in ("annotation", "returns")]
        pending += [child for child in ast.iter_child_nodes(node) if child not in annotations]
        match node:
            case ast.Name(name, ast.Load()) | ast.Attribute(_, name, ast.Load()):
                yield name
