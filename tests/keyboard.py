"""Real key presses. Unlike `fill` and `insert_text`, they pass through a page's shortcuts."""

from __future__ import annotations

import string
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from playwright.sync_api import Locator

PRINTABLE = f"# {string.ascii_letters}{string.digits}{string.punctuation}"  # a comment in Python
_TEXT = "(field) => field.value ?? field.textContent"
_HAS_FOCUS = "(field) => field === document.activeElement"


def assert_gets_every_key(field: Locator, *, keeps_escape: bool = True) -> None:
    """Replace the text of a field or an editor with each printable key, and move its cursor.

    Escape is pressed too, unless it is the field's own way out.
    """
    keyboard = field.page.keyboard
    field.focus()
    keyboard.press("Control+a")
    keyboard.type(PRINTABLE)
    escape = ["Escape"] if keeps_escape else []
    for key in (*escape, "ArrowLeft", "ArrowLeft", "ArrowRight", "1", "End", "2"):
        keyboard.press(key)
    assert field.evaluate(_TEXT) == f"{PRINTABLE[:-1]}1{PRINTABLE[-1]}2"
    assert field.evaluate(_HAS_FOCUS)
