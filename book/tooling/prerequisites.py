"""A Sphinx extension that marks each extra below its title, and lists its prerequisites there.

A page of the main path needs no list, because the Next button leads through its prerequisites.
"""

from __future__ import annotations

import re
import tomllib
from collections.abc import Iterable
from pathlib import Path

from sphinx.application import Sphinx

from autograder.base import main_path
from book.tooling.contents import built_contents, reading_paths

FILE = Path(__file__).parents[1] / "prerequisites.toml"
PREREQUISITES: dict[str, list[str]] = tomllib.loads(FILE.read_text(encoding="utf-8"))
NOTE_CLASS = "extra-note"
_TITLE = re.compile(r"^# .+\n", re.MULTILINE)


def setup(app: Sphinx) -> dict[str, bool]:
    """Register the extension."""
    app.connect("source-read", _add_note)
    return {"parallel_read_safe": True, "parallel_write_safe": True}


def prerequisites_of(page: str) -> list[str]:
    """Return the chapters that a page builds on directly. A lab's page builds on its chapter."""
    chapter = page.removesuffix("_lab")
    return PREREQUISITES.get(page, [chapter] if chapter in PREREQUISITES else [])


def with_prerequisites(pages: Iterable[str]) -> set[str]:
    """Return the pages and every chapter that they build on, directly or not."""
    found = set(pages)
    while missing := {each for page in found for each in prerequisites_of(page)} - found:
        found |= missing
    return found


def _add_note(app: Sphinx, name: str, source: list[str]) -> None:
    app.env.note_dependency(main_path.__file__)
    main, *extras = reading_paths(built_contents(app))
    if not any(name in path for path in extras):
        return
    app.env.note_dependency(str(FILE))
    note = f"**Extra:** the [main path](/{main[0]}.md) does not need this page."
    needed = (page for page in prerequisites_of(name) if page in app.env.found_docs)
    if links := "; ".join(f"[]({page}.md)" for page in needed):
        note += f" Read first: {links}."
    source[0] = _TITLE.sub(rf"\g<0>\n{{.{NOTE_CLASS}}}\n{note}\n\n", source[0], count=1)
