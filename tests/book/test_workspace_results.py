"""A result belongs to the code that earned it. The tests here give the verdicts in Python's place."""

from __future__ import annotations

import json
import random
from zipfile import ZipFile

import pytest

from book.browser.pack import SITE_DIRECTORY
from tests.book.workspace import PROGRESS_FILE, open_workspace

LOCK = "lock/lock.py"
# The messages of book/browser/testing.py. A test passes unless `verdicts` has an entry for it.
SCRIPTED_WORKER = """
window.verdicts = {};
window.records = {};
window.Worker = class {
  constructor() { queueMicrotask(() => this.onmessage({ data: { kind: "ready" } })); }
  async postMessage({ name, args }) {
    if (name !== "run_tests") return;
    await window.pause;
    for (const name of JSON.parse(args[0]).names) {
      const result = { name, verdict: verdicts[name] ?? "PASS", attempted: true, seed: "1" };
      Object.assign(result, records[name]);
      this.onmessage({ data: { kind: "result", text: JSON.stringify(result) } });
    }
    this.onmessage({ data: { kind: "ended", ok: true } });
  }
};"""
# Saves a pass of every test, in the format of 2e497e52.
RELEASED_PASSES = """() => {
  const { lab, labFiles, tests } = JSON.parse(document.getElementById("lab").textContent);
  const text = JSON.stringify(labFiles.map((file) => localStorage[`course/${file}`]));
  const code = [...text].reduce((hash, each) => (Math.imul(hash, 31) + each.charCodeAt(0)) | 0, 0);
  const save = (name, value) => (localStorage[`course-records/${name}`] = JSON.stringify(value));
  save(`progress/${lab}`, Object.keys(tests));
  for (const name in tests) save(`results/${lab}#${name}`, { code, tests: [{ name, verdict: "PASS" }] });
}"""
PARSE = """async ([module, texts]) => {
  const { mergeProgress, parseProgress } = await import(module);
  return texts.map((text) => {
    try { return typeof mergeProgress(parseProgress(text, ["lock"])); }
    catch (error) { return error.message; }
  });
}"""


@pytest.fixture(scope="module")
def scripted_tab(browser, address):
    with open_workspace(browser, address) as tab:
        tab.page.add_init_script(SCRIPTED_WORKER)
        yield tab


@pytest.fixture
def tab(scripted_tab):
    """The lock lab, finished with code that imports two of the reader's other files."""
    tab = scripted_tab
    tab.enter("lock.html")
    store(tab, "lock/util.py", "from mapreduce import (\n  worker,\n)")
    store(tab, "mapreduce/worker.py", "# mine")
    tab.edit(LOCK, "from . import util")
    tab.run("Run all steps")
    assert "You finished the lab: 24 of 24" in tab.text("#finished")
    yield tab
    tab.page.unroute_all()
    tab.clear()


def store(tab, file, text):
    """Save a file as another tab would."""
    tab.page.evaluate("(item) => localStorage.setItem(...item)", [f"course/{file}", text])
    tab.page.evaluate("dispatchEvent(new Event('storage'))")


def test_only_code_that_a_test_can_run_makes_its_pass_old(tab):
    for file, progress in (
        ("raft/raft.py", "24 of 24 tests passed"),
        ("kv/server.py", "22 of 24 tests passed, 2 to rerun"),
        ("mapreduce/worker.py", "0 of 24 tests passed, 24 to rerun"),
    ):
        store(tab, file, "# edited")
        assert tab.text("#progress") == progress
    for name in ("workspace-lock", "lock_lab", "intro"):
        tab.open(f"{name}.html")
        tab.page.get_by_text("0 of 24 tests passed, 24 to rerun").wait_for()
        ticks = ".score, .mark, .live-passed, .page-progress, .live-progress, #lab-progress"
        assert tab.page.locator(ticks, has_text="✓").count() == 0


