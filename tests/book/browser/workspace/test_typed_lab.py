"""A reader types the lock lab key by key, with mistakes. The page must agree with the grader."""

from __future__ import annotations

import json
import random
import subprocess
import sys
from dataclasses import dataclass, field
from textwrap import indent
from zipfile import ZipFile

import pytest

from autograder.base.catalog import GIVEN, REPOSITORY
from tests.book.browser.test_typing import type_file
from tests.book.session import PYTHON_TIMEOUT
from tests.book.site import environment
from tests.book.workspace import Workspace

LOCK = "lock/lock.py"
# Find and read the lines in one step, because highlighting may replace their elements at any time.
READ_LINES = "(editor) => [...editor.querySelectorAll('.cm-line')].map((line) => line.textContent)"
BODIES = {
    "__init__": """\
self.clerk = clerk
self.key = name
self.id = uuid4().hex
self.held = None""",
    "acquire": """\
while True:
    try:
        holder, version = await self.clerk.get(self.key)
    except KeyDoesNotExist:
        holder, version = "", 0
    if holder == self.id:
        self.held = version
        break
    if holder
        await asyncio.sleep(POLL)
        continue
    try:
        await self.clerk.put(self.key, self.id, version)
    except (PreconditionFailed, Maybe):
        pass""",
    "release": """\
if self.held:
    try:
        await self.clerk.put(self.key, "", self.held)
    except (PreconditionFailed, Maybe):
        pass
self.held = None""",
}


@dataclass
class Typist:
    """A keyboard with pauses and corrected typos. `text` is the file that it means to write."""

    tab: Workspace
    text: str = (GIVEN / LOCK).read_text("utf-8")
    chance: random.Random = field(default_factory=lambda: random.Random(1))

    def press(self, *keys):
        for key in keys:
            self.tab.page.keyboard.press(key)

    def type(self, line):
        page = self.tab.page
        for character in line:
            if character.isalpha() and self.chance.random() < 0.03:
                self.press("q", "Backspace")
            page.keyboard.type(character, delay=self.chance.choice([0, 0, 0, 0, 0, 0, 0, 150]))
        page.wait_for_timeout(300)

    def fill_in(self, method):
        self.tab.click("lock.py")  # goes to the first stub
        self.tab.select_line()
        stub = f'raise NotImplementedError("Lock.{method} is not implemented")'
        type_file(self, BODIES[method])
        self.text = self.text.replace(stub, indent(BODIES[method], " " * 8).lstrip())
        self.check()

    def retype(self, old, new):
        """Replace the line that ends with `old`."""
        self.press("Escape")  # a completion may cover the line
        self.tab.editor.get_by_text(old, exact=True).click()
        self.press("End", "Shift+Home")
        self.type(new)
        self.text = self.text.replace(f"{old}\n", f"{new}\n")
        self.check()

    def check(self):
        assert self.tab.saved(LOCK) == self.text
        lines = self.tab.editor.locator(".cm-line")
        lines.nth(self.text.count("\n")).wait_for()  # the editor draws its last lines a frame later
        assert self.tab.editor.evaluate(READ_LINES) == self.text.split("\n")


def graded(tab, directory):
    """Return whether each test with points passes when `autograder grade` runs on an export."""
    directory.mkdir()
    tab.export(directory / "work.zip")
    with ZipFile(directory / "work.zip") as archive:
        archive.extractall(directory)
    command = [sys.executable, "-m", "autograder", "grade", "labs", "--lab=lock", "--json=out.json"]
    subprocess.run(command, cwd=directory, env=environment(REPOSITORY), check=False)
    [lab] = json.loads((directory / "out.json").read_bytes())["labs"]
    return {test["name"]: test["verdict"] == "PASS" for test in lab["tests"] if test["max_points"]}


@pytest.mark.nightly
def test_the_banner_agrees_with_the_grader(session, tmp_path):
    tab = Workspace(session.page, session.address, session.errors)
    page, typist = tab.page, Typist(tab)
    page.set_viewport_size({"width": 1280, "height": 2800})  # only lines in view are drawn
    tab.enter("lock.html")
    for method in BODIES:
        typist.fill_in(method)
    page.locator(".live-syntax", has_text="expected ':'").wait_for(timeout=PYTHON_TIMEOUT)
    typist.retype("if holder", "if holder:")
    for title in ("Step 2", "Step 3"):
        tab.run()
        assert "You finished this step." in tab.text("#finished")
        tab.go_to(title)

    typist.retype("self.key = name", "self.key = name.lower()")  # only step 1 notices
    page.reload()
    tab.editor.wait_for()
    typist.check()
    assert tab.text("#progress") == "14 of 26 tests passed (14 old)"
    tab.run()
    verdicts = graded(tab, tmp_path / "broken")
    failed = [name for name, passed in verdicts.items() if not passed]
    assert tab.text("#progress") == f"{sum(verdicts.values())} of {len(verdicts)} tests passed"
    assert f"An earlier step failed {len(failed)} test" in tab.text("#finished")
    page.get_by_role("link", name="Back to Step 1").click()
    page.locator("#step h2", has_text="Step 1").wait_for()
    assert sorted(page.locator("#test-list .failed code").all_text_contents()) == sorted(failed)

    typist.retype("self.key = name.lower()", "self.key = name  # unchanged")
    tab.run()
    assert tab.text("#finished p") == "✓ You finished the lab."
    assert list(graded(tab, tmp_path / "fixed").values()) == [True] * 26
