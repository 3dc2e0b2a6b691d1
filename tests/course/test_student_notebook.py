"""A student does a step of the lock lab in JupyterLab, first in the cell and then in the editor."""

import re
import shutil

import nbformat
import pytest

from autograder.catalog import GIVEN
from tests.course.jupyter_lab import TIMEOUT, jupyter_lab, opened
from tests.course.nbgrader.courses import contents

CELL, CHECK = "%%labfile lock.py", 'check("lock", "acquire_was")'
LAPTOP_PANE = 647  # pixels of a notebook in a window of 1366 by 768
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


@pytest.fixture
def lab(tmp_path):
    """The lab's directory. To save time, its notebook has only part of one check."""
    directory = shutil.copytree(GIVEN / "lock", tmp_path / "labs/lock")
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
    output.get_by_text("Diagram of this run").click()
    frame.scroll_into_view_if_needed()
    expect(frame.content_frame.locator(".run-live svg .evidence").first).to_be_visible()
    expect(output.locator(".reason")).to_contain_text("although")
    output.get_by_text("Printed output").click()
    expect(output.locator("details[open] > pre")).to_contain_text("<b>unsure")


def press(output, label):
    output.get_by_role("button", name=label).click()
    return output.get_by_role("status")


def test_from_a_wrong_cell_to_a_validated_file(browser, lab, expect, tmp_path):
    with (
        jupyter_lab(lab.parent, tmp_path) as port,
        opened(browser, port, "lock/lock.ipynb") as notebook,
    ):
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