def test_the_gravest_problem_is_shown_with_its_own_rule(tab):
    def failure(title, rank, events):
        problem = {"title": title, "gravity": [0, rank], "preference": [0, rank, events]}
        problem |= {"atFault": f"<c{events}>", "rule": {"lab": "lock", "key": "6"}}
        problem |= {"code": "await self.clerk.put()", "steps": "1. c1 calls release"}
        overview = {"total": "breaks safety", "counts": "", "rules": {"Broken": "6"}}
        return {"verdict": "FAIL", "problem": problem, "overview": overview}

    names = tab.page.locator("#test-list code").all_text_contents()[-3:]
    failures = failure("Stall", 2, 1), failure("Unsafe", 0, 9), failure("Unsafe", 0, 5)
    tab.page.evaluate("(each) => (records = each)", dict(zip(names, failures, strict=True)))
    tab.run()
    assert "breaks safety" in tab.text("#overview")
    assert tab.page.locator("#test-list .problem").all_inner_texts()[:2] == ["Unsafe", "Stall"]
    assert "<c5>" in tab.text("#details")
    assert "await self.clerk.put()" in tab.text("#details")
    assert "1. c1 calls release" in tab.text("#details")
    tab.click("Rule 6")
    assert "Polling" in tab.text("#step .revealed")


def test_an_edit_during_a_run_earns_nothing_until_it_is_undone(tab):
    tab.page.evaluate("() => { window.pause = new Promise((go) => (window.resume = go)); }")
    tab.click("Run all steps")
    tab.editor.press("#")
    tab.page.evaluate("resume()")
    tab.finish()
    assert tab.text("#progress") == "0 of 24 tests passed, 24 to rerun"
    tab.editor.press("Backspace")
    assert "You finished the lab" in tab.text("#finished")


def test_neither_one_seed_nor_an_undecided_run_is_a_pass(tab):
    tab.page.evaluate("verdicts.test_nested = 'UNKNOWN'")
    tab.run()
    tab.click("test_nested, undecided")
    tab.page.evaluate("verdicts = {}")
    tab.run("Repeat seed")
    assert tab.text("#progress") == "23 of 24 tests passed"


def test_new_tests_on_the_site_make_passes_old(tab, site):
    html = (site.html / "workspace-lock.html").read_text("utf-8")
    changed = html.replace('"suite":"', '"suite":"new')
    tab.page.route(
        "**/workspace-lock.html",
        lambda route: route.fulfill(body=changed, content_type="text/html"),
    )
    tab.enter("lock.html")
    tab.run()
    assert "18 tests passed only with older code" in tab.text("#finished")
    tab.run("Rerun 18 tests")
    assert "You finished the lab" in tab.text("#finished")


def test_imported_passes_count_only_with_their_code(tab, tmp_path):
    tab.export(tmp_path / "work.zip")
    upload = {"work.zip": (tmp_path / "work.zip").read_bytes()}
    tab.page.evaluate("localStorage.clear()")
    tab.enter("lock.html")
    tab.edit(LOCK, "# different")
    tab.page.evaluate("verdicts.test_nested = 'FAIL'")
    tab.run()
    tab.upload(upload)
    tab.click("Import selected files")
    assert tab.text("#progress") == "5 of 24 tests passed, 18 to rerun"
    tab.upload(upload)
    tab.page.get_by_role("checkbox", name=LOCK).check()
    tab.click("Import selected files")
    assert tab.text("#progress") == "24 of 24 tests passed"


def test_damaged_progress_is_merged_or_gets_a_reason(tab, tmp_path):
    tab.export(tmp_path / "work.zip")
    with ZipFile(tmp_path / "work.zip") as archive:
        stamp = json.loads(archive.read(PROGRESS_FILE))["passes"]["lock"]["test_nested"]
    generator = random.Random(1)

    def damaged(value):
        if generator.random() < 0.1:
            return generator.choice([None, 0, 1, "", "x", [], [None], {"toString": 0}, True])
        return {key: damaged(each) for key, each in value.items()} if type(value) is dict else value

    files = [{"format": 1, "passes": {"lock": {f"test_{n}": stamp}}} for n in range(200)]
    texts = [json.dumps(damaged(each))[: generator.randrange(1000)] for each in files]
    module = f"{tab.address}{SITE_DIRECTORY}/workspace/progress_file.js"
    assert set(tab.page.evaluate(PARSE, [module, texts])) == {"number", "is damaged"}
    assert tab.text("#progress") == "24 of 24 tests passed"


def test_passes_of_a_released_page_are_rerun_and_never_include_a_memory_test(tab):
    tab.enter("mapreduce.html")
    tab.page.evaluate(RELEASED_PASSES)
    tab.open("mapreduce_lab.html")
    assert "42 of 43 tests passed" in tab.text(".live-progress")
    tab.enter("mapreduce.html")
    tab.run("Rerun 42 tests")
    assert tab.text("#finished").startswith("42 of 43 tests passed.")
