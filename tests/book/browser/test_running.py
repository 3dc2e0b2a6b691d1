"""A reader edits and runs a chapter's cells in the browser."""

from __future__ import annotations

from typing import TYPE_CHECKING

from tests.book.session import PYTHON_TIMEOUT, WIDE, Session, open_session
from tests.book.workspace import IDLE_WORKER, Workspace

if TYPE_CHECKING:
    from playwright.sync_api import Browser

# Programs that exhaust a resource, and the message that the reader gets.
RUNAWAY_PROGRAMS = {
    "def deeper(): return deeper()\ndeeper()": "RecursionError",
    "for _ in range(1_000): print('x' * 1_000_000)": "more characters are not shown",
    # Unlike a bytearray, this buffer is not filled, which would take many seconds.
    "import io\nkept = [io.BufferedReader(io.BytesIO(), 10**8) for _ in range(1_000)]": "MemoryError",
}


def test_page_survives_a_failed_download_and_runaway_programs(
    browser: Browser, address: str
) -> None:
    with open_session(browser, address, WIDE, reduced_motion="reduce") as session:
        page = session.page
        session.open("networks.html")
        page.context.route("**/worker.js", lambda route: route.abort())
        session.press("Change and run", below="run(lost_request")
        session.wait_for("Python could not be loaded")
        assert page.locator(".live-output .run-picture").count() == 1
        page.context.unroute("**/worker.js")
        session.press("Run")  # like "Try again", it repeats the download
        session.wait_for("Done.")
        output = page.locator(".live-output")
        assert output.locator(".run-live svg").count() == 1
        for program, message in RUNAWAY_PROGRAMS.items():
            session.write("This cell", program)
            session.press("Run")
            page.get_by_text(message).first.wait_for(timeout=PYTHON_TIMEOUT)
            page.locator("body:not(.live-busy)").wait_for()
            session.write("This cell", "print('still ' + 'here')")
            session.press("Run")
            session.wait_for("Done.")
            assert output.inner_text().strip() == "still here"


def test_caption_is_marked_after_an_edit(session: Session) -> None:
    session.open("linearizability.html")
    cell = session.page.locator(".cell.tag_try-price")
    caption = cell.locator(".diagram-caption")
    source = cell.locator(".cell_input pre").text_content()
    original = caption.inner_text()
    session.press("Change and run", below="def night_of_the_price")
    session.wait_for("Done.")
    assert caption.inner_text() == original
    session.write("This cell", f"{source}# edited")
    session.press("Run")
    caption.get_by_text("Before your edit:").wait_for(timeout=PYTHON_TIMEOUT)
    assert caption.inner_text() == f"Before your edit: {original}"


def test_folded_code_follows_its_figure(tab: Session) -> None:
    tab.open("networks.html")
    assert "Show code cell source" not in tab.page.content()
    cell = tab.page.locator(".cell:has(> .cell_output + .cell-source)").first
    button = cell.get_by_role("button", name="Change and run")
    assert not button.is_visible()
    cell.locator(".cell-source > summary").press("Enter")
    assert button.is_visible()
    assert cell.locator(".cell_input").is_visible()


def test_unfinished_solution_keeps_the_figure(session: Session) -> None:
    """The button appears with the first edit of the lab, and disappears when the stub is restored."""
    page = session.page
    session.open("raft.html")
    cell = page.locator("article .cell", has_text="def an_ordinary_election")
    bar, output = cell.locator(".live-bar"), cell.locator(".cell_output")
    figure = output.text_content()
    cell.locator(".cell-source > summary").click()
    assert bar.get_by_role("button").count() == 0
    other = Workspace(page.context.new_page(), session.address)
    other.page.add_init_script(IDLE_WORKER)
    other.open(str(bar.get_by_role("link", name="raft lab").get_attribute("href")))
    other.editor.press("Control+Home")
    other.page.keyboard.type("# started\n")
    bar.get_by_role("button").wait_for()
    other.click("Versions")
    other.page.get_by_role("listbox").select_option("The original stub")
    other.click("Restore this version")
    bar.get_by_role("button").wait_for(state="hidden")
    other.editor.press("Control+Home")
    other.page.keyboard.type("# started again\n")
    bar.get_by_role("button", name="Change and run").click()
    session.wait_for("The cell failed.")
    message = cell.locator(".live-error").inner_text()
    assert "It runs your raft/log.py and raft/raft.py" in message
    assert "Raft.__init__" in message
    assert output.text_content() == figure
    assert session.accessibility_violations() == []


def test_edit_affects_later_cells(session: Session) -> None:
    session.open("own_system.html")
    session.press("Change and run", below="LOG = ")
    session.wait_for("Done.")
    session.write("This cell", 'LOG = ""')
    session.press("Change and run", below="LOG.splitlines")
    session.page.locator(".live-output", has_text="PASS").wait_for(timeout=PYTHON_TIMEOUT)


def test_question_runs_a_copy_of_its_cell(session: Session) -> None:
    session.open("networks.html")
    session.press("Try it here")
    session.wait_for("Done.")
    assert session.page.locator("#questions .live-output .run-live svg").count() == 1


def test_editor_and_python_load_only_on_request(browser: Browser, address: str) -> None:
    with open_session(browser, address, WIDE) as session:
        urls: list[str] = []
        session.page.on("request", lambda request: urls.append(request.url))
        session.open("kv_lab.html")
        session.page.wait_for_load_state("networkidle")
        assert any(url.endswith("/main.js") for url in urls)
        assert [url for url in urls if url.endswith((".gz", ".zip", "/worker.js"))] == []
