"""Typing in the editor, key by key, while it offers completions."""

from __future__ import annotations

import pytest

from tests.book.workspace import SERVER, open_workspace

INDENT = "    "
HEAD = f"def f(node):\n{INDENT}while True:\n{INDENT * 2}"
# CodeMirror ignores keys for a moment after it opens the list, so move its clock past that moment.
SKIP_A_SECOND = "() => { const now = Date.now; Date.now = () => now() + 1000; }"


@pytest.fixture
def tab(browser, address):
    with open_workspace(browser, address, python=False) as tab:
        tab.enter("kv.html")
        tab.edit(SERVER, HEAD)
        yield tab


def type_until_offered(tab, text):
    """Type `text`, and wait until a completion can be accepted."""
    tab.page.keyboard.type(text)
    tab.page.locator(".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)").wait_for()
    tab.page.evaluate(SKIP_A_SECOND)


def press(tab, *keys):
    """Press keys, and return the text after `HEAD`."""
    for key in keys:
        tab.page.keyboard.press(key)
    return tab.saved(SERVER).removeprefix(HEAD)


def test_enter_keeps_the_line_and_starts_another(tab):
    for line in ("break", "continue", "x = None", "x = node", "node.sp"):
        tab.write(SERVER, HEAD)
        type_until_offered(tab, line)
        assert press(tab, "Enter").startswith(f"{line}\n{INDENT}")


def test_tab_accepts_a_completion_and_otherwise_indents(tab):
    type_until_offered(tab, "node.spa")
    assert press(tab, "Tab") == "node.spawn"
    assert press(tab, "Tab") == f"{INDENT}node.spawn"
    assert press(tab, "Shift+Tab") == "node.spawn"


def test_tab_moves_through_a_template_without_completing_its_names(tab):
    type_until_offered(tab, "for")
    press(tab, "Tab")
    type_until_offered(tab, "i")
    assert press(tab, "Tab", "x").startswith("for i in x:")


def test_escape_and_tab_leave_the_editor_without_completing(tab):
    type_until_offered(tab, "break")
    assert press(tab, "Escape", "Tab") == "break"
    assert tab.page.evaluate("!document.activeElement.closest('#editors')")
