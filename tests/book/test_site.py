"""Static checks of the built site: it loads nothing external, and every link resolves.

Checks of all pages belong here, because each process that uses `site.pages` parses the whole site.
"""

from __future__ import annotations

import json
import re
from functools import cache
from itertools import pairwise
from pathlib import Path
from urllib.parse import unquote, urldefrag, urlsplit

from bs4 import BeautifulSoup, Tag

from autograder.base.catalog import GIVEN, REPOSITORY
from book.browser.pack import LICENSES, SITE_DIRECTORY
from book.tooling.contents import reading_paths
from tests.book.site import Site, chapters, contents

# The elements and attributes that a browser fetches automatically.
FETCHED = {
    "script": "src",
    "link": "href",
    "img": "src",
    "iframe": "src",
    "source": "src",
    "video": "src",
    "audio": "src",
    "object": "data",
}
EXTERNAL_URL = re.compile(r"^(?:https?:)?//")
EXTERNAL_IN_CSS = re.compile(r"url\(\s*['\"]?(?:https?:)?//|@import")
EXTERNAL_IN_SCRIPT = re.compile(
    r"(?:import|fetch|importScripts|EventSource|WebSocket)\s*\(\s*[\"'`](?:https?:|wss?:)?//"
)
LONG = 60  # characters, above which a line of a solution is distinctive


def attribute(tag: Tag, name: str) -> str:
    return str(tag.get(name, ""))


def tags(page: Tag) -> list[Tag]:
    """Return all elements. Filtering this list is much faster than matching a selector."""
    return page.find_all(True)


def with_class(page: Tag, *names: str) -> list[Tag]:
    return [tag for tag in tags(page) if not {*names}.isdisjoint(tag.get("class", ()))]


def fetched(page: Tag) -> list[str]:
    """Return the addresses that a browser fetches for a page."""
    return [attribute(tag, FETCHED[tag.name]) for tag in tags(page) if tag.name in FETCHED]


def test_pages_load_nothing_external(site: Site) -> None:
    others = {path.stem for path in site.html.glob("*.html")} - site.pages.keys()
    for name, page in {**site.pages, **{name: site.page(name) for name in others}}.items():
        external = [(name, url) for url in fetched(page) if EXTERNAL_URL.match(url)]
        scripts = [tag.string or "" for tag in page.find_all("script")]
        styles = [tag.string or "" for tag in page.find_all("style")]
        assert external == []
        assert [match[0] for match in map(EXTERNAL_IN_SCRIPT.search, scripts) if match] == []
        assert [match[0] for match in map(EXTERNAL_IN_CSS.search, styles) if match] == []


def test_each_page_is_under_a_megabyte(site: Site) -> None:
    """The size is uncompressed and includes the files that the page's tags refer to."""
    [icons] = site.html.rglob("fa-solid-900.woff2")
    weights = {}
    for name, page in site.pages.items():
        paths = {urlsplit(url).path for url in fetched(page) if url.startswith("_")}
        files = [icons, *(site.html / path for path in (f"{name}.html", *paths))]
        weights[name] = sum(file.stat().st_size for file in files if file.is_file())
    assert {name: weight for name, weight in weights.items() if weight >= 1_000_000} == {}


def test_style_sheets_load_nothing_external(site: Site) -> None:
    for file in sorted((site.html / "_static").rglob("*.css")):
        assert re.search(r"url\(\s*['\"]?(?:https?:)?//", file.read_text("utf-8")) is None, file


def test_pages_omit_scripts_that_need_the_network(site: Site) -> None:
    for name, page in site.pages.items():
        loaded = " ".join(attribute(tag, "src") for tag in page.find_all("script"))
        inline = " ".join(tag.string or "" for tag in page.find_all("script"))
        assert not re.search("thebe|require|html-manager|mathjax|plausible", loaded, re.I), name
        # The stage's class `mathjax_ignore` keeps a notebook's MathJax away from the player's text.
        assert not re.search("thebe|mathjax(?!_ignore)|plausible", inline, re.I), name


def test_every_internal_link_resolves(site: Site) -> None:
    anchors = {f"{name}.html": ids(page) for name, page in site.pages.items()}
    broken = [
        (name, link)
        for name, page in site.pages.items()
        for link in links(page)
        if not resolves(site.html, anchors, f"{name}.html", link)
    ]
    assert broken == []


def links(page: Tag) -> set[str]:
    """Return the targets of a page's internal links."""
    targets = {attribute(tag, "href") for tag in page.find_all("a") if tag.has_attr("href")}
    return {link for link in targets if not urlsplit(link).scheme}


