"""The workspaces' content and layout, without running any test."""

from __future__ import annotations

import json

import pytest
from bs4 import BeautifulSoup

from autograder.base.catalog import GIVEN, LABS, own_files
from autograder.base.main_path import MAIN_LABS
from autograder.grading.tests import all_tests
from autograder.suites.support.marks import needs_processes
from tests.book.session import PHONE, WIDE
from tests.book.test_site import ids, links, resolves
from tests.book.workspace import CLERK, SERVER

IS_IN_VIEW = """(node) => {
  const { left, right, top, bottom } = node.getBoundingClientRect();
  return left >= 0 && right <= innerWidth && top >= 0 && bottom <= innerHeight;
}"""


def described(site, name):
    return json.loads(site.page(f"workspace-{name}").select_one("#lab").string)


@pytest.mark.parametrize("lab", LABS)
def test_workspaces_have_every_file_test_and_rule(site, lab):
    names = ["first", lab] if lab == "gossip" else [lab]
    workspaces = [described(site, name) for name in names]
    assert sorted(file for each in workspaces for file in each["files"]) == sorted(LABS[lab].files)
    listed = [(name, name in each["terminal"]) for each in workspaces for name in each["tests"]]
    assert sorted(listed) == sorted(
        (test.name, needs_processes.mark in getattr(test.function, "pytestmark", ()))
        for test in all_tests(LABS[lab])
    )
    for name, workspace in zip(names, workspaces, strict=True):
        cited = {rule for test in workspace["tests"].values() for rule in test["rules"]}
        assert cited
        page = site.page(f"workspace-{name}")
        assert cited <= ids(page)
        assert [link["href"] for link in page.select("#tools a")] == [
            "api_node.html",
            "working.html",
        ]
        assert len({step["id"] for step in workspace["steps"]}) == len(workspace["steps"])


def test_commands_are_disabled_until_the_editor_has_loaded(site):
    disabled = {button["id"] for button in site.page("workspace-first").select("button[disabled]")}
    assert disabled >= {"run", "run-all", "export", "import"}


def test_steps_have_their_checks_hints_and_working_links(site):
    anchors = {f"{name}.html": ids(page) for name, page in site.pages.items()}
    for name in ("first", *LABS):
        for step in described(site, name)["steps"]:
            text = BeautifulSoup(step["text"] + step["hints"], "html.parser")
            assert len(text.select(".check")) == len(step["checks"]), step["id"]
            assert text.select(".hint"), step["id"]
            assert "NotImplementedError(" not in text.get_text(), "the stub belongs in the editor"
            assert [
                link for link in links(text) if not resolves(site.html, anchors, "", link)
            ] == []


def test_lab_pages_lead_to_the_step(tab):
    tab.open("raft_lab.html")
    tab.page.get_by_role("link", name="Run it in the workspace").nth(1).click()
    tab.editor.wait_for()
    assert tab.text("#step h2").startswith("Step 3A.2")
    assert "Raft.request_vote" in tab.cursor_line()
    tab.click("messages.py")
    before = tab.editor.inner_text()
    tab.page.keyboard.type("read-only")
    assert tab.editor.inner_text() == before


def test_raft_steps_have_their_names_and_their_released_anchors(tab):
    tab.enter("raft.html#b-vote")
    assert tab.text("#step h2").startswith("Step 3A.2")
    assert tab.text("#checklist a >> nth=0").startswith("Step 3A.1")


def test_a_reload_keeps_the_file_and_the_cursor(tab):
    tab.enter("kv.html")
    tab.click("clerk.py")
    tab.page.keyboard.insert_text("# before")
    tab.page.reload()
    tab.editor.press_sequentially(", after")
    assert "# before, after" in tab.saved(CLERK)


def test_main_labs_have_an_ending_with_a_demo_and_working_links(site):
    anchors = {f"{name}.html": ids(page) for name, page in site.pages.items()}
    assert "install" in anchors["gossip_begin.html"]  # terminal.js links to it
    for name in MAIN_LABS:
        text = BeautifulSoup(described(site, name)["ending"]["text"], "html.parser")
        assert text.select(".demo pre"), name
        headings = [heading.get_text() for heading in text.select("h3")]
        assert headings[-2:] == ["After you pass", "What comes next"], name
        assert [link for link in links(text) if not resolves(site.html, anchors, "", link)] == []


