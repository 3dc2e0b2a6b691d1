"""An instructor's edition has its own title, labs and hints, without broken links."""

from __future__ import annotations

from pathlib import Path

import pytest
from bs4 import BeautifulSoup
from sphinx.application import Sphinx
from sphinx.errors import ConfigError
from sphinx.util.docutils import docutils_namespace

from autograder.base.catalog import GIVEN, LABS
from autograder.base.steps import MODES
from autograder.course.stubs.guidance import APPROACH_TITLES
from autograder.course.stubs.notebook import pages_in, pages_of
from book.tooling.contents import stages_in
from book.tooling.edition import remove_outlines, select_labs
from book.tooling.prerequisites import prerequisites_of
from tests.book.site import BOOK, contents
from tests.book.tooling.test_sphinx import CHAPTER, build_small_book

FRONT_PAGE = """\
# The original title

Read [](kv.md), [](raft.md), [the **log**](raft_log.md) and [](commit-rule).

<p id="raw"><a href="kv.html">Get</a> and <a class="x" href="raft_log.html#a"><b>commit</b></a>.</p>

<p id="games"><a href="workspace-kv.html?play">Put</a> or <a href="workspace-raft.html?play">crash</a>.</p>

```{main-labs}
```

{.ways-in}
- [Read](kv.md) one chapter.
- [Elect](raft.md) a leader.

::::{grid} 2
:class-container: course-map

:::{grid-item-card} One server
- [Store](kv.md)
- [Lock](lock.md)
:::

:::{grid-item-card} Consensus
- [Raft](raft.md)
:::
::::
"""
FILES = {
    "book/_toc.yml": """\
format: jb-book
root: intro
parts:
  - {caption: One, chapters: [{file: extra}, {file: kv, sections: [{file: kv_lab}]}, {file: lock}]}
  - {caption: Two, chapters: [{file: raft, sections: [{file: raft_log}]}]}
""",
    "book/kv.md": "# The store\n",
    "book/extra.md": "# Extra\n",
    "book/lock.md": "# The lock\n",
    "book/kv_lab.md": "# The lab\n",
    "book/raft.md": "# Elections\n",
    "book/raft_log.md": "# The log\n\n(commit-rule)=\n## Commitment\n",
}
HINTS = """
:::{approach}
Tame a platypus.
:::

+++ {"tags": ["book"]}

:::{dropdown} Hint: the idea
Think of a wombat.
:::

:::{dropdown} Hint: an outline
1. Feed the quokka.
:::

+++

Then find a narwhal.
"""


def test_edition_has_its_title_and_only_its_labs(tmp_path: Path) -> None:
    title = "CS 451: *Verteilte* Systeme für alle"
    settings = {
        "book_labs: []": "book_labs: [kv]",
        "title: Distributed systems, in Python": f'title: "{title}"',
    }
    built = build_small_book(tmp_path, FRONT_PAGE, FILES, **settings)
    assert not built.failed, built.output
    html = built.directory / "html"
    assert not {"lock", "raft", "raft_log"} & {page.stem for page in html.glob("*.html")}
    front, store = (
        BeautifulSoup((html / f"{name}.html").read_text("utf-8"), "html.parser")
        for name in ("intro", "kv")
    )
    for place in ("article h1", ".logo__title"):
        assert front.select_one(place).get_text().startswith(title)
    sentence = front.select_one("article p")
    assert sentence.get_text() == "Read The store, Elections, the log and Commitment."
    assert [link["href"] for link in sentence.select("a")] == ["kv.html"]
    assert front.select_one("#raw").decode_contents() == (
        '<a href="kv.html">Get</a> and <b>commit</b>.'
    )
    assert [link.get_text() for link in front.select("#games a")] == ["Put"]
    assert front.select_one(".ways-in").get_text().strip() == "Read one chapter."
    assert front.select_one(".course-map").get_text().split() == ["One", "server", "Store"]
    assert store.select_one("a.right-next")["href"] == "kv_lab.html"
    assert front.select_one("a.right-next")["href"] == "kv.html"  # past the extra
    assert [link["href"] for link in front.select(".main-labs a")] == ["kv.html"]
    assert [link["href"] for link in front.select(".main-path a")] == ["kv.html", "kv_lab.html"]


