"""A reader writes labs in the workspace. Each test has several steps, because Python loads slowly."""

from __future__ import annotations

import re

import pytest

from autograder.base.catalog import LABS
from autograder.report.progress import IF_WRITTEN
from tests.book.browser.workspace.test_pages import IS_IN_VIEW
from tests.book.workspace import (
    CLERK,
    ECHO,
    FAILED,
    PASSED,
    SERVER,
    SOLUTION,
    UNIQUE_IDS,
    Workspace,
    open_workspace,
)
from tests.mutants.mutants import HERE as MUTANTS
from tests.mutants.mutants import SOLUTIONS, apply, read
from tests.steps.programs import first_stage

MARKUP = "<img src=x onerror=alert(1)>"
# Records in `announced` the texts that a screen reader would announce for an element.
RECORD_ANNOUNCEMENTS = """(element) => {
  window.announced = [];
  new MutationObserver(() => announced.push(element.textContent)).observe(element, { childList: true });
}"""
RECORD_REQUESTS = """() => {
  const post = Worker.prototype.postMessage;
  Worker.prototype.postMessage = function (message) {
    if (message.name === "run_tests") window.requested = JSON.parse(message.args[0]).names;
    post.call(this, message);
  };
}"""


def test_from_the_front_page_through_the_first_lab(session, browser, address, tmp_path):
    tab = Workspace(session.page, session.address, session.errors)
    page = tab.page
    page.set_viewport_size({"width": 1280, "height": 800})
    tab.open("intro.html")
    page.locator("article a[href='workspace-first.html']").first.click()
    tab.editor.wait_for()
    assert tab.cursor_line().startswith('raise NotImplementedError("EchoNode.echo')
    line = page.locator(".cm-activeLine").bounding_box()
    assert 0 < line["y"] < 700
    tab.select_line()
    page.keyboard.type(ECHO)
    page.keyboard.press("Control+Enter")
    assert tab.finish() == PASSED
    assert "You finished this step." in tab.text("#finished")

    page.get_by_role("link", name="Next: Challenge 2").click()
    page.get_by_role("textbox", name="unique_ids.py").wait_for()
    tab.select_line()
    page.keyboard.type(UNIQUE_IDS[0])
    assert tab.run() == FAILED
    assert "passed" not in tab.text("#details"), "a failure at a stub names no changes"
    page.reload()  # keeps the step and the code
    tab.editor.wait_for()
    assert tab.text("#progress") == "2 of 5 tests passed", "echo does not use the edited file"
    tab.click("unique_ids.py")
    assert "UniqueIds.generate" in tab.cursor_line()
    tab.select_line()
    page.keyboard.insert_text("return GenerateOk('1')")
    assert tab.run() == FAILED
    assert tab.text("#details").startswith("Observed")
    assert "since step 1 passed: UniqueIds.__init__ and UniqueIds.generate" in tab.text("#details")
    tab.editor.press("Shift+Home")
    page.keyboard.type(UNIQUE_IDS[1])
    assert tab.run() == PASSED
    assert "You finished the lab." in tab.text("#finished")
    assert page.locator("#finished a").count() == 1
    exported = tab.export(tmp_path / "work.zip")
    assert sorted(exported) == ["labs/gossip/echo.py", "labs/gossip/unique_ids.py"]
    assert ECHO in exported["labs/gossip/echo.py"]
    page.locator("#finished a").click()
    page.locator("article h1").wait_for()

    tab.open("intro.html")
    assert page.locator(".main-action a").get_attribute("href") == "asyncio.html"
    rows = page.locator("#lab-progress li")
    assert "5 of 5 tests passed" in rows.filter(has_text="Warm-up").inner_text()
    assert rows.filter(has_not_text="not started").count() == 1

    with open_workspace(browser, address, python=False) as other_browser:
        other_browser.enter("first.html")
        other_browser.upload({"work.zip": (tmp_path / "work.zip").read_bytes()})
        other_browser.click("Import selected files")
        assert other_browser.text("#progress") == "5 of 5 tests passed ✓"
        assert ECHO in other_browser.editor.inner_text()
        assert other_browser.export(tmp_path / "again.zip") == exported


def test_lab_from_stub_to_all_tests(browser, address):
    with open_workspace(browser, address) as tab:
        with tab.page.expect_worker() as started:
            tab.enter("kv.html")
        _stub_fails_with_links(tab)
        _first_stage_is_unfinished(tab)
        _forgotten_await_is_located(tab)
        _infinite_loop_is_located(tab)
        _solution_passes_and_prints(tab)
        _failure_is_drawn_and_repeated(tab)
        assert started.value in tab.page.workers, "Python must stay loaded"
        _run_is_stopped(tab)
        _reload_restores_results(tab)
        assert tab.accessibility_violations() == []


def _server_with(statement):
    """Return the reference server with a statement at the start of its `put` handler."""
    signature = "-> PutOk:\n"
    assert SOLUTION[SERVER].count(signature) == 1
    return SOLUTION[SERVER].replace(signature, f"{signature}        {statement}\n")


