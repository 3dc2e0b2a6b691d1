"""The order of the book's pages: the main path, then the extras, then the reference parts.

`_toc.yml` lists the pages by subject, and `autograder.base.main_path` selects the first pages.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Mapping
from dataclasses import replace
from functools import cache
from pathlib import Path
from typing import Any

import yaml
from sphinx.application import Sphinx

from autograder.base.main_path import MAIN_PATH, Stage
from autograder.course.stubs.notebook import pages_in

REFERENCE_PARTS = ("Reference", "For instructors")  # captions in `_toc.yml`, up to a colon
_MAIN_PAGES = {page for stage in MAIN_PATH for page in stage.pages}
Contents = Mapping[str, Any]
Part = dict[str, Any]


@cache
def _parse(text: str) -> Contents:
    contents: dict[str, Any] = yaml.safe_load(text)
    if chapters := contents.pop("chapters", None):  # Jupyter Book's short form of a single part
        options = contents.pop("options", {})
        contents["parts"] = [{"caption": "Chapters", **options, "chapters": chapters}]
    return contents


def read_contents(file: Path) -> Contents:
    """Read a table of contents. The result is shared, so the caller must not change it."""
    return _parse(file.read_text(encoding="utf-8"))


def built_contents(app: Sphinx) -> Contents:
    """Return the table of contents of the edition that is being built."""
    return read_contents(Path(app.srcdir, app.config.external_toc_path))


def without_pages(contents: Contents, pages: Collection[str]) -> dict[str, Any]:
    """Remove pages, and the parts that they leave empty. Their sections become chapters."""

    def kept(entries: list[dict[str, Any]]) -> Iterator[dict[str, Any]]:
        for entry in map(dict, entries):
            sections = list(kept(entry.pop("sections", [])))
            if entry["file"] in pages:
                yield from sections
            else:
                yield entry | ({"sections": sections} if sections else {})

    parts = [
        {**part, "chapters": chapters}
        for part in contents.get("parts", [])
        if (chapters := list(kept(part["chapters"])))
    ]
    return _with_parts(contents, parts)


def _with_parts(contents: Contents, parts: list[Part]) -> dict[str, Any]:
    others = {key: value for key, value in contents.items() if key != "parts"}
    return others | ({"parts": parts} if parts else {})  # Jupyter Book rejects an empty list


def stages_in(contents: Contents) -> Iterator[Stage]:
    """Yield the main path as far as an edition has it. A stage without its labs has no number."""
    pages = set(pages_in(contents))
    for stage in MAIN_PATH:
        chapters = tuple(
            each if each.lab_page in pages else replace(each, lab_link="")
            for each in stage.chapters
            if each.page in pages
        )
        if labs := tuple(c.page for c in chapters if c.page in stage.labs and c.lab_page):
            hours = stage.hours if labs == stage.labs else None
            yield replace(stage, chapters=chapters, labs=labs, hours=hours)
        elif chapters:
            yield Stage(stage.title, chapters)


def fold_of(part: Part) -> str:
    """Return the name of a reference part's fold. "For instructors: Teaching" is a group within one."""
    return str(part["caption"]).partition(": ")[0]


def other_parts(contents: Contents) -> tuple[list[Part], list[Part]]:
    """Return the parts with the extras, and the reference parts."""
    parts = without_pages(contents, _MAIN_PAGES).get("parts", [])
    reference = [part for part in parts if fold_of(part) in REFERENCE_PARTS]
    return [part for part in parts if part not in reference], reference


def main_path_first(contents: Contents) -> dict[str, Any]:
    """Return a table of contents that begins with a part for each stage of the main path."""
    main = [
        {"caption": stage.heading, "chapters": [{"file": page} for page in stage.pages]}
        for stage in stages_in(contents)
    ]
    extras, reference = other_parts(contents)
    return _with_parts(contents, main + extras + reference)


def reading_paths(contents: Contents) -> list[list[str]]:
    """Return the sequences of pages that Next follows: the main path, then each part's extras."""
    main = [contents["root"], *(page for stage in stages_in(contents) for page in stage.pages)]
    extras, _ = other_parts(contents)
    return [main, *(list(pages_in(part)) for part in extras)]


def is_extra(page: Path) -> bool:
    """Return whether a page of the book is a chapter or a lab outside the main path."""
    _, *extras = reading_paths(read_contents(page.with_name("_toc.yml")))
    return any(page.stem in path for path in extras)
