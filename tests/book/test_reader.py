"""Reads every page in a real browser without a network: layout, figures, accessibility, navigation."""

from __future__ import annotations

import re
from collections.abc import Iterator
from pathlib import Path
from typing import TYPE_CHECKING
from xml.etree import ElementTree

import pytest

from book.tooling.cache_key import CELL
from tests.book.session import PHONE, WIDE, Session, open_session
from tests.book.site import BOOK, SAMPLE_PAGES, chapters, served
from tests.tiers import sampled

if TYPE_CHECKING:
    from playwright.sync_api import Browser

PLAY_FIGURES = Path(__file__).with_name("play_figures.js").read_text(encoding="utf-8")
FIND_OVERFLOW = Path(__file__).with_name("find_overflow.js").read_text(encoding="utf-8")
FIND_COLLISIONS = Path(__file__).with_name("find_collisions.js").read_text(encoding="utf-8")
# Returns the start of each code block, folded or not, that is wider than its box. A cell's input
# would wrap instead, which hides the line's indentation, so it is measured without wrapping.
CLIPPED_BLOCKS = """() => {
  for (const details of document.querySelectorAll("article details")) details.open = true;
  for (const pre of document.querySelectorAll(".cell_input pre")) pre.style.whiteSpace = "pre";
  const blocks = [...document.querySelectorAll("article pre")];
  const cut = blocks.filter((pre) => pre.scrollWidth > pre.clientWidth);
  for (const pre of blocks) pre.style.whiteSpace = "";
  return cut.map((pre) => pre.textContent.slice(0, 80));
}"""
# A cell shows a sequence diagram if its last statement is a run.
RUN = re.compile(r"^run\(.*\n(?:[ )].*\n)*\Z", re.MULTILINE)
SVG = "{http://www.w3.org/2000/svg}"
SHAPES = {"svg", "g", "rect", "circle", "line", "path", "polygon", "polyline", "text", "tspan"}
NEXT = ".prev-next-footer a.right-next"


@pytest.fixture(scope="module")
def laptop(browser: Browser, address: str) -> Iterator[Session]:
    """One session for all chapters."""
    with open_session(browser, address, WIDE) as session:
        yield session
        session.errors.clear()  # each test has checked its own


@pytest.mark.parametrize(
    "name", sampled(chapters(), *SAMPLE_PAGES, "puzzles", "instructors", "api_node")
)
def test_page_layout_figures_and_accessibility(laptop: Session, name: str) -> None:
    """Check the light theme at laptop width and the dark theme at phone width."""
    laptop.errors.clear()
    laptop.open(f"{name}.html")
    laptop.set_display(WIDE, "light")
    result = laptop.page.evaluate(PLAY_FIGURES)
    assert result["problems"] == []
    cells = CELL.findall((BOOK / f"{name}.md").read_text(encoding="utf-8"))
    shown = [cell for cell in cells if not re.search("remove-cell|skip-execution", cell)]
    runs = list(filter(RUN.search, shown))
    assert result["played"] or not runs
    assert laptop.page.locator(".cell_output:has(.run-picture[data-live])").count() >= len(runs)
    assert laptop.page.evaluate(CLIPPED_BLOCKS) == []
    laptop.set_display(PHONE, "dark")
    assert laptop.page.evaluate(FIND_OVERFLOW) == ""
    assert laptop.page.evaluate(FIND_COLLISIONS) == []
    violations = laptop.accessibility_violations()
    laptop.set_display(WIDE, "light")
    violations += laptop.accessibility_violations()
    assert violations == []
    assert laptop.errors == []


def test_the_audit_finds_faint_text_after_similar_readable_text(laptop: Session) -> None:
    laptop.open("caches.html")
    laptop.set_display(WIDE, "light")
    laptop.page.locator("article").evaluate(
        """(article) => article.innerHTML = `<div><p>readable</p></div>
          <div><p style="color: #ddd">faint</p></div> <div style="background: #333"><p>dim</p></div>`"""
    )
    found = [re.search(r">(\w+)</p>", each)[1] for each in laptop.accessibility_violations()]
    assert found == ["faint", "dim"]


def test_the_audit_finds_a_link_that_looks_like_text(laptop: Session) -> None:
    laptop.open("caches.html")
    laptop.set_display(WIDE, "light")
    laptop.page.locator("article").evaluate(
        """(article) => article.innerHTML = ["underline", "none"].map((line) => `<p>A sentence with
          <a href="#" style="color: #444; text-decoration: ${line}">${line}</a> in it.</p>`).join("")"""
    )
    [violation] = laptop.accessibility_violations()
    assert re.search("link-in-text-block: .*>none</a>", violation)


def test_a_session_reports_and_diverts_an_external_request(laptop: Session, tmp_path: Path) -> None:
    (tmp_path / "elsewhere.html").touch()
    with served(tmp_path) as other:
        response = laptop.page.goto(f"{other}elsewhere.html")
    assert response.status == 404
    assert f"external request: {other}elsewhere.html" in laptop.errors


def test_dark_theme_persists_across_pages(tab: Session) -> None:
    tab.open("networks.html")
    page, html = tab.page, tab.page.locator("html")
    assert html.get_attribute("data-theme") == "light"
    page.locator(".theme-switch-button:visible").first.click()
    assert html.get_attribute("data-theme") == "dark"
    background = "getComputedStyle(document.querySelector('.run-picture')).backgroundColor"
    assert page.evaluate(background) == "rgb(20, 24, 29)"
    page.locator(NEXT).click()
    assert html.get_attribute("data-theme") == "dark"


