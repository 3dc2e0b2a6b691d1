"""What the results of the book's tests rest on: grounds for `lasting`, see tests/lasting.py."""

from __future__ import annotations

import functools
import re
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from autograder.catalog import GIVEN, REPOSITORY
from autograder.sources import reached_from
from book.grounds import PATH, fingerprint, grounds, is_source
from tests.book.site import BOOK, chapters
from tests.rests import Grounds, version_of_browser, within

CHECKED = re.compile(r'check\("(\w+)"')
HEADING = re.compile(r"^#+ .*$", re.MULTILINE)
SETTINGS = ("_config.yml", "book/_toc.yml", "book/sphinx.py", "book/styles.py")
SHARED = "tests.book.conftest"  # what fixtures do


def on_cells(item: pytest.Item) -> Grounds:
    """For a test of the cells of the chapter `name`."""
    return code_of(item.path) | {fingerprint(BOOK / f"{name_in(item)}.md")}


def on_page(item: pytest.Item) -> Grounds:
    """For a test of the page of the chapter `name` in a browser."""
    chapter = BOOK / f"{name_in(item)}.md"
    return theme() | code_of(item.path) | {chapter, fingerprint(chapter), *included(chapter)}


def on_site(item: pytest.Item) -> Grounds:
    """For a test of all pages, and of what can be downloaded from them."""
    return site() | code_of(item.path)


def on_pages(*names: str) -> Callable[[pytest.Item], Grounds]:
    """For a test that uses the pages of these chapters, and may run the labs that they check."""
    pages = [BOOK / f"{name}.md" for name in names]
    labs = {lab for name in names for lab in CHECKED.findall(text_of(name))}

    def found(item: pytest.Item) -> Grounds:
        files = {each for each in code_of(item.path) | site() if isinstance(each, Path)}
        code = within(labs, (path for path in files if path.suffix not in (".md", ".ipynb")))
        shown = (each for page in pages for each in (page, fingerprint(page), *included(page)))
        return theme() | code | runs_in_a_page(frozenset(labs)) | {*shown}

    return found


def on_settings(item: pytest.Item) -> Grounds:
    """For a test of how a book is built, on a book of its own."""
    return theme() | code_of(item.path)


def on_figures(item: pytest.Item) -> Grounds:
    """For a test that makes figures as a cell would, and may look at them in a browser."""
    return figures(item.path) | code_of(item.path)


def on_grades(lab: str) -> Callable[[pytest.Item], Grounds]:
    """For a test that grades a lab by the command line, perhaps with files from its page."""

    def found(item: pytest.Item) -> Grounds:
        commands = reached_from(["autograder.__main__", "autograder.plugin"])
        given = filter(is_source, (GIVEN / lab).rglob("*"))
        return on_settings(item) | {BOOK / f"{lab}.md", *within([lab], [*given, *commands])}

    return found


# --- parts ----------------------------------------------------------------------------------------


@functools.cache
def code_of(test: Path) -> Grounds:
    """A module of tests, and what it imports."""
    module = ".".join(test.relative_to(REPOSITORY).with_suffix("").parts)
    return frozenset(reached_from([module, SHARED]))


@functools.cache
def theme() -> Grounds:
    """What all pages have, and what shows them."""
    titles = [HEADING.findall(text_of(name))[0] for name in chapters()]
    styles = filter(is_source, (BOOK / "static").glob("*"))
    settings = (REPOSITORY / name for name in SETTINGS)
    return frozenset([*styles, *settings, repr(titles), version_of_browser()])


@functools.cache
def site() -> Grounds:
    """All pages, with what can be downloaded from them."""
    folders = [path for name in ("book", "labs") for path in (REPOSITORY / name).rglob("*")]
    shown = (fingerprint(BOOK / f"{name}.md") for name in chapters())
    return theme() | {*filter(is_source, folders), *shown}


@functools.cache
def runs_in_a_page(labs: frozenset[str]) -> Grounds:
    """What the Python of a page imports to check these labs."""
    return frozenset(within(labs, reached_from(["book.browser.inside", "autograder.plugin"])))


@functools.cache
def figures(test: Path) -> Grounds:
    """What the code of tests makes figures of."""
    helpers = Path(__file__).with_name("figures.py")
    code = "\n".join(path.read_text(encoding="utf-8") for path in (test, helpers))
    return frozenset([*grounds(code, REPOSITORY), version_of_browser()])


def name_in(item: pytest.Item) -> str:
    """The name of the chapter that a test is about."""
    name: str = item.callspec.params["name"]  # type: ignore[attr-defined]
    return name


def text_of(name: str) -> str:
    """The text of a chapter."""
    return (BOOK / f"{name}.md").read_text(encoding="utf-8")


def included(chapter: Path) -> Iterator[Path | str]:
    """What else a chapter shows: files that it names, and the headings of chapters to which it leads."""
    for name in {each for each in PATH.findall(chapter.read_text(encoding="utf-8")) if "." in each}:
        for path in (BOOK / name, REPOSITORY / name):
            if path.is_file() and path.suffix == ".md":
                yield repr(HEADING.findall(path.read_text(encoding="utf-8")))
            elif path.is_file():
                yield path
