"""Deterministic generation of a lab's Jupyter notebook from its chapters and stubs.

The chapters are the MyST pages `book/<lab>.md` and `book/<lab>_*.md`, in the book's order. There,

    ```{literalinclude} ../labs/kv/server.py
    ```

becomes the `%%labfile` cell for that file, and a code cell `check("kv", "losses")` becomes a
graded cell worth the points of that test module. Cells and text tagged `book` are omitted, because
they depend on features of the book. The exceptions are each step's hints (see `steps.py`) and the
main figure (see `pictures.py`). In a main lab, a chapter's text is folded below the introduction of
its lab page, so that the steps begin early.
"""

from __future__ import annotations

import ast
import re
from collections.abc import Iterable, Iterator, Mapping, Sequence
from pathlib import Path, PurePosixPath
from typing import Any

from autograder.base.catalog import BUILT_IN, REPOSITORY, Lab, given_file
from autograder.base.main_path import MAIN_LABS
from autograder.base.steps import HARDENING, STEPS_FILE, encode_steps
from autograder.course.stubs.excerpts import (
    bold_headings,
    design_notes,
    select_clauses,
    select_rules,
)
from autograder.course.stubs.guidance import NOTES_TITLE, encode_notebook
from autograder.course.stubs.markers import StubsError
from autograder.course.stubs.myst import (
    BOOK_ONLY_TAG,
    PageCell,
    cells_of,
    load_yaml,
    without_references,
)
from autograder.course.stubs.pictures import FIGURE_TAG, render_picture
from autograder.course.stubs.steps import (
    RULES_DIRECTIVE,
    Section,
    check_call,
    find_steps,
    fold,
    list_steps,
    parse_check,
    render_approaches,
    render_help,
    render_hints_file,
    render_rules,
)
from autograder.grading.fingerprints import fingerprint
from autograder.grading.handout_rules import HINTS_FILE
from autograder.grading.notebook.cells import check_id, expected_ids, file_id, files_first
from autograder.grading.notebook.magics import MAGIC
from autograder.grading.tests import OWN_LAYERS, tests_of

_NBGRADER_SCHEMA = 3
# Syntax that Jupyter cannot render: directives, roles, and links without text.
_MYST_SYNTAX = re.compile(r"^ *:::|^ *(?:```|~~~)\{|\{[a-z:-]+\}`|\[\]\(", re.MULTILINE)
_INCLUDED = re.compile(  # a page may fold the file
    r"^(?::::\{dropdown\}.*\n:.*\n)?```\{literalinclude\} \.\./labs/(\S+)\n```(?:\n:::)?$",
    re.MULTILINE,
)
_AFTER_YOU_PASS = re.compile(r"```\{after-you-pass\} \w+\n```")
_FILE_NAME = re.compile(r"(?<!\[)`(\w+\.(?:py|md))`")
_SETUP_TEXT, _MODES_TEXT = (Path(__file__).with_name(name) for name in ("setup.md", "modes.md"))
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
    return _lab_files(lab, (("", page) for page in pages), stubs, REPOSITORY / "book")[
        f"{lab.name}.ipynb"
    ]


def _lab_files(
    lab: Lab, pages: Iterable[tuple[str, str]], stubs: Mapping[str, bytes], book: Path
) -> dict[str, bytes]:
    """Return a lab's notebook, hints and steps by file name. `pages` has names and sources."""
    sources = list(_page_cells(lab, pages))
    handout = stubs.get(f"{lab.name}/README.md", b"").decode().replace("\r\n", "\n")
    handout = without_references(handout, book)
    steps = find_steps(lab, sources, handout, book)
    sources = [cell._replace(source=_expand(lab, cell.source, handout, book)) for cell in sources]
    with_approach = (step for step in steps if step.approach)
    sources = [
        cell._replace(source=render_approaches(cell.source, with_approach)) for cell in sources
    ]
    cells = list(_build_cells(lab, sources, steps, stubs, book))
    ids = [cell["id"] for cell in cells if cell["metadata"]]
    if files_first(ids) != expected_ids(lab):
        expected = ", ".join(expected_ids(lab))
        raise StubsError(
            f"the notebook of {lab.name} needs the cells {expected}, in this order. It is generated "
            f"from the chapter on {lab.name} in book/, where each module test_PART.py of the suite "
            f'needs a code cell `check("{lab.name}", "PART")`.'
        )
    return {
        f"{lab.name}.ipynb": _encode(lab, cells, stubs),
        HINTS_FILE: render_hints_file(lab, steps).encode(),
        STEPS_FILE: encode_steps(list_steps(lab, steps, stubs)),
    }


