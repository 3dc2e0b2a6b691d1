"""The notebooks and hints files have the book's hints, the workspace's rules and a current picture."""

from __future__ import annotations

import json
import random
import re
import shutil
from contextlib import suppress
from pathlib import Path

import jupytext
import pytest
from bs4 import BeautifulSoup, Tag
from markdown_it import MarkdownIt
from nbconvert.filters.markdown_mistune import IPythonRenderer, MarkdownWithMath

from autograder.base.catalog import GIVEN, LABS, REPOSITORY
from autograder.course.stubs import StubsError
from autograder.course.stubs.myst import cells_of, without_references
from autograder.course.stubs.notebook import pages_of
from autograder.grading.handout_rules import rules_in
from book.browser.workspace.handout import render_handout
from book.pictures import stale_figures

BOOK = REPOSITORY / "book"
MARKDOWN = MarkdownIt().enable("table")


def parse(html: str) -> BeautifulSoup:
    return BeautifulSoup(html, "html.parser")


def rendered(lab: str, *prefixes: str) -> list[BeautifulSoup]:
    """Render the cells whose IDs have one of the prefixes, as nbgrader's feedback does."""
    return [
        parse(
            MarkdownWithMath(
                IPythonRenderer(escape=False, attachments=cell.get("attachments", {}))
            ).render("".join(cell["source"]))
        )
        for cell in json.loads((GIVEN / lab / f"{lab}.ipynb").read_bytes())["cells"]
        if cell["id"].startswith(prefixes)
    ]


def letters(element: Tag) -> str:
    return "".join(element.get_text().split())


@pytest.mark.slow_variations
@pytest.mark.parametrize("lab", LABS)
def test_notebook_and_hints_file_have_every_hint_of_the_book(lab: str) -> None:
    pages = "".join(page.read_text("utf-8") for page in pages_of(lab, BOOK))
    file = parse(MARKDOWN.render((GIVEN / lab / "HINTS.md").read_text("utf-8")))
    approaches = [each.parent.extract() for each in file("summary", string="Approach")]
    assert len(approaches) == pages.count("{approach}")
    assert [each.get_text() for each in file("summary")] == re.findall(r"} (Hint: .*)", pages)
    folded = [
        each
        for cell in rendered(lab, "rules", "hints")
        for each in cell("details", recursive=False)
    ]
    hints = [text for text in map(letters, folded) if text.startswith("Hint:")]
    assert hints == [letters(each) for each in file("details")]
    assert not [link for each in folded for link in each.select("a:not([href^=https])")]
    assert not re.search(r"`|\*\*|:::", "".join(map(letters, folded)))


@pytest.mark.slow_variations
@pytest.mark.parametrize("lab", LABS)
def test_rules_have_the_same_labels_and_text_as_in_the_workspace(lab: str) -> None:
    rules = list(rules_in((GIVEN / lab / "README.md").read_text("utf-8")))
    own = {rule.label: letters(parse(MARKDOWN.render(rule.text))) for rule in rules}
    for each in parse(render_handout(GIVEN, lab)).select("[data-label]"):
        assert own[str(each["data-label"])] == letters(each)


def test_step_lists_the_cited_rules_that_its_text_does_not_include() -> None:
    second, third = (cell.get_text() for cell in rendered("lock", "rules"))
    assert "Rule 1: Mutual exclusion" in second
    assert "Rule 3: Maybe" not in second
    assert "Rule 3: Maybe" in third


@pytest.mark.parametrize(
    ("source", "plain"),
    [
        ("[](lock.md)", "*A distributed lock* (in the book)"),
        ("{ref}`making-rpcs`", "*How to make an RPC* (in the book)"),
        ("{term}`clerks <clerk>` and [`a.py`](../a.py)", "clerks and `a.py`"),
        ("`a[b](c)` and [d](https://example.org)", "`a[b](c)` and [d](https://example.org)"),
    ],
)
def test_references_become_words(source: str, plain: str) -> None:
    assert without_references(source, BOOK) == plain


def test_link_to_a_missing_page_is_rejected() -> None:
    with pytest.raises(StubsError, match="nowhere"):
        without_references("[](nowhere.md)", BOOK)


@pytest.mark.slow
def test_pages_have_the_same_cells_as_in_jupytext() -> None:
    unusual = (
        "````md\n+++\n```{code-cell}\n```\n````\n```{code-cell}\n---\ntags:\n- book\n---\n1\n```"
    )
    pages = [page.read_text("utf-8") for lab in LABS for page in pages_of(lab, BOOK)]
    for text in (unusual, *pages):
        assert [cell[:3] for cell in cells_of(text)] == [
            (cell.cell_type == "code", cell.source.strip(), cell.metadata.get("tags", []))
            for cell in jupytext.reads(text, fmt="md:myst").cells
        ]


def test_random_pages_are_read_or_rejected_clearly(tmp_path: Path) -> None:
    pieces = [
        *("```", "````", "~~~", ":::", "```{code-cell}", "```{code-cell}\n:", "---", "+++", "+++ "),
        *(":tags: [book]", ":tags: 3", ":tags:", '{"tags": ["a"]}', "[1]", "{", "word", "# ", "1. "),
        *("**", "`", "{ref}`", " <", "[](", "[](/)", ")", "2026-13-45", *["\n"] * 12),
    ]  # fmt: skip
    chance = random.Random(1)
    for _ in range(3000):
        page = "".join(chance.choices(pieces, k=chance.randrange(30)))
        with suppress(StubsError):
            for cell in cells_of(page):
                assert cell.source in page
                assert isinstance(cell.tags, list)
            assert all(rule.label for rule in rules_in(without_references(page, tmp_path)))


@pytest.mark.parametrize("lab", LABS)
def test_notebook_embeds_one_small_picture_with_alt_text(lab: str) -> None:
    [[image]] = (cell("img") for cell in rendered(lab, "figure"))
    assert str(image["src"]).startswith("data:image/png;base64,")
    assert len(image["src"]) < 80_000
    assert len(image["alt"]) > 50


def test_pictures_are_current() -> None:
    assert list(stale_figures(BOOK)) == [], "Run `python -m book.pictures`."


def test_changed_figure_makes_its_picture_stale(tmp_path: Path) -> None:
    shutil.copytree(BOOK / "pictures", tmp_path / "pictures")
    shutil.copy(BOOK / "kv.md", tmp_path)
    changed = (BOOK / "lock.md").read_text("utf-8").replace('"Application"', '"Program"')
    (tmp_path / "lock.md").write_text(changed, "utf-8")
    assert list(stale_figures(tmp_path)) == ["lock"]
