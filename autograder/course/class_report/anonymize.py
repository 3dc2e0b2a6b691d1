"""Removal of everything that a student wrote from a failure message and its diagram.

Students choose class names, message fields, values and exception messages, and any of these may
identify them. No list of forbidden words can be complete, so only words that the course itself
prints are kept. Any other word becomes a placeholder such as `#1`, the same at each occurrence.
"""

from __future__ import annotations

import ast
import builtins
import re
from collections.abc import Iterable, Iterator
from pathlib import Path

from msgspec.structs import replace

from autograder.base import wording
from autograder.base.catalog import LABS, REPOSITORY, SUITES, Lab, given_file
from autograder.course.submissions.students import lab_dependencies
from autograder.report.render.diagram_data import Drawing
from autograder.report.viewer.pages import drawing_in

# Paths, email addresses and identifiers with punctuation inside are single tokens.
_TOKEN = re.compile(r"[/\\~]*\w+(?:(?:[-.@/\\+]+|:[/\\]+)\w+)*|[^\x00-\x7f]")
_PART = re.compile(r"[^\W_]+")
# Node IDs, terms and short numbers, but not student numbers.
_SHORT = re.compile(r"[A-Za-z]|[a-z]?\d{1,4}|\d{1,3}\.\d{1,4}|\d{1,3}(?:-\d{1,3}|/t\d{1,3})")
_SYMBOLS = frozenset("…→←•·×–µ①②③④⑤⑥⑦⑧⑨⑩⑪⑫⑬⑭⑮⑯⑰⑱⑲⑳")  # noqa: RUF001 (drawn in diagrams)


def read_drawing(figure: Path) -> Drawing | None:
    """Return the message diagram in a stored figure, or None if it is missing or unreadable."""
    try:
        return drawing_in(figure.read_text(encoding="utf-8"))
    except (OSError, ValueError):
        return None


def vocabulary(lab: Lab, students: Iterable[str]) -> frozenset[str]:
    """Return the words that the autograder and a lab's provided code can print.

    Words that are part of a student's name are excluded.
    """
    labs = {lab.name, *lab_dependencies(lab)}
    provided = [path for name in (*labs, "node") for path in given_file(name).glob("*.py")]
    printing = ("checkers", "cluster", "maelstrom", "report")
    packages = [REPOSITORY / "autograder" / name for name in printing]
    packages += [SUITES / "support", *(LABS[name].suite_dir for name in labs)]
    sources = [path for each in packages for path in each.rglob("*.py")]
    sources.append(Path(wording.__file__))
    words = {name for name in vars(builtins) if name.endswith("Error")} | {"True", "False", "None"}
    for path in (*provided, *sources):
        for text in _printable_text(path, with_names=path in provided):
            words.update(_TOKEN.findall(text), _PART.findall(text))
    words |= {f"{word}s" for word in words}
    names = {part for name in students for part in re.findall(r"[^\W\d_]{3,}", name.casefold())}
    return frozenset(word for word in words if word.casefold() not in names and word[0] != "/")


def _printable_text(path: Path, with_names: bool) -> Iterator[str]:
    """Yield a module's strings except docstrings and, if requested, its class and field names."""
    docstrings = set()
    for node in ast.walk(ast.parse(path.read_bytes())):
        match node:
            case ast.Expr(value):
                docstrings.add(value)
            case ast.Constant(str(text)) if node not in docstrings:
                yield text
            case ast.ClassDef(name) if with_names:
                yield f"{name} {re.sub(r'(?<=[a-z])(?=[A-Z])', '_', name).lower()}"
            case ast.AnnAssign(ast.Name(name)) | ast.AsyncFunctionDef(name) if with_names:
                yield name


class Anonymizer:
    """A filter for the text of one failure. `hidden` maps the removed tokens to their placeholders."""

    def __init__(self, words: frozenset[str]) -> None:
        self._words = words
        self.hidden: dict[str, str] = {}

    def text(self, text: str) -> str:
        """Replace each token that is not in the vocabulary."""
        return _TOKEN.sub(self._replace, text)

    def _replace(self, match: re.Match[str]) -> str:
        token = match[0]
        if token in _SYMBOLS or token in self._words or _SHORT.fullmatch(token):
            return token
        if re.fullmatch(r"[a-z]+(?:[-_](?:[a-z]+|\d\d?))+", token) and all(
            part in self._words or part.isdecimal() for part in _PART.findall(token)
        ):
            return token
        return self.hidden.setdefault(token, f"#{len(self.hidden) + 1}")

    def drawing(self, drawing: Drawing) -> Drawing:
        """Return a drawing for `render_svg`, with text only in the rows that are initially visible."""
        text, visible = self.text, set(drawing.open)
        rows = [
            replace(
                row,
                text=text(row.text) if n in visible else "",
                title="",
                detail="",
                key="",
                changes=(),
            )
            for n, row in enumerate(drawing.rows)
        ]
        board = drawing.board
        if board:
            shown = dict.fromkeys(cell for row in drawing.open for cell in board.at(row))
            cells = [replace(cell, text=text(cell.text), short=text(cell.short)) for cell in shown]
            board = replace(board, cells=cells)
        return replace(
            drawing,
            lanes=[replace(each, id=text(each.id), name=text(each.name)) for each in drawing.lanes],
            rows=rows,
            spans=[replace(span, title="", label=text(span.label)) for span in drawing.spans],
            folds=[text(fold) for fold in drawing.folds],
            board=board,
            fields=(),
        )
