"""Helpers that run a JupyterLab server and control a notebook in a browser."""

from __future__ import annotations

import json
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from pathlib import Path
from typing import TYPE_CHECKING

import psutil

from tests.helpers import STARTUP

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Locator, Page

TIMEOUT = 120_000  # milliseconds; a kernel is slow on a busy machine
SERVER_URL = re.compile(r"http://127\.0\.0\.1:(\d+)/")
OPTIONS = (
    "--no-browser",
    "--allow-root",
    "--ip=127.0.0.1",
    "--port=0",
    "--IdentityProvider.token=",
    "--ServerApp.password=",
    "--LabApp.news_url=",
    "--LabApp.extension_manager=readonly",
)
SETTINGS = {
    "apputils-extension/notification": {"fetchNews": "false", "checkForUpdates": False},
    "codemirror-extension/plugin": {"defaultConfig": {"cursorBlinkRate": 0}},  # saves redrawing
    # An automatic save that overlaps with the test's own can open the dialog "File Changed".
    "docmanager-extension/plugin": {"autosave": False},
    "notebook-extension/tracker": {"windowingMode": "none"},  # keeps every cell in the page
}


@contextmanager
def jupyter_lab(folder: Path, home: Path) -> Iterator[int]:
    """Serve a directory and yield the port. Settings and kernels are isolated in `home`."""
    places = ("JUPYTER_CONFIG_DIR", "JUPYTER_DATA_DIR", "JUPYTER_RUNTIME_DIR", "IPYTHONDIR", "HOME")
    for name, values in SETTINGS.items():
        file = home / f"JUPYTER_CONFIG_DIR/lab/user-settings/@jupyterlab/{name}.jupyterlab-settings"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(values))
    server = subprocess.Popen(
        [sys.executable, "-m", "jupyterlab", *OPTIONS, f"--ServerApp.root_dir={folder}"],
        env={
            **os.environ,
            "PYTHONPATH": str(STARTUP),
            **{place: str(home / place) for place in places},
        },
        stdout=subprocess.DEVNULL,
        stderr=subprocess.PIPE,
        text=True,
    )
    assert server.stderr is not None
    with server, ThreadPoolExecutor(1) as drain:
        try:
            match = next(filter(None, map(SERVER_URL.search, server.stderr)), None)
            assert match is not None, "JupyterLab does not start"
            drain.submit(server.stderr.read)  # a full pipe would stop the server
            yield int(match[1])
        finally:
            _kill(psutil.Process(server.pid))


def _kill(server: psutil.Process) -> None:
    """Kill a server and its kernels. After SIGTERM, it can wait forever for a request's AnyIO thread."""
    server.suspend()  # so that it starts no more kernels
    for process in (*server.children(recursive=True), server):
        with suppress(psutil.NoSuchProcess):
            process.kill()


class OpenNotebook:
    """A notebook that is open in JupyterLab."""

    def __init__(self, page: Page) -> None:
        self.page = page

    def cell(self, text: str) -> Locator:
        """Return the code cell whose source contains `text`."""
        source = self.page.locator(".cm-content", has_text=text)
        return self.page.locator(".jp-CodeCell").filter(has=source)

    def run(self, text: str) -> Locator:
        """Run a cell and return its output area."""
        self.cell(text).locator(".cm-content").click()
        self.page.keyboard.press("Shift+Enter")
        return self.cell(text).locator(".jp-OutputArea")

    def type(self, text: str, source: str) -> None:
        """Replace a cell's source, and run it."""
        self.cell(text).locator(".cm-content").click()
        # For 200 ms after a focus, CodeMirror ignores a selection at the start of the editor.
        self.page.wait_for_timeout(250)
        keyboard = self.page.keyboard
        keyboard.press("Control+a")
        keyboard.insert_text(source)  # at once, because JupyterLab redraws after each key
        keyboard.press("Shift+Enter")

    def menu(self, *labels: str) -> None:
        """Choose a command from the main menu."""
        self.page.locator(".lm-MenuBar").get_by_text(labels[0], exact=True).click()
        for label in labels[1:]:
            self.page.locator(".lm-Menu").get_by_text(label, exact=True).click()

    def save(self) -> None:
        """Save the document in front, and wait until it is on disk."""
        with self.page.expect_response(
            lambda reply: reply.request.method == "PUT" and "/api/contents/" in reply.url
        ):
            self.page.keyboard.press("Control+s")

    @contextmanager
    def editor(self, name: str) -> Iterator[None]:
        """Open a file in JupyterLab's editor. Afterward, save and close it."""
        self.page.locator(".jp-DirListing").get_by_text(name, exact=True).dblclick()
        self.page.locator(".jp-FileEditor .cm-content").click()
        yield
        self.save()
        self.page.locator(".lm-TabBar-tab.jp-mod-dirty", has_text=name).wait_for(state="detached")
        self.menu("File", "Close Tab")


@contextmanager
def opened(browser: Browser, port: int, path: str) -> Iterator[OpenNotebook]:
    """Open a notebook from the served directory in the browser."""
    context = browser.new_context(viewport={"width": 1300, "height": 1000})
    context.set_default_timeout(TIMEOUT)
    try:
        page = context.new_page()
        # In the default workspace, JupyterLab would also restore an earlier test's tabs.
        page.goto(f"http://127.0.0.1:{port}/lab/workspaces/{Path(path).stem}/tree/{path}")
        page.wait_for_selector(".jp-Notebook .jp-CodeCell")
        page.get_by_text("| Idle").wait_for()  # the kernel's state in the status bar
        yield OpenNotebook(page)
    finally:
        context.close()