def build_plain_notebook(lab: Lab, before: Sequence[PageCell], after: Sequence[PageCell]) -> bytes:
    """Return the notebook of a lab without chapters, with its stubs between two lists of cells."""

    def build(cell: PageCell) -> Cell:
        return _code_cell(lab, cell.source) if cell.is_code else _new_cell("markdown", cell.source)

    stubs = {file: given_file(file).read_bytes() for file in lab.files}
    files = (_file_cell(lab, file, stubs) for file in lab.files)
    cells = [*map(build, before), *files, *map(build, after)]
    for number, cell in enumerate(cells, 1):
        cell["id"] = cell["id"] or f"{cell['cell_type']}-{number}"
    return _encode(lab, cells, stubs)


def _encode(lab: Lab, cells: list[Cell], stubs: Mapping[str, bytes]) -> bytes:
    fingerprints = {file: fingerprint(stubs[file].decode()) for file in lab.files}
    metadata = {
        "kernelspec": KERNEL,
        "language_info": {"name": "python"},
        "autograder": {"lab": lab.name, "stubs": fingerprints},
    }
    notebook = {"cells": cells, "metadata": metadata, "nbformat": 4, "nbformat_minor": 5}
    return encode_notebook(notebook)


def build_notebooks(book: Path, stubs: Mapping[str, bytes]) -> dict[str, bytes]:
    """Build the notebook, hints and steps of each lab that has a chapter, by their paths in `labs/`."""
    return {
        f"{lab.name}/{name}": content
        for lab in BUILT_IN.values()
        if (texts := [(path.stem, path.read_text("utf-8")) for path in pages_of(lab.name, book)])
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


def _page_cells(lab: Lab, pages: Iterable[tuple[str, str]]) -> Iterator[PageCell]:
    """Yield the cells of a lab's pages, in the notebook's order."""
    chapter: list[PageCell] = []
    for name, page in pages:
        cells = [cell._replace(page=name) for cell in cells_of(page)]
        if lab.name in MAIN_LABS and not any(check_call(cell.source) for cell in cells):
            chapter += cells
        else:
            yield from [*cells[:1], *_background(chapter), *cells[1:]]
            chapter = []
    yield from chapter


def _background(chapter: Sequence[PageCell]) -> Iterator[PageCell]:
    """Yield a chapter's text as one folded cell, followed by its main figure."""
    shown = (cell for cell in chapter if BOOK_ONLY_TAG not in cell.tags)
    if parts := [f"```python\n{c.source}\n```" if c.is_code else c.source for c in shown]:
        text = bold_headings("\n\n".join(parts))
        yield PageCell(False, fold("Background from the book", text), [])
    yield from (cell for cell in chapter if FIGURE_TAG in cell.tags)


def _expand(lab: Lab, text: str, handout: str, book: Path) -> str:
    """Replace the directives `rules` and `after-you-pass` with the text that they include."""
    notes = book.parent / "solutions" / lab.name / "DESIGN.md"
    text = _AFTER_YOU_PASS.sub(lambda _: fold(NOTES_TITLE, design_notes(notes), is_open=True), text)

    def rules(match: re.Match[str]) -> str:
        selected = select_rules(handout, match["names"])
        clauses = select_clauses(selected, match["clauses"] or "")
        # Without a gap, the next paragraph would look like the contents of a closed fold.
        gap = "\n<p></p>" if match["folded"] else ""
        return render_rules(selected, not match["folded"], clauses) + gap

    return RULES_DIRECTIVE.sub(rules, text)


def _build_cells(
    lab: Lab,
    sources: Sequence[PageCell],
    steps: Sequence[Section],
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
        elif BOOK_ONLY_TAG in cell.tags:
            parts = []
        elif cell.is_code and "open_lab(" in cell.source:
            parts = [_new_cell("markdown", _setup_text(lab, steps)), _new_cell("code", cell.source)]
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


def _setup_text(lab: Lab, steps: Sequence[Section]) -> str:
    files = [_SETUP_TEXT, _MODES_TEXT] if any(step.approach for step in steps) else [_SETUP_TEXT]
    text = "\n".join(file.read_text(encoding="utf-8") for file in files)
    return text.replace("@LAB@", lab.name).strip()


def _help_cells(lab: Lab, step: Section, number: int) -> Iterator[Cell]:
    for kind, text in render_help(step):
        yield _new_cell("markdown", _require_plain_markdown(lab, text)) | {"id": f"{kind}-{number}"}


def _new_cell(kind: str, source: str) -> Cell:
    """Create a cell in the `.ipynb` format, with an empty ID."""
    cell: Cell = {"id": "", "cell_type": kind, "metadata": {}}
    cell["source"] = source.splitlines(keepends=True)
    return cell | ({"outputs": [], "execution_count": None} if kind == "code" else {})


def _text_cells(lab: Lab, text: str, stubs: Mapping[str, bytes]) -> Iterator[Cell]:
    """Split Markdown text into cells. Included files get `%%labfile` cells, and named files links."""

    def link(name: re.Match[str]) -> str:
        return f"[{name[1]}]({name[1]})" if f"{lab.name}/{name[1]}" in stubs else name[0]

    pieces = _INCLUDED.split(_FILE_NAME.sub(link, text))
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
            if part in (OWN_LAYERS, HARDENING):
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
