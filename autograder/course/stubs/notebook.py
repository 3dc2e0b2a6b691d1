"""Deterministic generation of a lab's Jupyter notebook from its chapters and stubs.

The chapters are the MyST pages `book/<lab>.md` and `book/<lab>_*.md`, in the book's order. There,

    ```{literalinclude} ../labs/kv/server.py
    ```

becomes the `%%labfile` cell for that file, and a code cell `check("kv", "losses")` becomes a
graded cell worth the points of that test module. Cells and text tagged `book` are omitted, because
they depend on features of the book.
"""

from __future__ import annotations

import ast
import json
import re
from collections.abc import Iterable, Iterator, Mapping
from pathlib import Path, PurePosixPath
from typing import Any

import jupytext
import yaml

from autograder.catalog import LABS, Lab
from autograder.course.stubs.markers import StubsError
from autograder.grading.fingerprints import fingerprint
from autograder.grading.notebook.cells import check_id, expected_ids, file_id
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
    cells = list(_build_cells(lab, pages, stubs))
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
    return (json.dumps(notebook, indent=1, sort_keys=True, ensure_ascii=False) + "\n").encode()


def build_notebooks(book: Path, stubs: Mapping[str, bytes]) -> dict[str, bytes]:
    """Build the notebook of each lab that has a chapter. The keys are paths relative to `labs/`."""
    return {
        f"{lab.name}/{lab.name}.ipynb": build_notebook(lab, texts, stubs)
        for lab in LABS.values()
        if (texts := [path.read_text(encoding="utf-8") for path in pages_of(lab.name, book)])
    }


def pages_of(lab: str, book: Path) -> list[Path]:
    """Return a lab's pages, `<lab>.md` and `<lab>_*.md`, in the order of `_toc.yml`.

    Without a table of contents, return only `<lab>.md`, if it exists.
    """
    toc = book / "_toc.yml"
    if not toc.is_file():
        return [page for page in [book / f"{lab}.md"] if page.is_file()]
    names = pages_in(yaml.safe_load(toc.read_text(encoding="utf-8")))
    return [book / f"{name}.md" for name in names if name == lab or name.startswith(f"{lab}_")]


def pages_in(contents: Mapping[str, Any]) -> Iterator[str]:
    """Yield the page names in a table of contents in order, except the root page."""
    for part in contents.get("parts", []):
        for chapter in part["chapters"]:
            yield chapter["file"]
            yield from (section["file"] for section in chapter.get("sections", []))


# --- cells ----------------------------------------------------------------------------------------


def _build_cells(lab: Lab, pages: Iterable[str], stubs: Mapping[str, bytes]) -> Iterator[Cell]:
    """Yield the notebook's cells. Their IDs depend only on the pages."""
    number = 0
    for cell in (cell for page in pages for cell in jupytext.reads(page, fmt="md:myst").cells):
        if _BOOK_ONLY_TAG in cell.metadata.get("tags", []):
            continue
        if cell.cell_type == "code":
            parts = [_code_cell(lab, cell.source)]
        else:
            parts = list(_text_cells(lab, cell.source, stubs))
        for part in parts:
            if not part["id"]:
                number += 1
                part["id"] = f"{part['cell_type']}-{number}"
            yield part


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
            f"the notebook of {lab.name} cannot render `{line}`. Tag that text `book`."
        )
    return text


def _file_cell(lab: Lab, file: str, stubs: Mapping[str, bytes]) -> Cell:
    """Create the `%%labfile` cell that contains a file's stub."""
    if file not in lab.files:
        raise StubsError(
            f"the notebook of {lab.name} includes {file}, which students do not write."
        )
    text = stubs[file].decode().removesuffix("\n")  # the magic adds it back
    cell = _new_cell("code", f"%%labfile {PurePosixPath(file).name}\n{text}")
    return _add_nbgrader_metadata(cell, file_id(file), solution=True)


def _code_cell(lab: Lab, source: str) -> Cell:
    """Create a code cell, which is graded if it calls `check` on a test module."""
    cell = _new_cell("code", source)
    if call := named_check(source):
        _validate_named_check(lab, *call)
    module = _checked_module(lab, source)
    if module is None:
        return cell
    points = sum(test.points for test in tests_of(lab, module))
    return _add_nbgrader_metadata(cell, check_id(module), points=points)


def _check_call(source: str) -> ast.Call | None:
    match ast.parse("" if source.startswith("%") else source).body:
        case [ast.Expr(ast.Call(ast.Name("check")) as call)]:
            return call
    return None


def named_check(source: str) -> tuple[str, list[str]] | None:
    """Parse a cell `check("raft", tests=[...])` into its lab and test names, or return None."""
    match _check_call(source):
        case ast.Call(_, [ast.Constant(str(lab))], [ast.keyword("tests", names)]):
            return lab, list(ast.literal_eval(names))
    return None


def _validate_named_check(lab: Lab, checked_lab: str, names: list[str]) -> None:
    if checked_lab != lab.name:
        raise StubsError(f"the notebook of {lab.name} checks {checked_lab!r}.")
    known = {test.name for path in lab.suite for test in tests_of(lab, path.stem)}
    if unknown := [name for name in names if name not in known]:
        raise StubsError(f"{lab.name} has no test named {unknown[0]!r}.")


def _checked_module(lab: Lab, source: str) -> str | None:
    """Return the test module of a cell such as `check("kv", "losses")`, or None for other cells."""
    match _check_call(source):
        case ast.Call(_, [ast.Constant(str(name)), ast.Constant(str(part))]):
            if name != lab.name:
                raise StubsError(f"the notebook of {lab.name} checks {name!r}.")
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
