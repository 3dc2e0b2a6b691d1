"""Temporary copies of the reference solutions with a deliberate bug, for use in chapters."""

from __future__ import annotations

import shutil
import sys
import tempfile
import tomllib
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from autograder.base.catalog import REPOSITORY
from book.tooling.import_graph import lab_dependencies

MUTANTS = REPOSITORY / "tests" / "mutants"
SOLUTIONS = REPOSITORY / "solutions"
NO_CODE = shutil.ignore_patterns("__pycache__", "*.md")


@contextmanager
def mutant(name: str) -> Iterator[Path]:
    """Yield a temporary solution directory with a mutant, such as `"kv/retry_without_maybe"`.

    A mutant is an edit of the reference solution, and the browser gets neither. There this yields the
    reader's own solution, as the note next to the cell's button explains.
    """
    if sys.platform == "emscripten":
        yield SOLUTIONS
        return
    recipe = tomllib.loads((MUTANTS / f"{name}.toml").read_text(encoding="utf-8"))
    with tempfile.TemporaryDirectory(prefix="mutant-") as directory:
        root = Path(directory, "root")
        for lab in lab_dependencies(name.partition("/")[0], REPOSITORY):
            shutil.copytree(SOLUTIONS / lab, root / lab, ignore=NO_CODE)
        for edit in recipe["edits"]:
            file = root / edit["file"]
            text = file.read_text(encoding="utf-8")
            if text.count(edit["old"]) != 1:
                raise ValueError(f"mutant {name} no longer applies to {edit['file']}")
            file.write_text(text.replace(edit["old"], edit["new"]), encoding="utf-8")
        sys.audit("book.mutant", root)  # for book.browser.needs
        yield root
