"""The in-page editor: a reader writes a lab and runs its tests in the browser."""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from autograder.catalog import REPOSITORY
from tests.book.session import PHONE, WIDE, Session, open_session

if TYPE_CHECKING:
    from playwright.sync_api import Browser

SERVER, CLERK = FILES = ("kv/server.py", "kv/clerk.py")
SOLUTION = {file: (REPOSITORY / "solutions" / file).read_text(encoding="utf-8") for file in FILES}
MARKUP = "<img src=x onerror=alert(1)>"
# Records in `announced` the texts that a screen reader would announce for an element.
RECORD_ANNOUNCEMENTS = """(element) => {
  window.announced = [];
  new MutationObserver(() => announced.push(element.textContent)).observe(element, { childList: true });
}"""
FILL_STORAGE = """() => {
  localStorage.setItem("course-records/results/old", "x".repeat(100_000));
  for (let size = 1 << 22, n = 0; size; n += 1) {
    try { localStorage.setItem(`other${n}`, "x".repeat(size)); } catch { size >>= 1; }
  }
}"""


def _server_with(statement: str) -> str:
    """Return the reference server with a statement at the start of its `put` handler."""
    signature = "-> PutOk:\n"
    assert SOLUTION[SERVER].count(signature) == 1
    return SOLUTION[SERVER].replace(signature, f"{signature}        {statement}\n")


def _summary(session: Session) -> str:
    session.wait_for("Finished.")
    return session.status.inner_text().removeprefix("Finished. ")


def test_lab_from_stub_to_full_points(browser: Browser, address: str, tmp_path: Path) -> None:
    """This is one scenario with several steps, because loading Python is slow."""
    with open_session(browser, address, WIDE, accept_downloads=True) as session:
        session.open("kv_lab.html")
        for file in FILES:
            session.press("Write it here")
            session.page.get_by_role("textbox", name=file).wait_for()
        _stubs_fail(session)
        _forgotten_await_is_located(session)
        _solution_passes_and_prints(session)
        _failure_is_drawn_and_repeated(session)
        _infinite_loop_is_stopped(session)
        _reload_restores_everything(session)
        _files_are_reset_and_downloaded(session, tmp_path)
        assert session.accessibility_violations() == []
        session.open("intro.html")
        row = session.page.locator("#lab-progress li:has(a[href='kv_lab.html'])")
        meter = row.locator("progress").evaluate("bar => [bar.value, bar.max]")
        assert 0 < meter[0] < meter[1]
        assert f"{meter[0]} of {meter[1]} tests passed" in row.inner_text()


def _stubs_fail(session: Session) -> None:
    session.status.evaluate(RECORD_ANNOUNCEMENTS)
    session.press("Run tests")
    assert _summary(session).startswith("0 of ")
    announced = session.page.evaluate("announced")
    assert len(announced) == len({*announced}) > 1, "a screen reader would repeat itself"


def _forgotten_await_is_located(session: Session) -> None:
    before, _, after = SOLUTION[CLERK].rpartition("await self._node.call(")  # in `put`
    session.write(CLERK, f"{before}self._node.call({after}")
    session.write(SERVER, SOLUTION[SERVER])
    session.page.get_by_role("combobox", name=SERVER).select_option("Tests: versions")
    session.press("Run tests")
    assert not _summary(session).startswith("0 of ")
    line = before.count("\n") + 1
    observed = session.page.locator(".live-fail[open] pre").first.inner_text()
    assert f"{CLERK}:{line}: self.call() was never awaited, so it never ran" in observed


def _solution_passes_and_prints(session: Session) -> None:
    page = session.page
    session.write(CLERK, SOLUTION[CLERK])
    session.write(SERVER, _server_with(f"print({MARKUP!r}) if request.version == 0 else None"))
    for key in ("Shift+ArrowLeft", "Escape", "Tab"):  # leaves the editor even with a selection
        page.keyboard.press(key)
    assert page.evaluate("document.activeElement.textContent") == "Run tests"
    page.get_by_role("combobox", name=SERVER).select_option("All tests of the lab")
    page.get_by_role("textbox", name=SERVER).press("Control+Enter")
    passed, _, total, *_ = _summary(session).split()
    assert passed == total
    assert f"{total} of {total} tests passed" in page.locator(".live-progress").inner_text()
    assert MARKUP in page.locator(".live-pass[open]").inner_text()
    assert page.locator(".live-results img").count() == 0


