"""A student in JupyterLab does a step of the lock lab, and finds a bug in the game of `raft`."""

import re
import shutil

import nbformat
import pytest
from nbformat.v4 import new_code_cell

from autograder.base.catalog import GIVEN, REPOSITORY
from tests.course.jupyter_lab import TIMEOUT, OpenNotebook, jupyter_lab, opened
from tests.course.nbgrader.courses import contents
from tests.grading.notebook.players import raft_with
from tests.keyboard import assert_gets_every_key
from tests.play.controls import select

CELL, CHECK = "%%labfile lock.py", 'check("lock", "acquire_was")'
LAPTOP_PANE = 647  # pixels of a notebook in a window of 1366 by 768
SETUP = "%load_ext autograder.notebook\nfrom autograder.notebook import play"
CONTROLS = ":is(button, input, select, summary, a, [tabindex]):visible:not(:disabled)"
# As on a busy page, anywidget's wait for the widget's module ends before that has loaded.
EXPIRE_TIMEOUTS = """void (AbortSignal.timeout = () => {
  const controller = new AbortController();
  queueMicrotask(() => controller.abort());
  return controller.signal;
})"""
# Model-written. Its last line takes a Maybe for success.
WRONG = """%%labfile lock.py
import asyncio, uuid
from contextlib import suppress
from kv.messages import Maybe
from labs.node import KeyDoesNotExist, PreconditionFailed
class Lock:
    def __init__(self, kv, key):
        self.kv, self.key, self.me = kv, key, uuid.uuid4().hex
    async def release(self):
        with suppress(Maybe):
            await self.kv.put(self.key, "", self.n)
    async def acquire(self):
        while True:
            who, self.n = "", 0
            with suppress(KeyDoesNotExist):
                who, self.n = await self.kv.get(self.key)
            if who == self.me: return
            try:
                if who: await asyncio.sleep(0.02)
                else: await self.kv.put(self.key, self.me, self.n)
            except PreconditionFailed: pass
            except Maybe:
                return print("<b>unsure")"""


@pytest.fixture(scope="module")
def served(tmp_path_factory):
    return tmp_path_factory.mktemp("served")


@pytest.fixture(scope="module")
def port(served, tmp_path_factory):
    with jupyter_lab(served, tmp_path_factory.mktemp("home")) as port:
        yield port


@pytest.fixture
def lab(served):
    """The lab's directory. To save time, its notebook has only part of one check."""
    directory = shutil.copytree(GIVEN / "lock", served / "labs/lock")
    notebook = nbformat.read(directory / "lock.ipynb", 4)
    next(cell for cell in notebook.cells if cell.id == "check-test_maybe").source = CHECK
    notebook.cells = [
        cell
        for cell in notebook.cells
        if cell.cell_type != "code" or cell.source.startswith(("%", CHECK))
    ]
    nbformat.write(notebook, directory / "lock.ipynb")
    return directory


@pytest.fixture
def expect():
    expect = pytest.importorskip("playwright.sync_api").expect
    expect.set_options(timeout=TIMEOUT)
    return expect


def assert_keeps_its_keys(controls):
    """Press a key on each control that would add a cell, and then save with Ctrl+S."""
    page = controls.page
    notebook, cells = OpenNotebook(page), page.locator(".jp-Cell")
    before = cells.count()
    assert controls.count()
    for control in controls.all():
        control.press("b")
    notebook.save()  # JupyterLab runs commands later, but in order
    assert cells.count() == before


