"""The page of puzzles leads through all of them, in the whole book and in an edition."""

from __future__ import annotations

import json
import re

import pytest
from bs4 import BeautifulSoup

from tests.book.figures.test_puzzles import PUZZLES, SOLUTIONS
from tests.book.session import PHONE, WIDE, open_session
from tests.book.site import BOOK
from tests.book.tooling.test_sphinx import build_small_book

SCREENS = {WIDE: 800, PHONE: 844}
# Makes the moves, and returns the first thing that leaves the screen or moves Deliver.
PLAY = """(figure, moves) => {
  const box = (selector) => figure.querySelector(selector).getBoundingClientRect();
  const header = document.querySelector(".bd-header-article").getBoundingClientRect().bottom;
  const deliver = box("[data-move=d]").top;
  for (const move of moves) {
    if (box(".figure-title").top < header) return `the title is hidden before ${move}`;
    if (box(".puzzle-tools").bottom > innerHeight) return `the controls are hidden before ${move}`;
    if (Math.abs(box("[data-move=d]").top - deliver) > 1) return `Deliver has moved before ${move}`;
    figure.querySelector(`[data-move=${move}]`).click();
  }
  return box(".puzzle-next").bottom > innerHeight ? "the next puzzle is hidden" : "";
}"""


@pytest.mark.nightly
@pytest.mark.parametrize("width", SCREENS)
def test_next_puzzle_leads_through_all_and_each_fits_the_screen(browser, address, width):
    with open_session(browser, address, width, reduced_motion="reduce") as session:
        page = session.page
        page.set_viewport_size({"width": width, "height": SCREENS[width]})
        session.open("puzzles.html")
        cards = page.locator(".puzzle-cards li")
        names = [card.get_attribute("data-puzzle") for card in cards.all()]
        assert sorted(names) == sorted(PUZZLES)
        assert page.inner_text(".puzzle-count") == f"0 of {len(names)} solved"
        cards.nth(1).click()  # so that the series has to wrap around
        for name in [*names[1:], names[0]]:
            page.wait_for_url(f"**/*.html#puzzle-{name}")
            moves = re.findall(r"\D\d*", SOLUTIONS[name][0])
            assert page.locator(f"#puzzle-{name}").evaluate(PLAY, moves) == "", name
            page.click(".puzzle-next")
        page.wait_for_url("**/puzzles.html")
        assert page.inner_text(".puzzle-count") == f"You have solved all {len(names)} puzzles."
        marks = page.locator(".puzzle-solved").all_inner_texts()
        assert [int(mark.split()[3]) for mark in marks] == [SOLUTIONS[name][1] for name in names]
        session.set_display(width, "light" if width == WIDE else "dark")
        assert session.accessibility_violations() == []


def test_open_list_marks_a_puzzle_solved_in_another_tab(browser, address):
    with open_session(browser, address, WIDE) as session:
        session.open("puzzles.html")
        other = session.page.context.new_page()
        other.goto(f"{address}intro.html#puzzle-double_charge")
        other.click("[data-move=d]")
        other.click("[data-move=x]")
        other.get_by_role("button", name="Deliver all").click()
        session.page.get_by_text(f"1 of {len(PUZZLES)} solved").wait_for()
        link = session.page.get_by_role("link", name="Next puzzle").get_attribute("href")
        assert link == f"{address}networks.html#puzzle-late_request"


def test_edition_lists_only_its_own_puzzles(tmp_path):
    files = {
        "book/_toc.yml": "format: jb-book\nroot: intro\nparts:\n"
        "  - {caption: Foundations, chapters: [{file: puzzles}, {file: testing}]}\n"
        "  - {caption: Labs, chapters: [{file: raft}, {file: twopc}]}\n",
        "book/puzzles.md": (BOOK / "puzzles.md").read_text(encoding="utf-8"),
        "book/testing.md": "# Testing\n",
        "book/raft.md": "# Raft\n\n(stale-vote)=\n## Play\n",
        "book/twopc.md": "# Commit\n\n(impatient-participant)=\n## Play\n",
    }
    for source in (*(BOOK / "figures").rglob("*.py"), *(BOOK / "programs/puzzles").glob("*.py")):
        files[source.relative_to(BOOK.parent).as_posix()] = source.read_text(encoding="utf-8")
    built = build_small_book(tmp_path, "# Front\n", files, **{"book_labs: []": "book_labs: [raft]"})
    assert not built.failed, built.output
    front, cards, raft = (
        BeautifulSoup((built.directory / f"html/{name}.html").read_text("utf-8"), "html.parser")
        for name in ("intro", "puzzles", "raft")
    )
    links = [link["href"] for link in cards.select(".puzzle-cards a")]
    assert links == ["raft.html#puzzle-stale_vote"]
    assert [p["link"] for p in json.loads(raft.select_one("#puzzle-list").string)["puzzles"]] == [
        "#puzzle-stale_vote"
    ]
    assert front.select_one(".other-pages a[href='puzzles.html']")
    assert front.select_one("a.right-next")["href"] == "raft.html"
