"""Deterministic generation of a lab's Jupyter notebook from its chapters and stubs.

The chapters are the MyST pages `book/<lab>.md` and `book/<lab>_*.md`, in the book's order. There,

    ```{literalinclude} ../labs/kv/server.py
    ```

becomes the `%%labfile` cell for that file, and a code cell `check("kv", "losses")` becomes a
graded cell worth the points of that test module. Cells and text tagged `book` are omitted, because
they depend on features of the book. The exceptions are each step's hints (see `steps.py`) and the
main figure (see `pictures.py`).
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Any

from autograder.catalog import LABS, REPOSITORY, Lab
from autograder.course.stubs.markers import StubsError
from autograder.course.stubs.myst import PageCell, cells_of, load_yaml
from autograder.course.stubs.outlines import encode_notebook
from autograder.course.stubs.pictures import FIGURE_TAG, render_picture
from autograder.course.stubs.steps import (
    Step,
    check_call,
    find_steps,
    parse_check,
    render_help,
    render_hints_file,
)
from autograder.grading.fingerprints import fingerprint
from autograder.grading.handout_rules import HINTS_FILE
from autograder.grading.notebook.cells import check_id, expected_ids, file_id
from autograder.grading.notebook.magics import MAGIC
from autograder.grading.tests import OWN_LAYERS, tests_of

_NBGRADER_SCHEMA = 3
_BOOK_ONLY_TAG = "book"
# Syntax that Jupyter cannot render: directives, roles, and links without text.
_MYST_SYNTAX = re.compile(r"^ *:::|^ *(?:```|~~~)\{|\{[a-z:-]+\}`|\[\]\(", re.MULTILINE)
_INCLUDED = re.compile(r"^```\{literalinclude\} \.\./labs/(\S+)\n```$", re.MULTILINE)
Cell = dict[str, Any]
KERNEL = {"display_name": "Python 3", "language": "python", "name": "python3"}


def build_notebook(lab: Lab, pages: Iterable[str], stubs: Mapping[str, bytes]) -> bytes:
    """Return the contents of a lab's `.ipynb` file.

    Args:
        lab: The lab.
        pages: The MyST sources of its chapters, in order.
        stubs: The contents of its files, by names such as "kv/server.py".

    Raises:
        StubsError: Unless each file and each test module has exactly one cell, in the expected order.
    """
    return _lab_files(lab, pages, stubs, REPOSITORY / "book")[f"{lab.name}.ipynb"]


def _lab_files(
    lab: Lab, pages: Iterable[str], stubs: Mapping[str, bytes], book: Path
) -> dict[str, bytes]:
    """Return a lab's notebook and hints file, by their names."""
    sources = [cell for page in pages for cell in cells_of(page)]
    handout = stubs.get(f"{lab.name}/README.md", b"").decode().replace("\r\n", "\n")
    steps = find_steps(lab, sources, handout, book)
    cells = list(_build_cells(lab, sources, steps, stubs, book))
    ids = [cell["id"] for cell in cells if cell["metadata"]]
    if ids != expected_ids(lab):
        expected = ", ".join(expected_ids(lab))
        raise StubsError(
            f"the notebook of {lab.name} needs the cells {expected}, in this order. It is generated "
            f"from the chapter on {lab.name} in book/, where each module test_PART.py of the suite "
            f'needs a code cell `check("{lab.name}", "PART")`.'
        )
    fingerprints = {file: fingerprint(stubs[file].decode()) for file in lab.files}
    metadata = {
        "kernelspec": KERNEL,
        "language_info": {"name": "python"},
        "autograder": {"lab": lab.name, "stubs": fingerprints},
    }
    notebook = {"cells": cells, "metadata": metadata, "nbformat": 4, "nbformat_minor": 5}
    return {
        f"{lab.name}.ipynb": encode_notebook(notebook),
        HINTS_FILE: render_hints_file(lab, steps).encode(),
    }


def build_notebooks(book: Path, stubs: Mapping[str, bytes]) -> dict[str, bytes]:
    """Build the notebook and hints file of each lab that has a chapter, by their paths in `labs/`."""
    return {
        f"{lab.name}/{name}": content
        for lab in LABS.values()
        if (texts := [path.read_text(encoding="utf-8") for path in pages_of(lab.name, book)])
        for name, content in _lab_files(lab, texts, stubs, book).items()
    }


def pages_of(lab: str, book: Path) -> list[Path]:
    """Return a lab's pages, `<lab>.md` and `<lab>_*.md`, in the order of `_toc.yml`.

    Without a table of contents, return only `<lab>.md`, if it exists.
    """
    toc = book / "_toc.yml"
    if not toc.is_file():
        return [page for page in [book / f"{lab}.md"] if page.is_file()]
    names = pages_in(load_yaml(toc.read_text(encoding="utf-8")))
    return [book / f"{name}.md" for name in names if name == lab or name.startswith(f"{lab}_")]