def read_the_failure(output, expect):
    expect(output.locator("mark", has_text="unsure")).to_be_visible()
    expect(output.page.get_by_text("| Idle")).to_be_visible()
    assert output.inner_text().count("observed") == 1
    assert "test_maybe.py:" in output.inner_text()
    assert output.bounding_box()["height"] < LAPTOP_PANE
    option = output.locator("option", has_text="test_acquire_was_refused").get_attribute("value")
    output.get_by_label("Show").select_option(option)
    frame = output.locator("iframe[title$=test_acquire_was_refused]")
    expect(frame).to_be_attached()
    output.get_by_text("Step through this run").click()
    assert_keeps_its_keys(output.locator("summary", has_text="Step through this run"))
    frame.scroll_into_view_if_needed()
    expect(frame.content_frame.locator(".run-viewer[data-live] .play-stage").first).to_be_visible()
    expect(output.locator(".reason")).to_contain_text("although")
    output.get_by_text("Printed output").click()
    expect(output.locator("details[open] > pre")).to_contain_text("<b>unsure")


def press(output, label):
    output.get_by_role("button", name=label).click()
    return output.get_by_role("status")


def test_from_a_wrong_cell_to_a_validated_file(browser, lab, expect, port):
    with opened(browser, port, "labs/lock/lock.ipynb") as notebook:
        page = notebook.page
        expect(notebook.run(CELL)).to_contain_text("`%%labfile` not found")
        notebook.run("%load_ext")
        notebook.type(CELL, WRONG)
        output = notebook.run(CHECK)
        read_the_failure(output, expect)
        assert (lab / "lock.py").read_text() == WRONG.partition("\n")[2] + "\n"
        start_and_stop = output.locator("button", has_text=re.compile("more seeds|Stop"))
        start_and_stop.evaluate_all("(buttons) => buttons.forEach((each) => each.click())")
        expect(output.get_by_role("status")).to_contain_text(re.compile("not run|interrupted"))

        with notebook.editor("lock.py"):
            for key in ("Control+End", "ArrowLeft", "Shift+Home", *"continue"):
                page.keyboard.press(key)
        fixed = (lab / "lock.py").read_text()
        expect(press(output, "Try more seeds")).to_contain_text("seeds=9: done")
        expect(press(output, "Rerun failed tests")).to_contain_text("same seeds: done")
        expect(output).to_contain_text("PASS lock: 2 of 2 tests passed")
        expect(output).not_to_contain_text(re.compile("ChecksFailed|observed"))
        expect(output.locator("iframe")).to_have_count(0)

        notebook.menu("Kernel", "Restart Kernel and Run All Cells…")
        page.locator(".jp-Dialog .jp-mod-accept").click()
        conflict = notebook.cell(CELL).locator(".jp-OutputArea")
        expect(conflict).to_contain_text('file | continuecell | return print("<b>unsure")')
        expect(press(conflict, "Keep the file")).to_contain_text("lock.py.backup-1")
        expect(page.locator(".jp-DirListing")).to_contain_text("lock.py.backup-1")
        assert "unsure" in (lab / "lock.py.backup-1").read_text()
        notebook.run(CELL)
        expect(notebook.cell(CELL).locator(".cm-content")).to_contain_text("continue")
        expect(notebook.run(CHECK)).to_contain_text("lock: 2 of 2 tests passed")
        expect(output.get_by_role("button", name="Try more seeds")).to_be_enabled()
        expect(output).not_to_contain_text("differ")

        notebook.save()
        before = contents(lab)
        page.locator(".jp-NotebookPanel-toolbar").get_by_text("Validate").click()
        expect(page.locator(".jp-Dialog")).to_contain_text("Success!")
        page.keyboard.press("Escape")
        changed = {name for name, _ in contents(lab).items() ^ before.items()}
        assert all(name.endswith(".ipynb") for name in changed)  # the button saves the notebook
        assert (lab / "lock.py").read_text() == fixed

        notebook.menu("File", "Close and Shut Down Notebook…")
        page.locator(".jp-Dialog .jp-mod-accept").click()
        page.locator(".jp-Notebook").wait_for(state="detached")
        page.locator(".jp-DirListing").get_by_text("lock.ipynb").dblclick()
        expect(output.get_by_text("2 of 2 tests passed")).to_be_visible()
        expect(output.get_by_text("widget")).to_be_hidden()


