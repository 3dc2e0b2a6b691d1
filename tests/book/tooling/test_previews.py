"""Link previews, tested on a one-page Sphinx project."""

from __future__ import annotations

from pathlib import Path

import pytest
from bs4 import BeautifulSoup
from sphinx.application import Sphinx
from sphinx.util.docutils import docutils_namespace

from autograder.base.catalog import REPOSITORY
from book.tooling.previews import DESCRIPTION_LENGTH, IMAGE
from tests.publishing.project import set_address

PAGE = f"""\
Locks
=====

.. note:: Not part of the description.

A "lock" <b> & a key.

{"More text. " * 30}
"""


@pytest.fixture(autouse=True)
def _no_book_url(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("BOOK_URL", raising=False)
    set_address(monkeypatch)


def build_tags(directory: Path, base_url: str = "") -> dict[str, str]:
    """Build the page and return its meta tags by name."""
    (directory / "index.rst").write_text(PAGE, encoding="utf-8")
    output = directory / "html"
    settings = {
        "extensions": ["book.tooling.previews"],
        "html_baseurl": base_url,
        "html_theme": "basic",
    }
    with docutils_namespace():
        Sphinx(directory, None, output, directory / "trees", "html", settings, status=None).build()
    page = BeautifulSoup((output / "index.html").read_text("utf-8"), "html.parser")
    return {
        str(tag.get("property") or tag.get("name")): str(tag.get("content"))
        for tag in page.find_all("meta")
    }


def test_preview_has_the_title_and_first_sentences(tmp_path: Path) -> None:
    tags = build_tags(tmp_path)
    assert tags["og:title"] == "Locks"
    assert tags["og:description"].startswith("A “lock” <b> & a key. More text.")
    assert len(tags["og:description"]) <= DESCRIPTION_LENGTH
    assert "og:image" not in tags  # it would need an absolute URL


def test_public_address_is_the_default(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    set_address(monkeypatch, Documentation="https://example.org/book/")
    assert build_tags(tmp_path)["og:image"] == f"https://example.org/book/{IMAGE}"


def test_environment_supplies_the_address(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("BOOK_URL", "https://example.org/course")
    tags = build_tags(tmp_path)
    assert tags["og:url"] == "https://example.org/course/index.html"
    assert tags["og:image"] == f"https://example.org/course/{IMAGE}"
    assert (REPOSITORY / "book" / IMAGE.removeprefix("_")).is_file()


def test_configured_address_takes_precedence(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setenv("BOOK_URL", "https://example.org/course")
    tags = build_tags(tmp_path, "https://example.com/")
    assert tags["og:image"] == f"https://example.com/{IMAGE}"
