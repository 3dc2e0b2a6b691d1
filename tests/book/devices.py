"""Chromium and Firefox behind one interface, with only the inputs that a reader has: keys and a finger.

Playwright drives Firefox only in its own build, so the system's Firefox needs Marionette.
"""

from __future__ import annotations

import gc
import os
import shutil
import socket
from abc import ABC, abstractmethod
from collections.abc import Iterator
from contextlib import contextmanager
from importlib.util import find_spec
from pathlib import Path
from typing import Any

import pytest

from tests.book.session import PYTHON_TIMEOUT

# Resolves with the first displayed element that matches and has the text, or with null at the deadline.
_FIND = """async (selector, text, timeout) => {
  const label = (node) => `${node.getAttribute("aria-label")} ${node.textContent}`;
  const matches = (node) => node.checkVisibility() && label(node).includes(text);
  for (const end = Date.now() + timeout; Date.now() < end; await new Promise((r) => setTimeout(r, 50))) {
    window.found = [...document.querySelectorAll(selector)].find(matches);
    if (window.found) return window.found.textContent;
  }
  return null;
}"""
# A finger hits whatever is on top, so this also names an element that covers the target.
_AIM = """async () => {
  found.scrollIntoView({ block: "center", behavior: "instant" });
  await new Promise((r) => requestAnimationFrame(() => requestAnimationFrame(r)));
  const box = found.getBoundingClientRect();
  const [x, y] = [box.x + box.width / 2, box.y + box.height / 2].map(Math.round);
  addEventListener("pointerdown", (event) => { window.pointer = event.pointerType; }, { capture: true });
  const top = document.elementFromPoint(x, y);
  return [x, y, found.contains(top) ? "" : top?.outerHTML ?? "the window's edge"];
}"""
_AUDIT = """async (selector) => {
  const ends = (animation) => animation.effect.getComputedTiming().endTime < Infinity;
  for (const each of document.getAnimations().filter(ends)) each.finish();
  const report = await axe.run(selector, { resultTypes: ["violations"], preload: false, iframes: false });
  return report.violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`));
}"""


class Device(ABC):
    """A browser window with a keyboard and a touch screen."""

    @abstractmethod
    def open(self, url: str, width: int, height: int) -> None: ...

    @abstractmethod
    def type(self, text: str) -> None:
        """Press one key for each character."""

    @abstractmethod
    def press(self, chord: str) -> None:
        """Press keys such as `Shift+End`."""

    @abstractmethod
    def _touch(self, x: int, y: int) -> None: ...

    @abstractmethod
    def call(self, function: str, *arguments: Any) -> Any: ...

    @abstractmethod
    def _load(self, script: str) -> None: ...

    def see(self, selector: str, text: str = "") -> str:
        """Wait until an element with this text or label is displayed, and return all of its text."""
        found = self.call(_FIND, selector, text, PYTHON_TIMEOUT // 2)
        assert found is not None, f"no {selector} has {text!r}"
        return str(found)

    def count(self, selector: str) -> int:
        return int(self.call("async (css) => document.querySelectorAll(css).length", selector))

    def tap(self, selector: str, text: str = "") -> None:
        self.see(selector, text)
        x, y, cover = self.call(_AIM)
        assert not cover, f"{selector} {text!r} is covered by {cover:.200}"
        self._touch(x, y)

    def violations(self, selector: str) -> list[str]:
        """Return all of axe's findings in a part of the page, however minor."""
        from axe_playwright_python.base import AXE_SCRIPT

        assert self.call("async () => window.pointer") == "touch"
        self._load(AXE_SCRIPT)
        return [each[:200] for each in self.call(_AUDIT, selector)]


class Chromium(Device):
    def __init__(self, page) -> None:
        self._page = page

    def open(self, url, width, height):
        self._page.set_viewport_size({"width": width, "height": height})
        self._page.goto(url)

    def type(self, text):
        self._page.keyboard.type(text)

    def press(self, chord):
        self._page.keyboard.press(chord)

    def _touch(self, x, y):
        self._page.touchscreen.tap(x, y)

    def call(self, function, *arguments):
        return self._page.evaluate(f"(all) => ({function})(...all)", list(arguments))

    def _load(self, script):
        self._page.evaluate(script)


class Firefox(Device):
    """Firefox, whose window is never narrower than about 500 pixels."""

    def __init__(self, driver) -> None:
        self._driver = driver

    def open(self, url, width, height):
        self._driver.set_window_rect(width=width, height=height)
        self._driver.navigate(url)

    def type(self, text):
        self._driver.actions.sequence("key", "keyboard").send_keys(text).perform()

    def press(self, chord):
        from marionette_driver.keys import Keys

        names = chord.replace("Arrow", "Arrow_").replace("Backspace", "Back_space").split("+")
        keys = [name if len(name) == 1 else getattr(Keys, name.upper()) for name in names]
        sequence = self._driver.actions.sequence("key", "keyboard")
        for key in keys:
            sequence.key_down(key)
        for key in reversed(keys):
            sequence.key_up(key)
        sequence.perform()

    def _touch(self, x, y):
        finger = self._driver.actions.sequence("pointer", "finger", {"pointerType": "touch"})
        finger.pointer_move(x, y).pointer_down().pointer_up().perform()

    def call(self, function, *arguments):
        script = f"const all = [...arguments], done = all.pop(); ({function})(...all).then(done);"
        return self._driver.execute_async_script(script, arguments, sandbox=None)

    def _load(self, script):
        self._driver.execute_script(script, sandbox=None)


@contextmanager
def chromium(browser) -> Iterator[Device]:
    with browser.new_context(has_touch=True, reduced_motion="reduce") as context:
        page, errors = context.new_page(), []
        page.on("pageerror", lambda error: errors.append(str(error)))
        yield Chromium(page)
        assert errors == []


@contextmanager
def firefox(directory: Path) -> Iterator[Device]:
    binary = shutil.which("firefox-esr") or shutil.which("firefox")
    if binary is None or find_spec("marionette_driver") is None:
        (pytest.fail if os.environ.get("REQUIRE_BROWSER") else pytest.skip)(
            "this test needs Firefox on Linux"
        )
    from marionette_driver.marionette import Marionette

    with socket.create_server(("127.0.0.1", 0)) as unused:
        port = unused.getsockname()[1]
    driver = Marionette(
        bin=binary,
        port=port,
        headless=True,
        workspace=str(directory),
        gecko_log=str(directory / "firefox.log"),
        prefs={"dom.w3c_touch_events.enabled": 1, "ui.prefersReducedMotion": 1},
    )
    try:
        driver.start_session()
        driver.timeout.script = PYTHON_TIMEOUT / 1000
        yield Firefox(driver)
    finally:
        driver.cleanup()
        gc.collect()  # while its warnings are ignored
