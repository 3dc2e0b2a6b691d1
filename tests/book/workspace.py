"""The actions that a reader takes in a workspace."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from zipfile import ZipFile

from autograder.base.catalog import REPOSITORY
from tests.book.session import PYTHON_TIMEOUT, WIDE, Session, open_session

SERVER, CLERK = KV_FILES = ("kv/server.py", "kv/clerk.py")
SOLUTION = {file: (REPOSITORY / "solutions" / file).read_text("utf-8") for file in KV_FILES}
STUB = {file: (REPOSITORY / "labs" / file).read_text("utf-8") for file in KV_FILES}
PROGRESS_FILE = "workspace-progress.json"
PASSED, FAILED = "Finished. This run passed.", "Finished. This run did not pass."
# It has downloaded Python and never starts it. Otherwise the page would report a stalled download.
IDLE_WORKER = """window.Worker = class {
  constructor() { queueMicrotask(() => this.onmessage({ data: { kind: "loading", fraction: 1 } })); }
  postMessage() {}
}"""
# The first lab's answers, in the order of its stubs.
ECHO = "return EchoOk(request.echo)"
UNIQUE_IDS = ("pass", "return GenerateOk(str(self.random.getrandbits(128)))")


class Workspace(Session):
    """A tab that shows a workspace."""

    def enter(self, name: str) -> None:
        self.open(f"workspace-{name}")
        self.page.locator("#editors .cm-content").first.wait_for(state="attached")

    @property
    def editor(self):
        return self.page.locator("#editors .cm-content:visible")

    def click(self, label: str) -> None:
        self.page.get_by_role("button", name=label).first.click()

    def text(self, selector: str) -> str:
        return self.page.locator(selector).inner_text()

    def selection(self) -> str:
        return self.page.evaluate("String(getSelection())")

    def cursor_line(self) -> str:
        """Return the code in the cursor's line."""
        return self.editor.locator(".cm-activeLine").text_content().strip()

    def select_line(self) -> None:
        """Select the rest of the cursor's line, even if it wraps, so that typing replaces it."""
        line = self.cursor_line()
        self.editor.focus()
        for _ in range(3):
            if self.selection() != line:
                self.page.keyboard.press("Shift+End")
        assert self.selection() == line

    def saved(self, file: str) -> str | None:
        return self.page.evaluate("(file) => localStorage.getItem(`course/${file}`)", file)

    def edit(self, file: str, text: str) -> None:
        self.click(Path(file).name)
        self.write(file, text)

    def show(self, pane: str) -> None:
        self.page.locator(f"#pane-tabs [data-pane={pane}]").click()

    def select(self, test: str) -> None:
        self.show("tests")
        if not self.page.locator("#test-list").is_visible():
            self.click("All tests")
        self.click(f"{test}, ")

    def go_to(self, step: str) -> None:
        self.show("step")
        self.page.locator("#checklist a", has_text=step).click()
        self.page.locator("#step h2", has_text=step).wait_for()

    def finish(self) -> str:
        """Wait for the current run to end, and return the status."""
        self.page.locator("body:not(.live-busy)").wait_for(timeout=PYTHON_TIMEOUT)
        return self.status.inner_text()

    def run(self, label: str = "Run tests") -> str:
        self.click(label)
        return self.finish()

    def export(self, archive: Path) -> dict[str, str]:
        """Save the exported zip as `archive`, and return its lab files."""
        with self.page.expect_download() as download:
            self.click("Export")
        download.value.save_as(archive)
        with ZipFile(archive) as opened:
            names = [name for name in opened.namelist() if name != PROGRESS_FILE]
            return {name: opened.read(name).decode() for name in names}

    def upload(self, files: dict[str, bytes]) -> str:
        """Choose files to import, and return the text of the dialog that opens."""
        with self.page.expect_file_chooser() as chooser:
            self.click("Import")
        chooser.value.set_files(
            [{"name": name, "mimeType": "text/plain", "buffer": b} for name, b in files.items()]
        )
        return self.text("dialog")


@contextmanager
def open_workspace(browser, address, python=True) -> Iterator[Workspace]:
    """Open a blank tab. Without `python`, its worker does nothing, which saves several seconds."""
    # With motion, the blinking cursor keeps the browser drawing while a test waits.
    with open_session(browser, address, WIDE, reduced_motion="reduce") as session:
        if not python:
            session.page.context.add_init_script(IDLE_WORKER)
        yield Workspace(session.page, address, session.errors)
