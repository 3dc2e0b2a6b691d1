"""The workspaces' content and layout, without running any test."""

from __future__ import annotations

import json

import pytest
from bs4 import BeautifulSoup

from autograder.catalog import LABS
from autograder.grading.tests import all_tests
from autograder.suites.support.marks import needs_processes
from tests.book.session import PHONE
from tests.book.test_site import ids, links, resolves
from tests.book.workspace import open_workspace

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
    assert sorted(test for each in workspaces for test in each["tests"]) == sorted(
        test.name
        for test in all_tests(LABS[lab])
        if needs_processes.mark not in getattr(test.function, "pytestmark", ())
    )
    for name, workspace in zip(names, workspaces, strict=True):
        cited = {rule for test in workspace["tests"].values() for rule in test["rules"]}
        assert cited
        assert cited <= ids(site.page(f"workspace-{name}"))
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


def test_lab_pages_lead_to_the_step(browser, address):
    with open_workspace(browser, address, python=False) as tab:
        tab.open("raft_lab.html")
        tab.page.get_by_role("link", name="Run it in the workspace").nth(1).click()
        tab.editor.wait_for()
        assert tab.text("#step h2").startswith("1b.")
        assert "Raft.request_vote" in tab.selection()
        tab.click("messages.py")
        before = tab.editor.inner_text()
        tab.page.keyboard.type("read-only")
        assert tab.editor.inner_text() == before


def test_panes_resize_and_the_theme_is_shared_with_the_book(browser, address):
    with open_workspace(browser, address, python=False) as tab:
        page = tab.page

        def widths():
            return [page.locator(f"#{p}-pane").bounding_box()["width"] for p in ("step", "tests")]

        tab.enter("kv.html")
        _, tests = widths()
        page.get_by_role("separator", name="steps").hover()
        page.mouse.down()
        page.mouse.move(400, 400)
        page.mouse.up()
        page.get_by_role("separator", name="tests").press("ArrowLeft")
        tab.click("Dark theme")
        tab.enter("kv.html")
        assert widths() == pytest.approx([400, tests + 0.02 * 1280], abs=1)
        assert page.locator("html").get_attribute("data-theme") == "dark"
        tab.click("Handout")
        assert "Conditional puts" in tab.text("dialog")
        page.keyboard.press("Escape")
        assert tab.accessibility_violations() == []
        tab.open("kv.html")
        assert page.locator("html").get_attribute("data-theme") == "dark"


def test_editing_on_a_phone(browser, address):
    """The panes are tabs. The editor shows code that an earlier release saved, and completes the API."""
    with open_workspace(browser, address, PHONE, python=False) as tab:
        page = tab.page
        tab.enter("first.html")
        assert page.locator(".cm-activeLine", has_text="raise").evaluate(IS_IN_VIEW)
        for name, pane in (("Step", "step"), ("Tests", "tests"), ("Code", "code")):
            page.locator("#pane-tabs").get_by_text(name).click()
            assert page.locator("main > section:visible").get_attribute("id") == f"{pane}-pane"
            assert page.locator("main > section:visible").evaluate(IS_IN_VIEW)
        tab.click("Menu")
        assert all(each.evaluate(IS_IN_VIEW) for each in page.locator("header button").all())

        page.evaluate("localStorage['course/raft/raft.py'] = '# saved earlier ' + 'x '.repeat(80)")
        page.evaluate("localStorage['course-records/progress/raft'] = '{corrupt'")
        page.evaluate("localStorage['course-records/results/raft:logs'] = '{\"tests\": [null]}'")
        tab.enter("raft.html")
        tab.click("raft.py")
        assert "# saved earlier" in tab.editor.inner_text()
        scroller = page.locator(".cm-scroller:visible")
        assert scroller.evaluate("box => box.scrollWidth <= box.clientWidth")
        for typed, expected in (
            ("self.ca", "call"),
            ("self.node.sp", "spawn"),
            ("CallT", "CallTimeout"),
        ):
            tab.write("raft/raft.py", "")
            page.keyboard.type(typed)
            page.locator(".cm-completionLabel").get_by_text(expected, exact=True).wait_for()
            assert "callable" not in page.locator(".cm-completionLabel").all_inner_texts()