def test_dark_page_prints_in_the_light_theme(tab: Session) -> None:
    tab.page.emulate_media(color_scheme="dark")
    tab.open("lock.html")
    tab.page.evaluate(
        """addEventListener("beforeprint", () => {
          window.printed = getComputedStyle(document.querySelector(".book-figure")).colorScheme;
        })"""
    )
    tab.page.pdf(page_ranges="1")
    assert tab.page.evaluate("printed") == "light"
    assert tab.page.locator("html").get_attribute("data-theme") == "dark"


@pytest.mark.parametrize("name", ["intro", "linearizability", "order", "spanner"])
def test_figures_download_as_standalone_svg(laptop: Session, name: str) -> None:
    laptop.open(f"{name}.html")
    figures = laptop.page.locator("article :is(.book-figure, .run-picture):has(+ .figure-download)")
    assert figures.count() >= 2
    for figure in figures.all():
        with laptop.page.expect_download() as download:
            figure.locator("+ .figure-download").click()
        drawing = ElementTree.parse(download.value.path()).getroot()
        tags = {element.tag.removeprefix(SVG) for element in drawing.iter()}
        assert tags <= SHAPES
        words = "".join(drawing.itertext())
        labels = figure.locator(":is(.figure-title, .run-title, svg text):visible")
        for label in labels.all_text_contents():
            assert "".join(label.split()) in "".join(words.split())


def test_search_finds_a_term(tab: Session) -> None:
    tab.open("intro.html")
    page = tab.page
    page.keyboard.press("Control+k")
    page.keyboard.type("linearizability")
    page.keyboard.press("Enter")
    page.wait_for_url("**/search.html?q=linearizability")
    with page.expect_navigation():
        page.locator("#search-results li a[href^='linearizability.html']").first.click()
    assert "lineariz" in str(page.text_content("article")).lower()


@pytest.mark.parametrize(
    ("old", "new"),
    [
        ("raft.html#raft-step-1", "raft_lab.html#raft-step-1"),
        ("raft.html#b-vote", "raft_lab.html#b-vote"),
        ("raft.html#overview", "raft_lab.html#handout"),
        ("raft_log.html#d-send-entries", "raft_log_lab.html#d-send-entries"),
        ("raft.html#the-lab", "raft.html#the-lab"),
        ("case_studies.html#spanner-waiting-out-the-clock-s-error", "spanner.html#why-wait"),
    ],
)
def test_old_link_reaches_its_section(tab: Session, address: str, old: str, new: str) -> None:
    tab.page.emulate_media(reduced_motion="no-preference")  # the page then scrolls smoothly
    tab.page.goto(address + old, wait_until="commit")
    tab.page.wait_for_url(address + new)
    top = tab.page.locator(":target").evaluate("e => e.offsetTop")
    tab.page.wait_for_function("top => Math.abs(scrollY - top) < innerHeight", arg=top)


def test_keyboard_navigation(tab: Session) -> None:
    tab.open("networks.html")
    page = tab.page
    page.keyboard.press("Tab")
    assert page.evaluate("document.activeElement.textContent").strip() == "Skip to main content"
    page.keyboard.press("Enter")
    page.keyboard.press("Tab")
    assert page.evaluate("Boolean(document.activeElement.closest('main'))")
    diagram = page.locator(".run-live svg.run-svg").first
    diagram.focus()
    counter = page.locator(".run-counter").first
    before = counter.text_content()
    page.keyboard.press("ArrowUp")
    assert counter.text_content() != before
    assert diagram.locator(".row.selected").count() == 1
    page.locator(NEXT).focus()
    page.keyboard.press("Enter")
    page.wait_for_url("**/linearizability.html")


def test_sidebar_opens_on_a_phone(browser: Browser, address: str) -> None:
    with open_session(browser, address, PHONE, has_touch=True, is_mobile=True) as session:
        session.open("intro.html")
        page = session.page
        entry = page.locator("#pst-primary-sidebar-modal a", has_text="Unreliable networks")
        assert not entry.is_visible()
        page.locator("button.primary-toggle:visible").first.tap()
        entry.wait_for()
        entry.tap()
        page.wait_for_url("**/networks.html")


def test_diagrams_are_visible_without_javascript(browser: Browser, address: str) -> None:
    with open_session(browser, address, WIDE, java_script_enabled=False) as session:
        session.open("networks.html")
        diagrams = session.page.locator(".run-picture")
        assert diagrams.count() == session.page.locator(".run-static > svg:visible").count() > 0


@pytest.mark.parametrize("name", ["linearizability", "own_system", "own_tests", "raft", "grpc"])
def test_histories_and_short_traces_fit_a_phone(tab: Session, name: str) -> None:
    tab.page.set_viewport_size({"width": PHONE, "height": 800})
    tab.open(f"{name}.html")
    misfits = tab.page.locator(".book-orders, .run-window, .book-outcomes").evaluate_all(
        """(all) => all.filter((e) => e.offsetHeight > innerHeight - 70
            || e.scrollHeight > e.clientHeight + 1 || e.scrollWidth > e.clientWidth + 1)
          .map((e) => e.closest("[aria-label]").ariaLabel)"""
    )
    assert misfits == []