def pages_in(contents: Mapping[str, Any]) -> Iterator[str]:
    """Yield the page names below the root of a table of contents, or below an entry, in order."""
    for key in ("parts", "chapters", "sections"):
        for entry in contents.get(key, []):
            if "file" in entry:
                yield entry["file"]
            yield from pages_in(entry)


# --- cells ----------------------------------------------------------------------------------------


def _build_cells(
    lab: Lab,
    sources: Sequence[PageCell],
    steps: Sequence[Step],
    stubs: Mapping[str, bytes],
    book: Path,
) -> Iterator[Cell]:
    """Yield the notebook's cells. Their IDs depend only on the pages."""
    number = 0
    help_cells = {step.position: _help_cells(lab, step, n) for n, step in enumerate(steps, 1)}
    for position, cell in enumerate(sources):
        if FIGURE_TAG in cell.tags:
            text, attachments = render_picture(book, lab.name)
            parts = [_new_cell("markdown", text) | {"id": "figure", "attachments": attachments}]
        elif _BOOK_ONLY_TAG in cell.tags:
            parts = []
        elif cell.is_code:
            parts = [_code_cell(lab, cell.source)]
        else:
            parts = list(_text_cells(lab, cell.source, stubs))
        for part in parts:
            if not part["id"]:
                number += 1
                part["id"] = f"{part['cell_type']}-{number}"
            yield part
        yield from help_cells.get(position, ())


def _help_cells(lab: Lab, step: Step, number: int) -> Iterator[Cell]:
    for kind, text in render_help(step):
        yield _new_cell("markdown", _require_plain_markdown(lab, text)) | {"id": f"{kind}-{number}"}


def _new_cell(kind: str, source: str) -> Cell:
    """Create a cell in the `.ipynb` format, with an empty ID."""
    cell: Cell = {"id": "", "cell_type": kind, "metadata": {}}
    cell["source"] = source.splitlines(keepends=True)
    return cell | ({"outputs": [], "execution_count": None} if kind == "code" else {})


def _text_cells(lab: Lab, text: str, stubs: Mapping[str, bytes]) -> Iterator[Cell]:
    """Split Markdown text into cells, with a `%%labfile` cell for each included file."""
    pieces = _INCLUDED.split(text)
    for number, piece in enumerate(pieces):
        if number % 2:
            yield _file_cell(lab, piece, stubs)
        elif piece.strip():
            yield _new_cell("markdown", _require_plain_markdown(lab, piece.strip()))


def _require_plain_markdown(lab: Lab, text: str) -> str:
    """Return the text, or raise `StubsError` if it has syntax that Jupyter cannot render."""
    if match := _MYST_SYNTAX.search(text):
        line = text[match.start() :].strip().partition("\n")[0]
        raise StubsError(
            f"the notebook of {lab.name} cannot render `{line}`. Tag that text `book` or, "
            "if it is in a hint, write it in plain Markdown."
        )
    return text


def _file_cell(lab: Lab, file: str, stubs: Mapping[str, bytes]) -> Cell:
    """Create the `%%labfile` cell that contains a file's stub."""
    if file not in lab.files:
        raise StubsError(
            f"the notebook of {lab.name} includes {file}, which students do not write."
        )
    text = stubs[file].decode().removesuffix("\n")  # the magic adds it back
    cell = _new_cell("code", f"{MAGIC} {PurePosixPath(file).name}\n{text}")
    return _add_nbgrader_metadata(cell, file_id(file), solution=True)


def _code_cell(lab: Lab, source: str) -> Cell:
    """Create a code cell, which is graded if it calls `check` on a test module."""
    cell = _new_cell("code", source)
    module = _checked_module(lab, source)
    if module is None:
        return cell
    points = sum(test.points for test in tests_of(lab, module))
    return _add_nbgrader_metadata(cell, check_id(module), points=points)


def named_check(source: str) -> tuple[str, list[str]] | None:
    """Parse a cell `check("raft", tests=[...])` into its lab and test names, or return None."""
    match parse_check(source):
        case (lab, _, names) if names:
            return lab, names
    return None


def _checked_module(lab: Lab, source: str) -> str | None:
    """Return the test module of a cell such as `check("kv", "losses")`, or None for other cells."""
    match check_call(source):
        case ast.Call(_, [_, ast.Constant(str(part))]):
            if part == OWN_LAYERS:
                return None
            module = f"test_{part!s}"
            if module not in [path.stem for path in lab.suite]:
                raise StubsError(f"{lab.name} has no module {module} to check.")
            return module
    return None


def _add_nbgrader_metadata(
    cell: Cell, id: str, points: int | None = None, solution: bool = False
) -> Cell:
    """Mark a cell as an editable solution cell, or as a locked cell that is worth `points`."""
    cell["id"] = id
    cell["metadata"]["nbgrader"] = {
        "schema_version": _NBGRADER_SCHEMA,
        "cell_type": "code",
        "grade_id": id,
        "grade": points is not None,
        "solution": solution,
        "locked": not solution,
        "task": False,
        **({} if points is None else {"points": points}),
    }
    return cell