def test_panes_resize_and_the_theme_is_shared_with_the_book(tab):
    page = tab.page
    tab.enter("kv.html")
    page.get_by_role("separator", name="steps").hover()
    page.mouse.down()
    page.mouse.move(400, 400)
    page.mouse.up()
    page.get_by_role("separator", name="tests").press("ArrowLeft")
    tab.click("Dark theme")
    tab.enter("kv.html")
    assert page.locator("#step-pane").bounding_box()["width"] == pytest.approx(
        400 - 0.02 * WIDE, abs=1
    )
    assert page.locator("html").get_attribute("data-theme") == "dark"
    tab.click("Handout")
    assert "Conditional puts" in tab.text("dialog")
    page.keyboard.press("Escape")
    assert tab.accessibility_violations() == []
    tab.open("kv.html")
    assert page.locator("html").get_attribute("data-theme") == "dark"


def test_editing_on_a_phone(tab):
    """The panes are tabs. The editor shows code that an earlier release saved."""
    page = tab.page
    page.set_viewport_size({"width": 667, "height": 375})
    tab.enter("lock.html")
    assert '"Lock.__init__' in page.locator(".cm-activeLine").text_content()
    assert page.locator("#step").bounding_box()["height"] > 250, "in landscape"
    page.set_viewport_size({"width": 320, "height": 568})
    assert page.locator("#pane-tabs").evaluate("bar => bar.scrollWidth <= bar.clientWidth")
    tab.open("genindex.html")
    assert page.evaluate("document.documentElement.scrollWidth") == 320
    tab.resize(PHONE)
    tab.enter("first.html")
    assert page.locator("#step h2").is_visible()
    for name, pane in (("Step", "step"), ("Tests", "tests"), ("Code", "code")):
        page.locator("#pane-tabs").get_by_text(name, exact=True).click()
        assert page.locator("main > section:visible").get_attribute("id") == f"{pane}-pane"
        assert page.locator("main > section:visible").evaluate(IS_IN_VIEW)
    page.wait_for_function(
        IS_IN_VIEW, arg=page.wait_for_selector(".cm-activeLine:has-text('raise')")
    )
    tab.click("Menu")
    assert all(each.evaluate(IS_IN_VIEW) for each in page.locator("header button").all())

    page.evaluate("localStorage['course/raft/raft.py'] = '# saved earlier ' + 'x '.repeat(80)")
    page.evaluate("localStorage['course-records/progress/raft'] = '{corrupt'")
    page.evaluate("localStorage['course-records/results/raft:logs'] = '{\"tests\": [null]}'")
    tab.enter("raft.html")
    page.locator("#pane-tabs").get_by_text("Code").click()
    tab.click("raft.py")
    assert "# saved earlier" in tab.editor.inner_text()
    scroller = page.locator(".cm-scroller:visible")
    assert scroller.evaluate("box => box.scrollWidth <= box.clientWidth")


def test_the_longest_line_of_all_stubs_does_not_wrap(tab):
    lines = [line for file in own_files() for line in (GIVEN / file).read_text("utf-8").split("\n")]
    tab.enter("kv.html")
    tab.edit(SERVER, "\n" * 100 + max(lines, key=len))
    for width in (1280, 1440, 1920):
        tab.set_display(width, "light")
        empty, longest = tab.editor.locator(".cm-line").all()[-2:]
        assert longest.bounding_box()["height"] == empty.bounding_box()["height"], width


def test_the_page_and_the_step_name_a_test_that_needs_a_terminal(tab):
    tab.open("kv_lab.html")
    note = "test_memory_of_many_clients measures"
    bar = tab.page.locator(".live-bar", has_text=note)
    bar.get_by_role("link", name="Run it").click()
    tab.editor.wait_for()
    assert note in tab.text("#step")
    assert tab.text("#progress") == "0 of 30 tests passed"
