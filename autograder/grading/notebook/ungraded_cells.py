"""Skipping of a lab notebook's ungraded cells under nbgrader's Validate, which blocks Jupyter.

This happens in the kernel, so it needs no configuration. A kernel receives a cell without its metadata,
and therefore recognizes the cell by its text in the saved notebook.
"""

from __future__ import annotations

import re
from contextlib import suppress
from pathlib import Path
from typing import Any

from autograder.grading.notebook.cells import Cell, InvalidNotebook, check_id, parse
from autograder.grading.notebook.file_sync import find_lab
from autograder.grading.notebook.kernel import is_validating
from autograder.grading.notebook.magics import split_header

_SLOW_CALL = re.compile(r"\b(?:check|demo|explore|play)\(")
_OUR_IMPORT = re.compile(r"from autograder\.notebook import [^(;]+")  # later cells may need it


def skip_when_validating(shell: Any, folder: Path) -> None:
    """Make IPython skip the ungraded cells, if Validate has started it in a lab's directory."""
    if not (is_validating() and find_lab(folder)):
        return
    skipped = _skipped_sources(folder)

    def transform(lines: list[str]) -> list[str]:
        is_skipped = "".join(lines).strip() in skipped
        return [line for line in lines if not is_skipped or _OUR_IMPORT.fullmatch(line)] or ["\n"]

    shell.input_transformers_cleanup.insert(0, transform)


def _skipped_sources(folder: Path) -> set[str]:
    cells: list[Cell] = []
    for path in folder.glob("*.ipynb"):
        with suppress(OSError, InvalidNotebook):
            cells += [cell for cell in parse(path.read_bytes()).cells if cell.is_code]
    plain = {c.source.strip() for c in cells if not c.id and not split_header(c.source)[0]}
    if any(cell.graded and not cell.id.startswith(check_id("")) for cell in cells):
        plain = set(filter(_SLOW_CALL.search, plain))  # an instructor's test may need the others
    return plain - {cell.source.strip() for cell in cells if cell.id}