def _failure_is_drawn_and_repeated(session: Session) -> None:
    page = session.page
    session.write(CLERK, SOLUTION[CLERK].replace("raise Maybe", "return  # ", 1))
    session.press("Run these checks", below='"losses"')
    session.wait_for("Finished.")
    failure = page.locator(".live-fail[open]")
    observed = failure.locator("pre").first.inner_text()
    failure.get_by_role("button", name="Repeat seed").click()
    assert _summary(session).startswith("The test did not pass with seed")
    assert failure.locator("pre").first.inner_text() == observed
    frame = failure.locator("iframe")
    frame.scroll_into_view_if_needed()  # it measures its height only while it is visible
    frame.and_(page.locator("[style*=height]")).wait_for()
    frame.content_frame.locator(".run-live svg").first.wait_for()
    assert "pytest" not in failure.inner_text() + frame.content_frame.locator("body").inner_text()


def _infinite_loop_is_stopped(session: Session) -> None:
    session.write(SERVER, _server_with("while True: pass"))
    session.press("Run these checks", below='"versions"')
    session.wait_for("Running the tests")
    session.press("Stop")
    session.wait_for("Stopped. Your code is unchanged.")
    for file in FILES:
        session.write(file, SOLUTION[file])


def _reload_restores_everything(session: Session) -> None:
    page = session.page
    session.open("intro.html")  # ends the worker, which is still restarting
    workers: list[str] = []
    page.on("worker", lambda worker: workers.append(worker.url))
    session.open("kv_lab.html")
    page.get_by_role("textbox", name=CLERK).wait_for()
    assert MARKUP in page.locator(".live-pass[open]").inner_text()
    failed = page.locator(".live-results:has(.live-fail)").inner_text()
    assert "The test did not pass" in failed
    assert "Your code has changed since this run." in failed
    assert workers == []


def _files_are_reset_and_downloaded(session: Session, directory: Path) -> None:
    for file in FILES:
        panel = session.page.locator(".live-file", has_text=file)
        panel.get_by_role("button", name="Reset to the stub").click()
        assert session.page.evaluate(f"localStorage['course/{file}']") is None
        panel.get_by_role("button", name="Undo the reset").click()
        with session.page.expect_download() as download:
            session.press(f"Download {Path(file).name}")
        download.value.save_as(directory / file)
        assert (directory / file).read_text(encoding="utf-8") == SOLUTION[file]


def test_editing_on_a_phone_without_python(browser: Browser, address: str) -> None:
    """A page without stubs shows the code that an earlier release saved, and completes the API."""
    with open_session(browser, address, PHONE) as session:
        page = session.page
        page.context.route("**/worker.js", lambda route: route.abort())
        session.open("intro.html")
        assert page.locator("#lab-progress").inner_text() == ""
        page.evaluate("localStorage['course/raft/raft.py'] = '# saved earlier ' + 'x '.repeat(80)")
        page.evaluate("localStorage['course-records/progress/raft'] = '{corrupt'")
        session.open("raft_log.html")
        editor = page.get_by_role("textbox", name="raft/raft.py")
        assert "# saved earlier" in editor.inner_text()
        assert page.locator(".cm-scroller").evaluate("box => box.scrollWidth <= box.clientWidth")
        assert page.evaluate("document.documentElement.scrollWidth") <= PHONE

        for typed, expected in (
            ("self.ca", "call"),
            ("self.node.sp", "spawn"),
            ("CallT", "CallTimeout"),
        ):
            session.write("raft/raft.py", "")
            page.keyboard.type(typed)
            page.locator(".cm-completionLabel").get_by_text(expected, exact=True).wait_for()
            assert "callable" not in page.locator(".cm-completionLabel").all_inner_texts()
        for key in ("Escape", "Tab"):
            page.keyboard.press(key)
        assert page.evaluate("document.activeElement.textContent") == "Run these checks"

        session.press("Edit the code here")
        page.get_by_role("textbox", name="raft/raft.py").nth(1).wait_for()
        page.evaluate(FILL_STORAGE)
        text = "# a longer text than before " * 10
        session.write("raft/raft.py", text)
        assert editor.all_text_contents() == [text, text]
        assert page.evaluate("localStorage['course/raft/raft.py']") == text
        page.get_by_role("combobox", name="File to edit").first.select_option("raft/log.py")
        page.get_by_role("textbox", name="raft/log.py").wait_for()
