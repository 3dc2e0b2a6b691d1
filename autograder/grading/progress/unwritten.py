"""The stubs that remain in a student's files, which are found without running or parsing them."""

from __future__ import annotations

import re
from collections.abc import Iterable
from pathlib import Path

from autograder.grading.validation import file_problem

_STUB = re.compile(r"(?m)^[ \t]*raise NotImplementedError\(\s*[\"']([\w.]+) is not implemented")


def stubs_in(source: str) -> dict[str, int]:
    """Return the line of each stub's `raise`, by a name such as "Log.vote"."""
    return {m[1]: source.count("\n", 0, m.start()) + 1 for m in _STUB.finditer(source)}


def find_stubs(root: Path, files: Iterable[str]) -> dict[str, int]:
    """Return the line of each stub in these files, by a name such as "raft/log.py:Log.vote"."""
    readable = (file for file in files if not file_problem(root, file))
    texts = {file: (root / file).read_text("utf-8", errors="replace") for file in readable}
    return {
        f"{file}:{name}": line for file in texts for name, line in stubs_in(texts[file]).items()
    }
