"""Typing in the editor, key by key, while it offers completions and marks syntax errors."""

from __future__ import annotations

import random

import pytest

from tests.book.session import PYTHON_TIMEOUT
from tests.book.workspace import SERVER, Workspace, open_workspace

INDENT = "    "
HEAD = f"def f(node):\n{INDENT}while True:\n{INDENT * 2}"
LIST = ".cm-tooltip-autocomplete:not(.cm-tooltip-autocomplete-disabled)"
PAUSE = 200  # milliseconds in which the editor requests or shows a list, but checks no syntax
LONG_PAUSE = 10_000
# Workers that record their requests, and send only the messages that a test gives them.
SCRIPTED_WORKERS = """
window.workers = {};
window.Worker = class {
  requests = [];
  constructor(script, { name = "tests" }) { workers[name] = this; }
  postMessage({ args }) { this.requests.push(args[0]); }
  terminate() {}
  send(kind, text) { this.onmessage({ data: { kind, text } }); }
};
"""
TRICKY = '''\
def f(a):
    """It's (a
    "b"."""
    for x in a:  # c
        if x:
            break
    else:
        g(
            f"{a['k']!r}",
        )
    try:
        try:
            pass
        finally:
            pass
    except E:
        return {
            1: "",
        }'''


class ScriptedTab(Workspace):
    """A workspace whose workers and clock the test controls."""

    def type(self, text, pause=PAUSE):
        self.page.keyboard.type(text)
        self.page.clock.run_for(pause)

    def keys(self, *keys):
        """Press keys, and return the text after `HEAD`."""
        for key in keys:
            self.page.keyboard.press(key)
        return str(self.saved(SERVER)).removeprefix(HEAD)

    def send(self, worker, kind, value=None):
        script = "([worker, kind, value]) => workers[worker].send(kind, JSON.stringify(value))"
        self.page.evaluate(script, [worker, kind, value])
        self.page.clock.run_for(PAUSE)

    def queries(self):
        return self.page.evaluate("workers.analysis?.requests.map((r) => JSON.parse(r).query)")

    def offer(self, text, name):
        self.type(text)
        self.send("analysis", "answer", [name])
        assert self.text(LIST) == name


@pytest.fixture
def loading_tab(browser, address):
    with open_workspace(browser, address) as opened:
        tab = ScriptedTab(opened.page, address)
        tab.page.add_init_script(SCRIPTED_WORKERS)
        tab.page.clock.install(time=0)
        tab.enter("kv.html")
        tab.page.clock.pause_at(3600)
        tab.write(SERVER, HEAD)
        yield tab


@pytest.fixture
def tab(loading_tab):
    loading_tab.send("tests", "ready")
    return loading_tab


def type_file(keyboard, text):
    """Type `text`, and correct each new line's indentation with Tab or Backspace."""
    level = 0
    for number, line in enumerate(text.split("\n")):
        if number:
            keyboard.press("Enter")
        wanted = (len(line) - len(line.lstrip())) // len(INDENT) if line else level
        for _ in range(abs(wanted - level)):
            keyboard.press("Tab" if wanted > level else "Backspace")
        keyboard.type(line.lstrip())
        level = wanted + line.partition("# ")[0].rstrip().endswith((":", "(", "[", "{"))
        level -= level == wanted and line.lstrip().startswith(
            ("return", "raise", "break", "continue", "pass")
        )


def test_text_is_exactly_as_typed(tab):
    tab.keys("Control+a")
    type_file(tab.page.keyboard, TRICKY)
    assert tab.saved(SERVER) == TRICKY


def test_enter_indents_from_the_start_of_the_statement(tab):
    for lines in (
        ["    a = f(", "        [b,", "            c],", "        ')',  # (", "    )", "    d"],
        ["    if f(a,", "        b):", "        return (", "            c", "        )", "    d"],
        ["    if a: return", "    returned = 1 + \\", "        2", "    raise E", "d"],
        ['    """A (', "    return b:", '    """', "    d"],
    ):
        tab.write(SERVER, f"if x:\n{INDENT}")
        tab.page.keyboard.type("\n".join(line.lstrip() for line in lines))
        assert tab.saved(SERVER).split("\n")[1:] == lines


