"""Every button in the book works, or is replaced by a note that links to the solution it needs."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

import pytest

from autograder.base.catalog import LABS, REPOSITORY, own_files
from book.tooling.cache_key import CELL
from tests.book.session import PYTHON_TIMEOUT, Session
from tests.book.site import BOOK, SAMPLE_PAGES, Site, chapters
from tests.book.workspace import FAILED, Workspace
from tests.tiers import sampled

if TYPE_CHECKING:
    from playwright.sync_api import ElementHandle

PAGES = [name for name in chapters() if CELL.search((BOOK / f"{name}.md").read_text("utf-8"))]
SOLUTIONS = REPOSITORY / "solutions"
LABELS = ("Change and run", "Try it here")
PRESS = Path(__file__).with_name("press_button.js").read_text(encoding="utf-8")
WITHOUT_BUTTON_OR_NOTE = """() => [...document.querySelectorAll("article .cell:has(.cell_input)")]
  .filter((cell) => !(cell.querySelector(".live-bar") ?? cell.nextElementSibling?.closest(".live-bar")
    ?? cell.nextElementSibling?.nextElementSibling)?.matches(".live-bar:has(.live-button, .live-note)"))
  .map((cell) => cell.textContent)"""
STORE = """(files) => {
  for (const [name, text] of Object.entries(files)) localStorage.setItem(`course/${name}`, text);
}"""


@pytest.mark.parametrize("name", sampled(PAGES, *SAMPLE_PAGES))
def test_every_button_works(session: Session, site: Site, name: str) -> None:
    """First with empty storage; then, with solutions stored, the buttons that asked for one."""
    page = session.page
    [other_tab] = [tab for tab in page.context.pages if tab is not page]
    session.open(f"{name}.html")
    offered = page.query_selector_all("article .live-button:not([hidden])")
    offered = [button for button in offered if button.text_content() in LABELS]
    withheld = page.query_selector_all("article .live-button[hidden]")
    assert page.evaluate(WITHOUT_BUTTON_OR_NOTE) == []
    page.evaluate(
        "document.querySelectorAll('article details').forEach((each) => each.open = true)"
    )
    for button in withheld:
        _check_note(site, button)
    for button in offered:
        _press(button)
    other_tab.evaluate(STORE, {file: (SOLUTIONS / file).read_text("utf-8") for file in own_files()})
    for button in withheld:
        button.wait_for_element_state("visible")  # once the other tab's change has arrived
        _press(button)


@pytest.mark.parametrize("name", sampled(["first", *LABS], "first", "mapreduce"))
def test_every_step_opens_and_its_tests_run_on_the_stubs(session: Session, name: str) -> None:
    tab = Workspace(session.page, session.address, session.errors)
    tab.enter(f"{name}.html")
    assert tab.run("Run all steps") == FAILED
    tab.show("step")
    assert "UNKNOWN" not in tab.page.evaluate("JSON.stringify(localStorage)")
    for row in tab.page.locator("#checklist a").all():
        row.click()
        tab.page.locator(
            f"#checklist [aria-current=step][href='{row.get_attribute('href')}']"
        ).wait_for()
        is_hardening = row.get_attribute("href") == "#optional-hardening"  # it runs only on request
        assert (tab.page.locator("#test-list .untried").count() > 0) == is_hardening
        assert tab.page.locator("#step .check:empty").count() == 0


def test_explore_reports_a_stub_with_a_replay_command_and_a_diagram(session: Session) -> None:
    page = session.page
    session.open("twopc_lab.html")
    session.press("Explore")
    session.wait_for("FAIL: a schedule fails without any fault.")
    output = page.locator(".live-exploration")
    assert "is not implemented" in output.inner_text()
    assert "--lab twopc --scenario two_transactions --replay none" in output.inner_text()
    assert output.locator("iframe").count() == 1


def _check_note(site: Site, button: ElementHandle) -> None:
    """Check that the note next to a hidden button links to an editor of each lab that it names."""
    note = button.query_selector("xpath=following-sibling::*[@class='live-note']")
    assert note is not None
    assert "first write or paste your solution" in note.inner_text()
    links = note.query_selector_all("a")
    assert links
    for link in links:
        lab = link.inner_text().removesuffix(" lab")
        target = str(link.get_attribute("href")).partition("#")[0]
        assert target == f"workspace-{lab}.html" or (lab, target) == (
            "gossip",
            "workspace-first.html",
        )
        assert (site.html / target).is_file()


def _press(button: ElementHandle) -> None:
    """Press a button and check the expected result for its label."""
    seen = button.evaluate(PRESS, PYTHON_TIMEOUT)
    assert seen["wasVisible"]
    assert seen["label"] in LABELS
    assert seen["status"] == "Done.", seen["errors"]
    assert "NotImplementedError" not in seen["after"], "the cell ran a stub"
    if seen["label"] == "Try it here" or "deliberately faulty" in seen["note"]:
        assert seen["after"]
    else:
        assert seen["after"] == seen["before"]
