"""Browser fixtures. Without a browser, their tests are skipped unless REQUIRE_BROWSER is set."""

from __future__ import annotations

import os
import shutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from importlib.util import find_spec
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pytest

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Page

# The headless shell comes first because full Chromium takes longer to start than most tests run.
NAMES = ("chromium-headless-shell", "chromium", "chromium-browser", "google-chrome")
# These optimizations of Pyodide's WebAssembly take more time than they save in a test.
V8_FLAGS = "--js-flags=--no-wasm-inlining --no-wasm-loop-unrolling --no-wasm-loop-peeling"
HEIGHT = 900  # viewport height in pixels
MEDIA = {"media": "screen", "color_scheme": "light", "reduced_motion": "no-preference"}
# Injected scripts call `hacked`, which records that they ran.
TRAP = "window.ran = []; window.hacked = (what) => window.ran.push(String(what));"


@dataclass
class Watched:
    """A browser page, with its console messages, errors, dialogs and requests in `trouble`."""

    page: Page
    trouble: list[str] = field(default_factory=list)

    def rows(self, *looks: str) -> int:
        """Count the rows of the interactive diagram that have all the given CSS classes."""
        selector = "".join(f".{look}" for look in looks)
        return self.page.locator(f".run-live .run-window > svg .row{selector}").count()

    def show_all(self) -> None:
        """Expand all folds."""
        self.page.locator(".run-more summary").click()
        self.page.get_by_role("button", name="Show all").click()
        self.settle()

    def settle(self) -> None:
        """Wait until the browser has drawn the pending changes."""
        self.page.evaluate(
            "new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)))"
        )

    def press(self, key: str) -> None:
        self.page.keyboard.press(key)
        self.settle()

    @property
    def detail(self) -> str:
        return self.page.locator(".run-live .run-detail").inner_text()


@dataclass
class Reader:
    """A helper that opens pages and fails the test if one reports an error or uses the network."""

    browser: Browser
    folder: Path
    shared_tab: Watched | None = None  # a new context costs more than most pages do

    @contextmanager
    def opens(self, html: str, width: int = 1100, **options: Any) -> Iterator[Watched]:
        file = self.folder / "page.html"
        file.write_text(html, encoding="utf-8")
        with self.tab(width, **options) as watched:
            watched.page.goto(file.as_uri())
            if options.get("java_script_enabled", True):
                watched.settle()
            yield watched
            assert [message for message in watched.trouble if message != file.as_uri()] == []

    @contextmanager
    def tab(self, width: int, **options: Any) -> Iterator[Watched]:
        """Open an empty page, in the shared tab unless `options` require a context of their own."""
        if self.shared_tab and options.keys() <= MEDIA.keys():
            page = self.shared_tab.page
            page.set_viewport_size({"width": width, "height": HEIGHT})
            page.emulate_media(**MEDIA | options)
            self.shared_tab.trouble.clear()
            try:
                yield self.shared_tab
            finally:
                page.evaluate("localStorage.clear()")
                page.goto("about:blank")
                page.mouse.move(0, 0)
            return
        context = self.browser.new_context(viewport={"width": width, "height": HEIGHT}, **options)
        try:
            yield watch(context.new_page())
        finally:
            context.close()


def watch(page: Page) -> Watched:
    """Start recording a page's console messages, errors, dialogs and requests."""
    watched = Watched(page)
    trouble = watched.trouble
    page.set_default_timeout(10_000)
    page.add_init_script(TRAP)
    page.on("console", lambda message: trouble.append(f"console: {message.text}"))
    page.on("pageerror", lambda error: trouble.append(f"error: {error}"))
    page.on("dialog", lambda dialog: trouble.append(f"dialog: {dialog.message}"))
    page.on("request", lambda request: trouble.append(request.url))
    return watched


def found_browser() -> str | None:
    """Return the path of an installed browser, or None."""
    return next(filter(None, map(shutil.which, NAMES)), None)


def launched() -> Iterator[Browser]:
    """Launch a browser for the lifetime of a fixture."""
    found = found_browser()
    if found is None or find_spec("playwright") is None:
        message = f"this test needs Python's playwright and one of {', '.join(NAMES)}"
        (pytest.fail if os.environ.get("REQUIRE_BROWSER") else pytest.skip)(message)
    from playwright.sync_api import sync_playwright

    with sync_playwright() as playwright:
        opened = playwright.chromium.launch(executable_path=found, args=["--no-sandbox", V8_FLAGS])
        yield opened
        opened.close()


# Module scope, because Playwright keeps an event loop running that would break other tests.
browser = pytest.fixture(scope="module", name="browser")(launched)


@pytest.fixture(scope="module")
def shared_tab(browser: Browser) -> Watched:
    return watch(browser.new_page())


@pytest.fixture
def reader(browser: Browser, shared_tab: Watched, tmp_path: Path) -> Reader:
    return Reader(browser, tmp_path, shared_tab)