@pytest.mark.parametrize("lab", LABS)
def test_edition_with_one_lab_has_its_pages_and_the_chapters_that_others_need(lab: str) -> None:
    pages = set(pages_in(select_labs(contents(), [lab])))
    of_labs = {name: {page.stem for page in pages_of(name, BOOK)} for name in LABS}
    needed = {each for page in pages for each in prerequisites_of(page)}
    assert of_labs[lab] | needed | {"gossip_begin"} <= pages
    assert pages & set().union(*of_labs.values()) <= of_labs[lab] | needed


def test_a_solved_lab_stops_the_build(tmp_path: Path) -> None:
    built = build_small_book(tmp_path, CHAPTER, {"labs/lock/lock.py": "class Lock: ..."})
    assert built.failed
    assert "lock.py has been edited" in built.output
    assert not list(tmp_path.rglob("intro.html"))


def test_own_sections_share_the_fate_of_their_lab() -> None:
    answers = {"file": "answers", "sections": [{"file": "more_answers"}]}
    chapters = [
        {"file": "kv", "sections": [{"file": "raft_preview"}]},
        {"file": "twopc", "sections": [{"file": "twopc_lab"}, answers]},
    ]
    parts = [
        {"caption": "Foundations", "chapters": [{"file": "lock_basics"}]},
        {"caption": "Labs", "chapters": chapters},
    ]
    selected = select_labs({"parts": parts}, ["kv"])
    assert [*pages_in(selected)] == ["lock_basics", "kv", "raft_preview"]


def test_contents_without_parts_fill_the_sidebar(tmp_path: Path) -> None:
    flat = "format: jb-book\nroot: intro\noptions: {maxdepth: 1}\nchapters: [{file: extra}, {file: kv}]"
    built = build_small_book(tmp_path, "# A book\n", FILES | {"book/_toc.yml": flat})
    assert not built.failed, built.output
    front = BeautifulSoup((built.directory / "html/intro.html").read_bytes(), "html.parser")
    assert [link["href"] for link in front.select(".bd-docs-nav a")] == ["kv.html", "extra.html"]


def test_stage_without_its_lab_is_not_called_a_lab() -> None:
    stages = {each.heading: each for each in stages_in(select_labs(contents(), ["lock"]))}
    assert [each.number for each in stages.values() if each.number] == [2]
    assert not any(page.endswith("_lab") for page in stages["Raft"].pages)
    assert not any(each.hours for each in stages.values())


@pytest.mark.parametrize("labs", ["kv", ["kv", "paxos"], [1]])
def test_unknown_lab_is_an_error(labs: list[str]) -> None:
    with pytest.raises(ConfigError, match="must be a list of labs"):
        select_labs(contents(), labs)


def _files_with(word: str, html: Path) -> set[str]:
    files = (path for path in html.rglob("*") if path.is_file())
    return {
        path.relative_to(html).as_posix() for path in files if word.encode() in path.read_bytes()
    }