def ids(page: BeautifulSoup) -> set[str]:
    return {attribute(tag, "id") for tag in tags(page) if tag.has_attr("id")}


def resolves(html: Path, anchors: dict[str, set[str]], page: str, link: str) -> bool:
    """Return whether the target of a link on `page` exists."""
    path, anchor = urldefrag(link)
    path = unquote(path.partition("?")[0]) or page
    if anchor and path in anchors:
        return unquote(anchor) in anchors[path]
    return (html / path).is_file()


def test_ids_are_unique(site: Site) -> None:
    for name, page in site.pages.items():
        found = [attribute(tag, "id") for tag in tags(page) if tag.has_attr("id")]
        assert sorted(set(found)) == sorted(found), name


def test_pages_have_one_title_and_images_have_alt_text(site: Site) -> None:
    for name, page in site.pages.items():
        # a second h1, outside the article, is only for printing
        assert len([tag for tag in page.find_all("h1") if tag.find_parent("article")]) == 1, name
        assert [str(tag) for tag in page.find_all("img") if not attribute(tag, "alt")] == [], name


def test_pages_contain_no_build_paths(site: Site) -> None:
    for name, page in site.pages.items():
        assert str(Path.home()) + "/" not in page.get_text(), name
        assert not re.search(r"/tmp/\S*(?:ipykernel|book)", page.get_text()), name


def test_launch_buttons_are_absent_unless_configured(site: Site) -> None:
    for page in site.pages.values():
        assert with_class(page, "dropdown-launch-buttons", "dropdown-source-buttons") == []


def test_next_button_follows_the_reading_paths(site: Site) -> None:
    """The last page of a path and the reference pages have no Next button."""
    following = {
        name: [
            attribute(link, "href")
            for footer in with_class(page, "prev-next-footer")
            for link in footer.select("a.right-next")
        ]
        for name, page in site.pages.items()
    }
    expected: dict[str, list[str]] = {name: [] for name in chapters()}
    for path in reading_paths(contents()):
        expected |= {name: [f"{after}.html"] for name, after in pairwise(path)}
    assert following == expected


def test_site_has_an_index_and_a_search_page(site: Site) -> None:
    assert f"{chapters()[0]}.html" in (site.html / "index.html").read_text("utf-8")
    assert (site.html / "search.html").is_file()


def test_every_page_links_to_the_licenses(site: Site) -> None:
    for name, page in site.pages.items():
        footers = page.find_all("footer")
        assert any(f"{SITE_DIRECTORY}/{LICENSES}" in links(each) for each in footers), name


def test_no_diagram_shows_an_internal_error(site: Site) -> None:
    """A run with the verdict UNKNOWN, or with a missing program, would be drawn like any other."""
    error = re.compile("UNKNOWN|our fault|internal error|there is no")
    for name, page in site.pages.items():
        texts = [each.get_text() for each in with_class(page, "run-title", "run-finding")]
        assert [text for text in texts if error.search(text)] == [], name


# --- solutions ------------------------------------------------------------------------------------


def test_no_solution_is_published(site: Site) -> None:
    """No page, notebook or download contains a distinctive line of a solution."""
    pages = {site.html / f"{name}.html": page for name, page in site.pages.items()}
    others = [file for file in sorted(site.html.rglob("*")) if file not in pages]
    texts = [*(page.get_text() for page in pages.values()), *map(_published_text, others)]
    published = "\n".join(
        {line for text in texts for line in text.splitlines() if len(line) > LONG}
    )
    leaked = {
        f"{file.parent.name}/{file.name}: {line}"
        for file in sorted((REPOSITORY / "solutions").rglob("*.py"))
        for line in secret_lines(file)
        if line in published
    }
    assert len(leaked) == 0, leaked


def _published_text(file: Path) -> str:
    """Return the text of a published file, or "" for binary files and the theme's files."""
    if (
        not file.is_file()
        or "_static" in file.parts
        or file.suffix not in (".html", ".md", ".py", ".ipynb")
    ):
        return ""
    text = file.read_text(encoding="utf-8")
    if file.suffix == ".html":
        return BeautifulSoup(text, "html.parser").get_text()
    if file.suffix == ".ipynb":
        return "\n".join("".join(cell["source"]) for cell in json.loads(text)["cells"])
    return text


def secret_lines(solution: Path) -> list[str]:
    """Return the long lines of a solution that appear in no provided file."""
    lines = {line.strip() for line in solution.read_text(encoding="utf-8").splitlines()}
    return sorted(line for line in lines if len(line) > LONG and line not in _provided())


@cache
def _provided() -> str:
    return "".join(path.read_text(encoding="utf-8") for path in GIVEN.rglob("*.py"))
