"""Every key reaches the editor or field that has the focus, and no stray key destroys code."""

from __future__ import annotations

import pytest

from tests.book.workspace import CLERK, SERVER, SOLUTION, STUB, Workspace
from tests.keyboard import assert_gets_every_key

STRAY_KEYS = ("Space", "x", "Backspace", "Delete", "Enter")
SEARCH_FIELDS = ("Find", "Replace")


def assert_search_panel_gets_every_key(editor):
    editor.press("Control+f")
    for name in SEARCH_FIELDS:
        field = editor.page.get_by_role("textbox", name=name, exact=True)
        assert_gets_every_key(field, keeps_escape=False)
    editor.page.keyboard.press("Escape")
    assert editor.page.locator(".cm-search").count() == 0


@pytest.mark.parametrize("label", ["Try it here", "Change and run"])
def test_chapter_cell_gets_every_key(tab, label):
    tab.open("order.html")
    # An edition may also let the arrow keys turn the page.
    tab.page.evaluate("DOCUMENTATION_OPTIONS.NAVIGATION_WITH_KEYS = true")
    tab.press(label)
    editor = tab.page.locator(".cm-content")
    assert_gets_every_key(editor)
    assert_search_panel_gets_every_key(editor)


@pytest.mark.parametrize("pane", ["", "?play"])
def test_workspace_editor_gets_every_key(tab, pane):
    tab.enter(f"kv.html{pane}")
    assert_gets_every_key(tab.editor)
    assert_search_panel_gets_every_key(tab.editor)


def test_demo_editor_gets_every_key(tab):
    tab.enter("lock.html#finish-the-lab")
    tab.page.locator(".demo").get_by_role("button", name="Edit").click()
    assert_gets_every_key(tab.page.locator(".demo .cm-content"))


def test_book_search_gets_every_key(tab):
    tab.open("intro.html")
    tab.page.keyboard.press("Control+k")
    assert_gets_every_key(tab.page.locator("dialog input[name=q]"), keeps_escape=False)
    tab.open("search.html")
    assert_gets_every_key(tab.page.locator("main input[name=q]"), keeps_escape=False)


def test_no_page_has_a_text_field_of_its_own(site):
    """A new one needs a test here. Play, puzzles and logs create theirs with scripts."""
    selector = "textarea, [contenteditable], input:not([type=checkbox], [type=radio], [name=q])"
    assert [name for name, page in site.pages.items() if page.select(selector)] == []


# ---- the ways in which code comes into view without a click in it ----


def load(tab):
    pass


def change_step(tab):
    tab.go_to("Step 2")


def change_file(tab):
    tab.click("clerk.py")


def go_to_next_stub(tab):
    tab.click("server.py")


def import_solution(tab):
    tab.upload({"server.py": SOLUTION[SERVER].encode()})
    tab.click("Import selected files")


def import_over_a_selection(tab):
    tab.editor.press("Shift+End")
    import_solution(tab)


def reset(tab):
    import_solution(tab)
    tab.editor.press("Control+a")
    tab.click("Versions")
    tab.click("Restore this version")


def import_and_reload(tab):
    import_solution(tab)
    reload(tab)


def reload_with_a_selection(tab):
    tab.editor.press("Control+a")
    reload(tab)


def edit_in_another_tab(tab):
    tab.editor.press("Shift+End")
    with tab.page.context.new_page() as page:
        other = Workspace(page, tab.address)
        other.enter("kv.html")
        other.write(SERVER, SOLUTION[SERVER])
        tab.wait_for("server.py was changed in another tab")


def reload(tab):
    tab.page.reload()
    tab.editor.wait_for()


def code(tab):
    return "".join(tab.saved(file) or STUB[file] for file in (SERVER, CLERK))


@pytest.mark.parametrize(
    "arrive",
    [
        load,
        change_step,
        change_file,
        go_to_next_stub,
        import_solution,
        import_over_a_selection,
        reset,
        import_and_reload,
        reload_with_a_selection,
        edit_in_another_tab,
    ],
)
def test_a_key_replaces_no_code(tab, arrive):
    tab.enter("kv.html")
    arrive(tab)
    before = code(tab)
    tab.editor.press("$")
    assert code(tab).count("$") == 1
    assert code(tab).replace("$", "") == before


@pytest.mark.parametrize("arrive", [load, change_step, import_and_reload])
def test_opening_a_step_leaves_the_keyboard_to_the_page(tab, arrive):
    tab.enter("kv.html")
    arrive(tab)
    before = code(tab)
    for key in (*STRAY_KEYS, "Tab"):
        tab.page.keyboard.press(key)
    assert code(tab) == before
