"""The front page's first screen, in a real browser."""

from __future__ import annotations

from typing import TYPE_CHECKING

import pytest

from tests.book.session import PHONE, WIDE, Session, open_session

if TYPE_CHECKING:
    from playwright.sync_api import Browser

SCREEN_HEIGHT = 800
HAS_MOVED = "(style) => document.querySelector('.group-packet').getAttribute('style') !== style"
TOGGLE_OFFSET = """(cell) => cell.querySelector(".cell-source > summary").getBoundingClientRect().top
  - cell.querySelector(".book-group").getBoundingClientRect().bottom"""
LOADED = """() => ["navigation", "resource"].flatMap((type) => performance.getEntriesByType(type))
  .map((entry) => [entry.name, entry.decodedBodySize])"""


@pytest.mark.parametrize("width", [WIDE, PHONE])
def test_first_screen_has_the_main_action_and_moving_messages(
    browser: Browser, address: str, width: int
) -> None:
    with open_session(browser, address, width) as session:
        page = session.page
        page.set_viewport_size({"width": width, "height": SCREEN_HEIGHT})
        session.open("intro.html")
        page.wait_for_function(
            HAS_MOVED, arg=page.locator(".group-packet").first.get_attribute("style")
        )
        assert page.locator(".main-action a").get_attribute("href") == "workspace-first.html"
        for part in (".main-action a", ".group-stage", ".book-group .figure-controls"):
            box = page.locator(part).bounding_box()
            assert box
            assert 0 < box["y"] < box["y"] + box["height"] <= SCREEN_HEIGHT, part
        loaded = page.evaluate(LOADED)
        assert [name for name, _ in loaded if "pyodide" in name or ".zip" in name] == []
        assert 100_000 < sum(size for _, size in loaded) < 1_000_000


def test_sidebar_is_closed_until_the_reader_opens_it(tab: Session) -> None:
    tab.open("intro.html")
    entry = tab.page.locator("#pst-primary-sidebar a", has_text="Unreliable networks")
    assert not entry.is_visible()
    tab.page.locator("button.primary-toggle:visible").click()
    entry.click()
    tab.page.wait_for_url("**/networks.html")


@pytest.mark.parametrize("width", [WIDE, PHONE])
def test_show_code_stays_below_the_figure_without_the_download_button(
    tab: Session, width: int
) -> None:
    tab.resize(width)
    tab.open("intro.html")
    cell = tab.page.locator(".cell:has(.book-group)")
    cell.locator(".figure-download").evaluate("button => button.remove()")
    figure = cell.locator(".book-group").bounding_box()
    toggle = cell.locator(".cell-source > summary").bounding_box()
    assert figure
    assert toggle
    assert toggle["y"] >= figure["y"] + figure["height"]


def test_show_code_stays_in_place_beside_the_download_button(tab: Session) -> None:
    tab.open("intro.html")
    cell = tab.page.locator(".cell:has(.book-group)")
    cell.locator(".figure-download").click(trial=True)
    closed = cell.evaluate(TOGGLE_OFFSET)
    cell.locator(".cell-source > summary").click()
    assert cell.evaluate(TOGGLE_OFFSET) == pytest.approx(closed, abs=1)
    cell.locator(".figure-download").click(trial=True)