def _stub_fails_with_links(tab):
    page = tab.page
    tab.status.evaluate(RECORD_ANNOUNCEMENTS)
    assert tab.run("Check put_and_get") == FAILED
    announced = page.evaluate("announced")
    assert len(announced) == len({*announced}) > 1, "a screen reader would repeat itself"
    assert page.evaluate("document.activeElement.textContent") == "Tests", "the button is hidden"
    assert tab.text("#problems").strip() == "✗ Not written yet"
    assert page.locator("#details :is(.field, iframe)").count() == 0
    tab.click("clerk.py")
    page.locator("#details .observed button").first.click()
    assert "KVServer.__init__" in tab.cursor_line()
    tab.click("Rule 2: Conditional puts")
    assert "A rejected put changes nothing" in tab.text("#step .revealed[open]")
    tab.show("tests")
    page.locator("#details").get_by_role("button", name="Hint").click()
    assert page.locator("#step .hint[open] summary").all_inner_texts() == ["A question"]


def _first_stage_is_unfinished(tab):
    tab.edit(SERVER, first_stage("kv")[SERVER])
    assert tab.run() == FAILED
    assert "breaks" not in tab.text("#summary")
    assert tab.page.locator("#problems b").all_inner_texts()[0] == "✗ Not finished yet"
    assert tab.text("#details").startswith(IF_WRITTEN), "the script has a copy of the terminal's"


def _forgotten_await_is_located(tab):
    before, _, after = SOLUTION[CLERK].rpartition("await self._node.call(")  # in `put`
    tab.edit(CLERK, f"{before}self._node.call({after}")
    tab.edit(SERVER, SOLUTION[SERVER])
    assert tab.run() == FAILED
    line = before.count("\n") + 1
    assert tab.text("#tests-pane").count(f"{CLERK}:{line}: self.call() was never awaited") == 1
    tab.click(f"{CLERK}:{line}")
    assert tab.cursor_line().startswith("self._node.call(")


def _infinite_loop_is_located(tab):
    tab.edit(SERVER, _server_with("while True: pass"))
    tab.show("step")
    tab.run("Check put_and_get")
    tab.page.locator("#details .observed button").first.click()
    assert tab.cursor_line() == "while True: pass"


def _solution_passes_and_prints(tab):
    page = tab.page
    tab.edit(CLERK, SOLUTION[CLERK])
    tab.edit(SERVER, _server_with(f"print({MARKUP!r}) if request.version == 0 else None"))
    for key in ("Shift+ArrowLeft", "Escape", "Tab"):  # leaves the editor even with a selection
        page.keyboard.press(key)
    assert page.evaluate("!document.activeElement.closest('#editors')")
    assert tab.run("Run all steps") == PASSED
    assert page.locator("#checklist .passed").count() == 3
    assert tab.text("#progress") == "29 of 30, finished in the browser ✓"
    assert len(re.findall(r"\d+(?: of |/)\d+", tab.text("body"))) == 2, "the lab's and the step's"
    tab.select("test_put_and_get")
    assert MARKUP in tab.text("#details")
    assert page.locator("main img").count() == 0


def _failure_is_drawn_and_repeated(tab):
    page = tab.page
    tab.go_to("Step 2")
    tab.edit(CLERK, SOLUTION[CLERK].replace("raise Maybe", "return  # ", 1))
    tab.select("test_lost_reply")
    assert tab.run("Run only this test") == FAILED
    assert not page.locator("#finished").is_visible()
    assert "raise Maybe" in tab.text("#details .removed")
    assert f"since this test passed: Clerk.put in {CLERK}" in tab.text("#details")
    observed = tab.text("#details .observed")
    page.set_viewport_size({"width": 1366, "height": 768})
    tab.click("server.py")
    assert tab.run("Repeat seed") == FAILED
    assert tab.text("#details .observed") == observed

    frame = page.locator("#details iframe")
    frame.content_frame.locator(".run-viewer[data-live]").wait_for()
    assert "pytest" not in tab.text("#details") + frame.content_frame.locator("body").inner_text()
    _failure_fits_a_laptop(tab)
    tab.click("server.py")
    tab.click("Step through")
    assert round(frame.bounding_box()["width"]) == page.viewport_size["width"]
    frame.content_frame.get_by_text("changed since this test passed").wait_for()
    assert "pytest" not in frame.content_frame.locator("body").inner_text()
    frame.content_frame.get_by_role("button", name="Edit", exact=True).click()
    page.get_by_role("textbox", name=CLERK).wait_for()
    assert "return  #" in tab.cursor_line()
    assert page.locator(".full-window").count() == 0


def _failure_fits_a_laptop(tab):
    page = tab.page
    page.wait_for_function(
        IS_IN_VIEW, arg=page.wait_for_selector(".live-ran:has-text('return  #')")
    )
    line = tab.editor.locator(".cm-line").first.evaluate("n => getComputedStyle(n).lineHeight")
    assert page.locator(".cm-scroller:visible").bounding_box()["height"] >= 30 * float(line[:-2])
    assert tab.text("#details").startswith("This test passed before this edit:")
    assert page.locator("#details").evaluate("pane => pane.scrollHeight <= pane.clientHeight")
    frame = page.wait_for_selector("#details iframe").content_frame()
    frame.wait_for_function(
        "document.querySelector('.here').getBoundingClientRect().y < innerHeight"
    )