def test_a_game_starts_on_a_busy_page_keeps_its_keys_and_has_two_views(
    browser, served, expect, port
):
    lab = shutil.copytree(REPOSITORY / "solutions/kv", served / "views/kv")
    saved = nbformat.read(GIVEN / "kv/kv.ipynb", 4)
    saved.cells = [new_code_cell(f'{SETUP}\nplay("kv")')]
    nbformat.write(saved, lab / "kv.ipynb")
    with opened(browser, port, "views/kv/kv.ipynb") as notebook:
        page, games = notebook.page, notebook.page.locator(".play.is-live")
        page.evaluate(EXPIRE_TIMEOUTS)
        output = notebook.run("play(")
        press(games, "Share this game")
        expect(output.get_by_role("link", name="Download")).to_be_visible()
        assert_keeps_its_keys(output.locator(CONTROLS))
        games.get_by_label("Speed").press("ArrowDown")
        assert games.get_by_label("Speed").evaluate("(menu) => menu.selectedIndex") == 1

        output.locator(".play-title").click(button="right")
        page.locator(".lm-Menu").get_by_text("Create New View for Cell Output").click()
        expect(games).to_have_count(2)
        for changed, other, seed in (0, 1, "5"), (1, 0, "6"):
            games.nth(changed).get_by_label("Seed").fill(seed)
            page.keyboard.press("Enter")
            expect(games.nth(other).get_by_label("Seed")).to_have_value(seed)


@pytest.mark.nightly
def test_a_game_exposes_a_bug_and_replays_after_the_fix(browser, served, expect, port):
    cell = "%%labfile raft.py"
    lab = shutil.copytree(GIVEN / "raft", served / "game/raft")
    shutil.copy(REPOSITORY / "solutions/raft/log.py", lab)
    saved = nbformat.read(lab / "raft.ipynb", 4)
    saved.cells = [*map(new_code_cell, [SETUP, 'play("raft")', f"{cell}\n{raft_with('1 / 0')}"])]
    nbformat.write(saved, lab / "raft.ipynb")
    with opened(browser, port, "game/raft/raft.ipynb") as notebook:
        notebook.menu("Run", "Run All Cells")
        page, output = notebook.page, notebook.cell("play(").locator(".jp-OutputArea")
        expect(notebook.cell(cell).locator(".jp-InputPrompt")).to_contain_text("3")
        output.scroll_into_view_if_needed()
        expect(output).to_contain_text("Time is paused")
        assert output.bounding_box()["height"] < LAPTOP_PANE
        for key, label in ("Space", "Pause"), ("Space", "Run"):
            output.get_by_role("slider").press(key)
            expect(output.locator(".play-run")).to_have_text(label)
        page.keyboard.press("ArrowRight")
        expect(output).to_contain_text("term 1")
        select(output, "n1")
        output.get_by_label("n1 command").click()
        assert_gets_every_key(output.get_by_label("n1 command"))
        page.keyboard.press("Enter")
        expect(output).to_contain_text("at most 40 characters")
        for key in ("Control+a", "x", "Enter"):
            page.keyboard.press(key)
        expect(output).to_contain_text("ZeroDivisionError")
        expect(press(output, "Save as a test")).to_contain_text("Saved test_my_game.py")

        notebook.type(cell, f"{cell}\n{raft_with('pass')}")
        expect(page.locator(".jp-InputPrompt", has_text="4")).to_be_attached()
        output.scroll_into_view_if_needed()
        expect(output).not_to_contain_text("ZeroDivisionError")
        expect(output.get_by_text("reload the page")).to_be_hidden()

        notebook.save()
        page.reload()
        expect(output).to_contain_text('Move 1: submit("n1", "x")')
        notebook.menu("Kernel", "Restart Kernel…")
        page.get_by_role("button", name="Confirm Kernel Restart").click()
        expect(output).to_contain_text("The kernel has stopped")
        notebook.run("%load_ext")
        notebook.run("play(")
        expect(output).not_to_contain_text("The kernel has stopped")
        expect(output).to_contain_text('Move 1: submit("n1", "x")')