@pytest.mark.parametrize(
    ("outlines", "approaches", "mode"),
    [("true", "true", "guided"), ("false", "true", "design"), ("true", "false", "guided")],
)
def test_outlines_and_approaches_are_in_the_whole_site_or_nowhere(
    tmp_path: Path, outlines: str, approaches: str, mode: str
) -> None:
    files = {
        "book/_toc.yml": "format: jb-book\nroot: intro\n"
        "parts: [{caption: One, chapters: [{file: plain}]}]\n",
        "book/plain.md": f"# Not a notebook\n{HINTS}\n{{download}}`../lock.ipynb`\n\n"
        ":::{dropdown} Answer: an outline\nA quokka.\n:::\n\n"
        "## After you pass\n\n```{after-you-pass} lock\n```\n",
        "solutions/lock/DESIGN.md": "# Design\n\n## Why\n\nA numbat.\n",
        "lock.ipynb": (GIVEN / "lock" / "lock.ipynb").read_text("utf-8"),
    }
    settings = {
        "book_outlines: true": f"book_outlines: {outlines}",
        "book_approaches: true": f"book_approaches: {approaches}",
        "book_mode: guided": f"book_mode: {mode}",
        # With a launch button, the site also offers a chapter as a notebook.
        '  url: ""': '  url: "https://github.com/somebody/fork"',
        '  binderhub_url: ""': '  binderhub_url: "https://hub.example.org"',
    }
    built = build_small_book(tmp_path, CHAPTER + HINTS, files, **settings)
    assert not built.failed, built.output
    html = built.directory / "html"
    has_approaches = approaches == "true"
    has_outlines = has_approaches and outlines == "true"
    sources = {f"_sources/{name}" for name in ("intro.md", "intro.ipynb", "plain.md")}
    everywhere = {"intro.html", "plain.html", "searchindex.js", *sources}
    assert _files_with("wombat", html) == _files_with("narwhal", html) == everywhere
    assert _files_with("quokka", html) == (everywhere if has_outlines else set())
    assert _files_with("platypu", html) == (everywhere if has_approaches else set())
    with_notes = {"plain.html", "searchindex.js"} if has_outlines else set()
    assert _files_with("numbat", html) == with_notes
    assert bool(_files_with("After you pass", html)) == has_outlines

    page = BeautifulSoup((html / "plain.html").read_bytes(), "html.parser")
    checked = [button["value"] for button in page.select(".mode-switch [checked]")]
    assert checked == ([mode] if has_approaches else [])
    links = page.select("article a.download")
    notebooks = [(html / link["href"]).read_text("utf-8") for link in links]
    assert all("Hint: the idea" in each for each in notebooks)
    assert {"Hint: an outline" in each for each in notebooks} == {has_outlines}
    titles = [[t for t in APPROACH_TITLES.values() if f">{t}<" in each] for each in notebooks]
    assert titles == ([["Approach"], ["Hint: the approach"]] if has_approaches else [[]])
    [released] = html.glob("_downloads/*/lock.ipynb")  # this address has the edition's mode
    assert released == html / links[MODES.index(mode)]["href"]


@pytest.mark.parametrize(
    "outline",
    [
        "::::{dropdown} Hint: an outline\n:::{note}\nInner.\n:::\nOuter.\n::::",
        "```{dropdown} Hint: an outline\n:open:\n\n1. One.\n```",
        "  :::{dropdown}  Hint: an outline \n  1. One.\n  ::::",
    ],
)
def test_outline_is_removed_up_to_its_own_closing_fence(outline: str) -> None:
    other = "\n:::{dropdown} Hint: an outline of history\nKept.\n:::\n"
    blank = "\n" * outline.count("\n")
    assert remove_outlines(2 * (outline + other)) == 2 * (blank + other)


@pytest.mark.parametrize(
    ("name", "value", "valid"),
    [
        ("book_outlines", "false", "true or false"),
        ("book_approaches", "false", "true or false"),
        ("book_mode", "expert", "guided or design"),
        ("book_mode", ["design"], "guided or design"),
    ],
)
def test_invalid_setting_is_an_error(tmp_path: Path, name: str, value: object, valid: str) -> None:
    settings = {"extensions": ["book.tooling.edition"], name: value}  # as Jupyter Book passes them
    with docutils_namespace(), pytest.raises(ConfigError) as raised:
        Sphinx(tmp_path, None, tmp_path / "html", tmp_path / "trees", "html", settings, status=None)
    assert f"{name} in _config.yml is {value!r}, but must be {valid}" in str(raised.value)
