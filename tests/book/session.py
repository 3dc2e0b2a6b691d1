"""A browser session on the built site, and the actions that a reader takes in it."""

from __future__ import annotations

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal
from urllib.parse import urlsplit

from book.browser.pack import SITE_DIRECTORY

if TYPE_CHECKING:
    from playwright.sync_api import Browser, Locator, Page, Request

WIDE, PHONE, HEIGHT = 1280, 390, 900
PYTHON_TIMEOUT = 300_000  # milliseconds for Python to load and run on a busy machine

_CONSOLE_ERRORS = ("error", "warning", "assert")
_SERIOUS = ("serious", "critical")
_FIGURES = (".run-picture", ".book-figure")
_THEME_PARTS = (".bd-sidebar", ".bd-header-article", "footer", "dialog")  # the same on all pages
_FULLY_AUDITED = "networks"  # the one page on which axe also checks code, figures and the theme
# Axe is slow even on excluded elements, so they are removed instead.
_REMOVE = "(names) => { for (const node of document.querySelectorAll(names)) node.remove(); }"
# Axe must not see an intermediate state of a transition.
_FINISH_ANIMATIONS = """() => {
  const ends = (animation) => animation.effect.getComputedTiming().endTime < Infinity;
  for (const each of document.getAnimations().filter(ends)) each.finish();
}"""
# The theme makes scrolling blocks focusable shortly after their width changes.
_BLOCKS_ARE_FOCUSABLE = """() => {
  const blocks = "article :is(pre, .cell_output > .output, .pst-scrollable-table-container)";
  const scrolls = (node) => node.scrollWidth > node.clientWidth || node.scrollHeight > node.clientHeight;
  return [...document.querySelectorAll(blocks)].filter(scrolls).every((node) => node.tabIndex === 0);
}"""
_CACHE_CONTRAST = Path(__file__).with_name("cache_contrast.js").read_text(encoding="utf-8")
# Axe is not loaded into frames, so it must not wait for them. Each rule has a fixed impact.
_RUN_AXE = """async (impacts) => {
  const ignored = axe._audit.rules.filter((rule) => !impacts.includes(rule.impact));
  const rules = Object.fromEntries(ignored.map((rule) => [rule.id, { enabled: false }]));
  const report = await axe.run({ rules, resultTypes: ["violations"], preload: false, iframes: false });
  return report.violations;
}"""


@dataclass
class Session:
    """A tab on the site. `errors` collects script errors, failed requests and external requests."""

    page: Page
    address: str
    errors: list[str] = field(default_factory=list)

    def open(self, name: str) -> None:
        self.page.goto(f"{self.address}{name}")

    def clear(self) -> None:
        """Erase the site's storage, from a page that has no script to write to it again."""
        self.open(f"{SITE_DIRECTORY}/lock.json")
        self.page.evaluate("localStorage.clear(); sessionStorage.clear()")
        self.page.mouse.move(0, 0)

    def resize(self, width: int) -> None:
        self.page.set_viewport_size({"width": width, "height": HEIGHT})

    def set_display(self, width: int, scheme: Literal["light", "dark"]) -> None:
        self.resize(width)
        self.page.emulate_media(color_scheme=scheme)
        self.page.locator(f"html[data-theme={scheme}]").wait_for(state="attached")

    @property
    def status(self) -> Locator:
        """The text of the status bar."""
        return self.page.locator(".live-state [role=status]")

    def wait_for(self, status: str | re.Pattern[str]) -> None:
        self.status.get_by_text(status).wait_for(timeout=PYTHON_TIMEOUT)

    def press(self, label: str, below: str = "") -> None:
        """Press the first button with this label, or the one of the cell that contains `below`."""
        start = self.page.locator("article .cell", has_text=below).first if below else self.page
        is_button = f"button[text()='{label}']"
        button = start.locator(f"xpath=(.//{is_button} | following::{is_button})[1]")
        button.evaluate("button => button.closest('.cell-source')?.setAttribute('open', '')")
        button.click()

    def write(self, editor: str, text: str) -> None:
        """Replace the contents of the first editor with this name."""
        self.page.get_by_role("textbox", name=editor).first.focus()
        self.page.keyboard.press("Control+a")
        self.page.keyboard.insert_text(text)

    def accessibility_violations(self) -> list[str]:
        """Return axe's serious findings. Call this last, because it removes parts of the page."""
        name = self.page.url.removeprefix(self.address).partition(".html")[0]
        removed = (
            [".run-svg"] if name == _FULLY_AUDITED else [".highlight", *_FIGURES, *_THEME_PARTS]
        )
        self.page.evaluate(_FINISH_ANIMATIONS)
        self.page.evaluate(_REMOVE, ", ".join(removed))
        self.page.wait_for_function(_BLOCKS_ARE_FOCUSABLE)
        load_axe(self.page)
        self.page.evaluate(_CACHE_CONTRAST)
        return [
            f"{name}: {violation['id']}: {node['html'][:200]}: {node['failureSummary'][:300]}"
            for violation in self.page.evaluate(_RUN_AXE, list(_SERIOUS))
            for node in violation["nodes"][:3]
        ]


def load_axe(page: Page) -> None:
    """Add axe to a page. With `page.evaluate`, the browser would compile it again for every page."""
    from axe_playwright_python.base import AXE_SCRIPT

    if not page.evaluate("'axe' in window"):
        devtools = page.context.new_cdp_session(page)
        devtools.send("Runtime.evaluate", {"expression": AXE_SCRIPT})
        devtools.detach()


@contextmanager
def open_session(browser: Browser, address: str, width: int, **options: Any) -> Iterator[Session]:
    """Open a session that can reach only the site, and fail at the end if it collected errors."""
    # Requests for other hosts end at the site's server. Intercepting them would turn off the
    # browser's cache, and double the cost of opening a page.
    options["proxy"] = {"server": address, "bypass": urlsplit(address).netloc}
    context = browser.new_context(viewport={"width": width, "height": HEIGHT}, **options)
    context.set_default_timeout(30_000)
    with context:
        session = Session(context.new_page(), address)
        page, errors = session.page, session.errors

        def report_if_external(request: Request) -> None:
            if not request.url.startswith((address, "data:", "blob:")):
                errors.append(f"external request: {request.url}")

        context.on("request", report_if_external)
        page.on(
            "console", lambda log: errors.append(log.text) if log.type in _CONSOLE_ERRORS else None
        )
        page.on("pageerror", lambda error: errors.append(f"error: {error}"))
        page.on("response", lambda reply: errors.append(reply.url) if reply.status >= 400 else None)
        yield session
        assert errors == [], errors
