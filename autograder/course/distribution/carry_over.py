"""Copying of a student's work from their notebook into the course's new version of it."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

from autograder.base.catalog import Lab
from autograder.course.lab_files import GENERATED_ID
from autograder.grading.notebook.cells import file_id, resolve_file
from autograder.grading.notebook.file_sync import (
    SavedNotebook,
    read_text,
    saved_notebooks,
)
from autograder.grading.notebook.magics import MAGIC, split_cell
from autograder.grading.notebook.versions import same_text

Cell = dict[str, Any]


def carry_over(folder: Path, lab: Lab, new: bytes) -> bytes | None:
    """Return the notebook `new` with the work from a notebook in `folder`, or None if there is none.

    Helper modules follow the setup cell, and the other cells that the student added come last.
    """

    def evidence_of_use(saved: SavedNotebook) -> tuple[int, bool]:
        texts = saved.edited_cells().items()
        current = sum(same_text(text, read_text(folder.parent / file)) for file, text in texts)
        return current, bool(texts)

    old = max(saved_notebooks(folder, lab), key=evidence_of_use, default=None)
    if old is None or not old.texts:
        return None
    texts, added = old.edited_cells(), _added_cells(folder / old.name, lab)
    if not texts and not added:
        return None
    notebook = json.loads(new)
    cells: list[Cell] = notebook["cells"]
    by_id = {cell["id"]: cell for cell in cells}
    setup = next(number for number, cell in enumerate(cells) if cell["cell_type"] == "code")
    for file, text in texts.items():
        name = Path(file).name if file.startswith(f"{lab.name}/") else f"../{file}"
        source = f"{MAGIC} {name}\n{text.rstrip()}".splitlines(keepends=True)
        if file in lab.files:
            by_id[file_id(file)]["source"] = source
        else:
            cells.insert(setup + 1, _numbered({"cell_type": "code", "source": source}, len(cells)))
    for cell in added:
        cells.append(_numbered(cell, len(cells)))
    return f"{json.dumps(notebook, indent=1, sort_keys=True)}\n".encode()


def _added_cells(notebook: Path, lab: Lab) -> list[Cell]:
    """Return the cells that the student added, except those that are part of a file."""

    def is_added(cell: Cell) -> bool:
        source = "".join(cell["source"])
        header = split_cell(source)[0].header
        is_file = cell["cell_type"] == "code" and (
            source.lstrip("\n")[:1].isspace() or (header and resolve_file(header.name, lab))
        )
        is_generated = GENERATED_ID.fullmatch(cell["id"]) or "nbgrader" in cell["metadata"]
        return bool(source.strip()) and not is_file and not is_generated

    try:
        cells = json.loads(notebook.read_bytes())["cells"]
        has_our_ids = any(GENERATED_ID.fullmatch(cell["id"]) for cell in cells)
        return list(filter(is_added, cells)) if has_our_ids else []
    except (ValueError, LookupError, TypeError):  # without IDs, added cells cannot be recognized
        return []


def _numbered(cell: Cell, number: int) -> Cell:
    unrun: Cell = {"outputs": [], "execution_count": None} if cell["cell_type"] == "code" else {}
    return {"metadata": {}} | cell | unrun | {"id": f"own-{number}"}
