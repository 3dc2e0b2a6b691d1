"""Removal of the outlines (each step's most detailed hint) and design notes from a lab's files.

This works on the generated files, because an installed package has no book to generate them from.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping
from pathlib import Path
from typing import Any

from autograder.course.stubs.markers import StubsError
from autograder.grading.handout_rules import HINTS_FILE

OUTLINE_TITLE = "Hint: an outline"
DESIGN_TITLE = "After you pass"
_TITLES = f"(?:{OUTLINE_TITLE}|{DESIGN_TITLE})"
_OUTLINE = re.compile(rf"\s*<details>\s*<summary>{_TITLES}</summary>.*?</details>", re.DOTALL)


def edition_has_outlines(project: Path) -> bool:
    """Return a clone's setting `book_outlines`, or raise `StubsError` if it is invalid."""
    file = project / "_config.yml"
    if not file.is_file():
        return True
    from autograder.course.stubs.myst import load_yaml  # students don't install PyYAML

    sphinx = load_yaml(file.read_text(encoding="utf-8")).get("sphinx") or {}
    value = (sphinx.get("config") or {}).get("book_outlines", True)
    if not isinstance(value, bool):
        raise StubsError(
            f"book_outlines in _config.yml is {value!r}, but must be true or false, without quotes."
        )
    return value


def strip_outlines(markdown: str) -> str:
    """Return the text of a cell or of a hints file without its outlines."""
    return _OUTLINE.sub("", markdown)


def without_outlines(files: Mapping[Path, bytes]) -> dict[Path, bytes]:
    """Return the same files, with no outlines in the notebooks and hints files among them."""
    return {path: _stripped(path, data) for path, data in files.items()}


def remove_outlines_in(directory: Path) -> None:
    """Rewrite the notebooks and hints files under a directory without their outlines."""
    for path in [*directory.rglob("*.ipynb"), *directory.rglob(HINTS_FILE)]:
        data = path.read_bytes()
        if (stripped := _stripped(path, data)) != data:
            path.write_bytes(stripped)


def encode_notebook(notebook: Mapping[str, Any]) -> bytes:
    """Serialize a notebook as Jupyter does, so that saving it changes nothing."""
    return (json.dumps(notebook, indent=1, sort_keys=True, ensure_ascii=False) + "\n").encode()


def _stripped(path: Path, data: bytes) -> bytes:
    if path.name == HINTS_FILE:
        return strip_outlines(data.decode()).encode()
    if path.suffix != ".ipynb" or not re.search(_TITLES.encode(), data):
        return data
    notebook = json.loads(data)
    for cell in notebook["cells"]:
        if cell["cell_type"] == "markdown":
            cell["source"] = strip_outlines("".join(cell["source"])).splitlines(keepends=True)
    return encode_notebook(notebook)