def test_enter_and_closing_brackets_change_only_whitespace(tab):
    text = "".join(random.Random(1).choices([*"()[]'\"#:\\\n\n\n", "'" * 3, "pass"], k=60))
    tab.keys("Control+a")
    tab.page.keyboard.type(text)
    assert tab.saved(SERVER).replace(" ", "") == text


def test_a_complete_word_leaves_the_arrow_keys_alone(tab):
    tab.write(SERVER, f"{HEAD}\nbelow")
    tab.keys("ArrowUp", "End")
    for typed in ("rais", "e"):
        tab.type(typed)
        tab.send("analysis", "answer", ["raise", "raised"])
    assert tab.keys("ArrowDown", "!") == "raise\nbelow!"


def test_only_tab_accepts_a_completion(tab):
    tab.offer("break", "breakpoint")
    assert tab.keys("Enter") == f"break\n{INDENT}"

    tab.write(SERVER, HEAD)
    tab.offer("node.spa", "spawn")
    assert tab.keys("Tab") == "node.spawn"
    assert tab.keys("Home", "Tab") == f"{INDENT}node.spawn"
    assert tab.keys("Shift+Tab") == "node.spawn"

    tab.write(SERVER, HEAD)
    tab.offer("break", "breakpoint")
    assert tab.keys("Escape", "Tab") == "break"
    assert tab.page.evaluate("!document.activeElement.closest('#editors')")


def test_completions_are_visible_on_the_bottom_line(tab):
    tab.write(SERVER, "\n" * 100)
    tab.offer("a", "abs")
    assert tab.page.locator(LIST).bounding_box()["y"] > 0


def test_late_completion_changes_nothing(tab):
    for line in ("a", "b", "c"):
        tab.type(line)
        tab.keys("Tab", "Enter")
    tab.send("analysis", "answer", ["abs"])
    assert tab.keys("Tab") == f"\n{INDENT * 2}".join(["a", "b", "c", INDENT])
    assert tab.queries() == ["completions"], "the stale requests must be dropped"


def test_analysis_is_independent_of_the_tests(loading_tab):
    tab = loading_tab
    tab.type("node.id", LONG_PAUSE)
    tab.keys("Control+Enter")
    tab.send("tests", "ready")
    assert tab.queries() is None, "the first run must have the processor to itself"
    tab.page.get_by_role("button", name="Stop", exact=True).dispatch_event("click")
    tab.send("tests", "ready")
    assert tab.queries() == ["syntax_error"]

    status = tab.status.inner_text()
    tab.send("analysis", "crashed", "Maximum call stack size exceeded")
    assert tab.status.inner_text() == status
    tab.page.clock.run_for(LONG_PAUSE)
    tab.offer(".st", "strip")
    assert tab.queries() == ["completions"]


def test_syntax_error_waits_for_a_pause_and_is_never_stale(tab):
    error = {"message": "invalid syntax", "line": 3, "start": 8, "end": 9}
    marks = tab.page.locator(".live-syntax-line, .live-syntax button")
    tab.type("-", LONG_PAUSE)
    tab.type("1")
    tab.send("analysis", "answer", error)
    tab.page.clock.run_for(LONG_PAUSE)
    assert marks.count() == 0
    tab.send("analysis", "answer", error)
    assert marks.count() == 0, "the reader may still be typing this line"
    tab.page.clock.run_for(LONG_PAUSE)
    assert marks.count() == 2
    tab.type("1")
    assert marks.count() == 0


def test_help_from_the_real_python(session):
    tab, page = Workspace(session.page, session.address), session.page

    def shown(selector, text):
        page.locator(selector, has_text=text).wait_for(timeout=PYTHON_TIMEOUT)

    tab.enter("kv.html")
    tab.select_line()
    page.keyboard.type("await self.cal")
    shown(".cm-completionInfo", "Send a request to another node")
    assert tab.text(".cm-completionLabel") == "call"
    page.keyboard.press("Tab")
    page.keyboard.type("(")
    shown(".cm-tooltip.live-signature", "call(dest: str")
    page.keyboard.type("'😀')\n")
    shown(".live-syntax", "'await' outside async function")
    assert "".join(page.locator(".live-syntax-mark").all_inner_texts()) == "await self.call('😀')"
    assert page.locator(".cm-tooltip").count() == 0