def _run_is_stopped(tab):
    tab.page.evaluate(RECORD_REQUESTS)
    tab.edit(CLERK, "sum(iter(int, 1))")  # endless, but not a loop of Python statements
    tab.click("Run tests")
    assert tab.page.evaluate("requested")[0] == "test_lost_reply", "failures run first"
    tab.click("Stop")
    tab.wait_for("Stopped. Your code is unchanged.")


def _reload_restores_results(tab):
    tab.enter("kv.html")
    assert tab.text("#step h2").startswith("Step 2")
    tab.show("tests")
    assert "This result is old" in tab.text("#details")
    assert "expected Maybe" in tab.text("#details .observed")
    assert "Step through" in tab.text("#actions"), "the page was not saved"


@pytest.mark.nightly
def test_debugging_without_a_terminal(session):
    tab = Workspace(session.page, session.address, session.errors)
    tab.enter("first.html")
    _advice_appears_once_on_a_pass(tab)
    for key in ("Control+End", "ArrowUp", "End", "Shift+Home"):  # selects the answer
        tab.editor.press(key)
    assert tab.selection() == ECHO
    tab.page.keyboard.insert_text("[print(f'<{n}>') for n in range(300)]; breakpoint()")
    tab.show("tests")
    tab.run("Run only this test")
    assert not re.search(r"__annotate|not reached|Expected", tab.text("main"))
    tab.page.get_by_text("Printed output").click()
    shown = tab.text("#details")
    assert shown.count("<299>") == shown.count("cannot pause in a browser") == 1
    assert not re.search(r"<0>|pytest| --\w", shown)
    tab.page.locator("#details").evaluate("(pane) => pane.scrollTo(0, pane.scrollHeight)")
    assert all(each.evaluate(IS_IN_VIEW) for each in tab.page.locator("#actions button").all())
    tab.click("Step through")
    frame = tab.page.locator("#details iframe").content_frame
    frame.get_by_role("button", name="Log", exact=True).click()
    frame.locator(".play-view").get_by_text("<299>").first.wait_for()
    tab.click("Back to the code")
    tab.run("Read the test")
    tab.page.locator("dialog .cm-line", has_text="async def test_echo(").wait_for()


def _advice_appears_once_on_a_pass(tab):
    tab.select_line()
    tab.page.keyboard.insert_text(f"import time; time.sleep(0.001); {ECHO}")
    assert tab.run() == PASSED
    assert tab.text("#tests-pane").count("time.sleep()") == 1
    tab.page.locator("#advice button").click()
    tab.select_line()
    tab.page.keyboard.insert_text(f"self.last_echo = 1; self.lastEcho = self.last_echo; {ECHO}")
    assert tab.run() == PASSED
    assert "Did you mean last_echo?" in tab.text("#advice")
    assert tab.page.locator("#advice code").all_inner_texts() == ["lastEcho", "last_echo"]
    tab.page.locator("#advice button").click()
    tab.select_line()
    tab.page.keyboard.insert_text(ECHO)
    assert tab.run() == PASSED
    assert tab.text("#advice") == ""


@pytest.mark.nightly
def test_the_ending_runs_a_demo_on_the_readers_code(session):
    tab = Workspace(session.page, session.address, session.errors)
    tab.enter("lock.html#finish-the-lab")
    assert "After you pass" in tab.text("#step")
    tab.run("Run on my code")
    assert "not written yet" in tab.text(".demo-output").lower()
    tab.page.locator(".demo").get_by_role("button", name="Edit").click()
    tab.write("This cell", f"print({MARKUP!r})")
    tab.go_to("Step 1")
    tab.go_to("Finish the lab")
    assert tab.run("Run on my code") == "Done."
    assert tab.text(".demo-output").strip() == MARKUP


@pytest.mark.nightly
def test_a_store_on_the_readers_own_raft(session, tmp_path):
    mutant = read(MUTANTS / "replicated" / "own_raft_commits_alone.toml")
    faulty = apply(mutant, SOLUTIONS, tmp_path / "faulty")
    tab = Workspace(session.page, session.address, session.errors)

    def load(root, lab):
        files = {f"course/{name}": (root / name).read_text("utf-8") for name in LABS[lab].files}
        tab.page.evaluate("(files) => Object.assign(localStorage, files) && null", files)
        tab.page.reload()
        tab.editor.wait_for()
        tab.show("tests")

    tab.enter("replicated.html")
    load(SOLUTIONS, "replicated")
    tab.go_to("run on your own Raft")
    tab.show("tests")
    tab.run("Run only this test")
    assert "not attempted: Raft.__init__ is still a stub" in tab.text("#details")
    load(faulty, "raft")
    tab.run("Run only this test")
    assert "Your Raft is at fault" in tab.text("#details")
    assert tab.page.locator("#details iframe").count() == 1
    load(SOLUTIONS, "raft")
    assert tab.run("Run only this test") == PASSED
    assert tab.text("#progress") == "0 of 33 tests passed"
