"""The static pictures in the labs' notebooks, which `python -m book.pictures` redraws.

A lab's main figure is the result of the cell tagged `notebook-figure` in its chapter. That cell must
run without the chapter's other cells. The pictures are committed, so that `autograder stubs` needs no
browser. `index.json` has a hash of each figure's HTML, by which a test detects a stale picture.
"""

from __future__ import annotations

import ast
import hashlib
from pathlib import Path

from autograder.base.catalog import LABS
from autograder.course.stubs.myst import cells_of
from autograder.course.stubs.notebook import pages_of
from autograder.course.stubs.pictures import FIGURE_TAG, read_pictures
from book.figures.page import Figure, figure_of


def stale_figures(book: Path) -> dict[str, Figure]:
    """Return, by lab, the main figures whose pictures are missing or out of date."""
    drawn = {lab: picture.digest for lab, picture in read_pictures(book).items()}
    figures = {
        lab: _run_cell(cell.source)
        for lab in LABS
        for page in pages_of(lab, book)
        for cell in cells_of(page.read_text(encoding="utf-8"))
        if FIGURE_TAG in cell.tags
    }
    return {lab: figure for lab, figure in figures.items() if digest(figure) != drawn.get(lab)}


def digest(figure: Figure) -> str:
    """Hash a figure's HTML, styles and text alternative."""
    return hashlib.sha256((figure._repr_html_() + figure.words).encode()).hexdigest()[:16]


def _run_cell(source: str) -> Figure:
    *statements, result = map(ast.unparse, ast.parse(source).body)
    namespace = {"__name__": "__main__"}
    exec("\n".join(statements), namespace)
    return figure_of(eval(result, namespace))
