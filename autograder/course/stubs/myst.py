"""Reading of the book's MyST pages, and conversion of their text to plain Markdown.

Jupytext finds the same cells, but would double the time of every `autograder handout` in a clone.
"""

from __future__ import annotations

import functools
import re
from collections.abc import Iterator, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from autograder.course.stubs.markers import StubsError
from autograder.grading.handout_rules import FENCE

BOOK_ONLY_TAG = "book"  # of a cell that depends on features of the book
_FRONT_MATTER = re.compile(r"\A---\n(.*?)^---\n", re.MULTILINE | re.DOTALL)
_OPTIONS = re.compile(r"\A((?::.*\n)+)")
_FENCE_OR_BREAK = re.compile(FENCE % "`~" + r"|^\+\+\+(?P<metadata>.*)", re.MULTILINE)
# Code spans match too, so that `handlers[kind](request)` is not taken for a link.
_REFERENCE = re.compile(
    r"(?:\{(?P<role>term|download|ref|doc)\})?`(?P<span>[^`]+)`"
    r"|\[(?P<text>[^\[\]]*)\]\((?!https?:)(?P<target>[^)\s]+)\)"
)


class PageCell(NamedTuple):
    """A code cell of a page, or the text between two code cells or `+++` lines.

    Attributes:
        fills: For a `check` cell, the stubs that its step fills in; see `steps.py`.
        uses: For a `check` cell, the names that show whether its step is begun.
        page: The name of the cell's page, if that is known.
    """

    is_code: bool
    source: str
    tags: list[str]
    fills: Sequence[str] = ()
    uses: Sequence[str] = ()
    page: str = ""


@functools.cache
def load_yaml(text: str) -> Any:
    """Parse a YAML or JSON mapping, or raise `StubsError`. Callers must not change the result."""
    import yaml  # only the book needs this package

    try:
        mapping = yaml.safe_load(text) or {}
    except (yaml.YAMLError, ValueError) as error:  # the latter for an impossible date
        raise StubsError(f"the book has invalid YAML: {error}") from None
    if not isinstance(mapping, dict):
        raise StubsError(f"the book has {text.strip()!r} where `name: value` pairs are expected.")
    return mapping


def _list_in(metadata: str, option: str) -> list[str]:
    values = load_yaml(metadata).get(option) or []
    if not isinstance(values, list):
        raise StubsError(f"a cell's {option} must be a list in square brackets, not {values!r}.")
    return values


def cells_of(page: str) -> Iterator[PageCell]:
    """Yield the cells of a page, except blank text."""
    page = _FRONT_MATTER.sub("", page) + "\n+++"
    start, metadata = 0, ""
    for match in _FENCE_OR_BREAK.finditer(page):
        if match["fence"] and not match["info"].startswith("{code-cell}"):
            continue
        if text := page[start : match.start()].strip():
            yield PageCell(False, text, _list_in(metadata, "tags"))
        if match["fence"]:
            yield _code_cell(match["body"])
        start, metadata = match.end(), match["metadata"] or ""


def _code_cell(body: str) -> PageCell:
    if options := _FRONT_MATTER.match(body) or _OPTIONS.match(body):
        metadata, source = re.sub(r"(?m)^:", "", options[1]), body[options.end() :].strip()
        tags, fills, uses = (_list_in(metadata, option) for option in ("tags", "fills", "uses"))
        return PageCell(True, source, tags, fills, uses)
    return PageCell(True, body.strip(), [])


def without_references(text: str, book: Path) -> str:
    """Replace links to pages and files with words, because a notebook may be far from both."""

    def words(match: re.Match[str]) -> str:
        if match["target"]:
            return match["text"] or _name_in_book(match["target"], book)
        if not match["role"]:
            return match[0]
        title, *target = re.split(r"\s+<", match["span"])
        is_titled = target or match["role"] in ("term", "download")
        return title if is_titled else _name_in_book(title, book)

    return _REFERENCE.sub(words, text)


def _name_in_book(target: str, book: Path) -> str:
    """Describe a page or a labeled section by its title."""
    page = book / f"{target.removesuffix('.md')}.md"
    label = "" if page.is_file() else re.escape(f"({target.lstrip('#')})=\n")
    for each in sorted(book.glob("*.md")) if label else [page]:
        if heading := re.search(rf"(?m)^{label}[\s+]*#+ (.+)", each.read_text(encoding="utf-8")):
            return f"*{heading[1]}* (in the book)"
    raise StubsError(f"a hint links to {target}, which is not a page or a section in {book}.")
