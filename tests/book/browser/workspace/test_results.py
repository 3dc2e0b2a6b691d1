"""A result belongs to the code that earned it. The tests here give the verdicts in Python's place."""

from __future__ import annotations

import json
import random
from zipfile import ZipFile

import pytest

from autograder.base.catalog import GIVEN
from autograder.grading.handout_rules import rules_in
from autograder.grading.progress.changes import PASSED_BEFORE
from book.browser.pack import SITE_DIRECTORY
from tests.book.browser.workspace.test_files import FILL_STORAGE
from tests.book.browser.workspace.test_pages import IS_IN_VIEW
from tests.book.session import PHONE, WIDE
from tests.book.workspace import PASSED, PROGRESS_FILE, open_workspace

LOCK, MAYBE = "lock/lock.py", "test_release_is_late"
BASELINES = "course-records/results/baselines/lock"
# The messages of book/browser/testing.py. A test passes unless `verdicts` has an entry for it.
SCRIPTED_WORKER = """
window.verdicts = {};
window.records = {};
window.Worker = class {
  constructor() { queueMicrotask(() => this.onmessage({ data: { kind: "ready" } })); }
  async postMessage({ name, args }) {
    if (name === "run_game") this.onmessage({ data: { kind: "ended", ok: false } });
    if (name !== "run_tests") return;
    await window.pause;
    window.baselines = JSON.parse(args[0]).baselines;
    for (const name of JSON.parse(args[0]).names) {
      const result = { name, verdict: verdicts[name] ?? "PASS", attempted: true, seed: "1" };
      result.files = JSON.parse(document.getElementById("lab").textContent).files;
      if ("lock/util.py" in args[1]) result.files.push("lock/util.py", "mapreduce/worker.py");
      if (name.includes("own_store")) result.files.push("kv/server.py");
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
    """The lock lab, finished with code that uses two of the reader's other files."""
    tab = scripted_tab
    tab.resize(WIDE)
    tab.enter("lock.html")
    store(tab, "lock/util.py", "from mapreduce import (\n  worker,\n)")
    store(tab, "mapreduce/worker.py", "# mine")
    tab.edit(LOCK, "from . import util")
    tab.run("Run all steps")
    assert "You finished the lab." in tab.text("#finished")
    yield tab
    tab.page.unroute_all()
    tab.clear()


def store(tab, file, text):
    """Save a file as another tab would."""
    tab.page.evaluate("(item) => localStorage.setItem(...item)", [f"course/{file}", text])
    tab.page.evaluate("dispatchEvent(new Event('storage'))")


def test_only_code_that_a_test_can_run_makes_its_pass_old(tab):
    for file, progress in (
        ("raft/raft.py", "20 of 20 tests passed ✓"),
        ("kv/server.py", "20 of 20 tests passed (2 old)"),
        ("mapreduce/worker.py", "20 of 20 tests passed (20 old)"),
    ):
        store(tab, file, "# edited")
        assert tab.text("#progress") == progress
    for name in ("workspace-lock", "lock_lab", "intro"):
        tab.open(f"{name}.html")
        tab.page.get_by_text("20 of 20 tests passed (20 old)").wait_for()
        ticks = ".score, .mark, .live-passed, .page-progress, .live-progress, #lab-progress"
        assert tab.page.locator(ticks, has_text="✓").count() == 0


def test_the_last_pass_reruns_the_old_optional_tests_too(tab):
    tab.page.evaluate("verdicts.test_nested = 'FAIL'")
    tab.run()
    tab.editor.press("#")
    tab.page.evaluate("verdicts = {}")
    tab.run()
    tab.go_to("Step 3")
    assert tab.page.locator("#test-list button:not(.passed)").count() == 0


def test_a_passed_check_has_a_tick_instead_of_an_old_error(tab):
    names = tab.page.locator("#test-list code").all_text_contents()
    tab.page.evaluate("(each) => (verdicts = each)", dict.fromkeys(names, "FAIL"))
    tab.run()
    tab.editor.press("#")
    tab.page.evaluate("verdicts = {}")
    tab.show("step")
    tab.run("Check acquire_and_release")
    assert tab.text("#problems") == ""
    assert tab.text("#test-list li:first-child").split() == ["✓", "test_acquire_and_release"]
    tab.click("Continue the step")
    assert tab.page.locator(".check .score").all_inner_texts() == ["1/1 ✓", "1/6"]


def test_a_run_of_all_steps_ends_at_the_first_failure(tab):
    failures = {name: {"verdict": "FAIL", "observed": name} for name in (MAYBE, "test_pace")}
    tab.page.evaluate("(each) => (records = each)", failures)
    for step in ("Step 1", "Step 3"):
        tab.go_to(step)
        tab.run("Run all steps")
        assert tab.text("#details").startswith("The first failure is in Step 2")
        assert tab.text("#details .observed") == MAYBE
    tab.go_to("Step 1")
    tab.page.evaluate("() => { window.pause = new Promise((go) => (window.resume = go)); }")
    tab.click("Run all steps")
    tab.editor.press("#")
    tab.page.evaluate("resume()")
    tab.finish()
    assert "#step-1" in tab.page.url, "the reader is typing"


def test_the_clearest_problem_is_shown_with_its_own_rule(tab):
    def failure(title, rank, events):
        problem = {"title": title, "preference": [0, rank, events]}
        problem |= {"atFault": f"<c{events}>", "rule": {"lab": "lock", "key": "6"}}
        problem |= {"code": "await self.clerk.put()", "steps": "1. c1 calls release"}
        return {"verdict": "FAIL", "problem": problem, "breaks": ["safety"], "cap": 70}

    names = tab.page.locator("#test-list code").all_text_contents()[1:4]
    failures = failure("Stall", 2, 1), failure("Unsafe", 0, 9), failure("Unsafe", 0, 5)
    tab.page.evaluate("(each) => (records = each)", dict(zip(names, failures, strict=True)))
    tab.run()
    assert tab.text("#summary").endswith("tests passed; breaks safety, which caps the lab at 70%")
    assert tab.page.locator("#problems b").all_inner_texts() == ["✗ Unsafe", "✗ Stall"]
    assert not tab.page.locator("#test-list").is_visible()
    assert "<c5>" in tab.text("#details")
    tab.page.get_by_text("More details").click()
    assert "await self.clerk.put()" in tab.text("#details")
    assert "1. c1 calls release" in tab.text("#details")
    tab.click("Rule 6")
    assert "Polling" in tab.text("#step .revealed")


@pytest.mark.parametrize("step", ["Step 1", "Finish the lab"])  # the latter quotes no rule
def test_a_failure_leads_to_the_clause_that_it_broke(tab, step):
    rules = rules_in((GIVEN / "lock/README.md").read_text("utf-8"))
    rule = next(each for each in rules if each.number == 2)
    *_, clause = rule.clauses  # step 1 folds this one
    tab.go_to(step)
    name = tab.page.locator("#test-list code").all_text_contents()[1]
    for cited, label, shown in (
        (clause, f"{rule.label} ({clause})", f"{clause}."),
        ("Of an older handout", rule.label, rule.label),
    ):
        problem = {"title": "Stall", "preference": [0], "clause": cited}
        problem |= {"rule": {"lab": "lock", "key": "2"}}
        failure = {"verdict": "FAIL", "problem": problem}
        tab.page.evaluate("(each) => (records = each)", {name: failure})
        tab.run()
        tab.page.get_by_role("button", name=label, exact=True).click()
        assert tab.text("#step .revealed").startswith(shown)
        assert tab.page.locator("#step .revealed > :first-child").evaluate(IS_IN_VIEW)
    tab.click("Handout")
    assert tab.page.locator("dialog li[id^=handout-rules-2-]").count() == len(rule.clauses)


def test_the_hint_link_opens_the_first_hint_of_the_mode(tab):
    name = tab.page.locator("#test-list code").all_text_contents()[1]
    tab.page.evaluate("(each) => (verdicts = each)", {name: "FAIL"})
    tab.run()
    for mode, title in (("Guided", "A question"), ("Design it yourself", "The approach")):
        tab.show("step")
        tab.page.get_by_label(mode).check()
        tab.show("tests")
        tab.page.locator("#details").get_by_role("button", name="Hint").click()
        assert tab.text("#step .revealed[open] > summary") == title


def test_a_failed_task_comes_first_and_its_frames_are_links(tab):
    task = "poll() ended on c1 at 0.100 s: KeyError: 1\nlock/lock.py:3 in poll: <b>\nd is empty."
    problem = {"title": "Stall", "preference": [0], "task": task}
    problem |= {"traceback": "lock/lock.py:1 in acquire: await self.poll()"}
    name = tab.page.locator("#test-list code").all_text_contents()[1]
    failure = {"verdict": "FAIL", "observed": "nothing happened", "problem": problem}
    tab.page.evaluate("(each) => (records = each)", {name: failure})
    tab.run()
    assert tab.text("#details").startswith("Failed task")
    assert "in poll: <b>" in tab.text("#details")
    links = tab.page.locator("#details .frames button")
    assert links.all_inner_texts() == ["lock/lock.py:3", "lock/lock.py:1"]
    links.last.click()
    assert (tab.cursor_line(), tab.selection()) == ("from . import util", "")


def baselines(tab):
    """Return the step and the text of `LOCK` that the last run sent as each test's baseline."""
    sent = tab.page.evaluate("baselines")
    return {
        test: (sent["steps"][test], sent["texts"][files[LOCK]])
        for test, files in sent["copies"].items()
    }


def test_a_baseline_is_the_last_pass_or_else_the_first_finish_of_a_step(tab):
    lab = json.loads(tab.page.locator("#lab").text_content())
    required = [name for name, test in lab["tests"].items() if not test["optional"]]
    first, second, third = (max({*step["tests"]} & {*required}) for step in lab["steps"][:3])
    tab.page.evaluate("localStorage.clear()")
    for text, failing in (("# 1", [first]), ("# 2", []), ("# 3", []), ("# 4", [first])):
        tab.edit(LOCK, text)
        verdicts = dict.fromkeys([*failing, second, third], "FAIL")
        tab.page.evaluate("(each) => (verdicts = each)", verdicts)
        tab.run("Run all steps")
        assert (second in baselines(tab)) == (text > "# 2")
    expected = {first: ("", "# 3"), second: ("1", "# 2"), third: ("1", "# 2")}
    assert baselines(tab).items() >= expected.items()
    texts = json.loads(tab.page.evaluate("(key) => localStorage[key]", BASELINES))["texts"]
    assert sorted(text for text in texts if len(text) == len("# 1")) == ["# 2", "# 3", "# 4"]


def test_damaged_baselines_are_ignored(tab):
    copies = [None, 1, {LOCK: 9}, {LOCK: "length"}, {LOCK: 0}, {LOCK: 1}]
    records = [{"texts": [None, "\ud800"], "copies": {"test_nested": each}} for each in copies]
    for text in ("{", "1", '{"texts": 1, "copies": "x"}', *map(json.dumps, records)):
        tab.page.evaluate("(item) => localStorage.setItem(...item)", [BASELINES, text])
        assert tab.run() == PASSED
        assert baselines(tab) == {}


def test_a_full_storage_drops_baselines_first_and_nothing_for_them(tab):
    def kept():
        return {k for k in tab.page.evaluate("Object.keys(localStorage)") if k.startswith("course")}

    tab.page.evaluate("localStorage['course-records/results/a'] = 'x'.repeat(1000)")
    before = kept()
    tab.page.evaluate(FILL_STORAGE)
    save = (
        "async ([module, name, size]) => (await import(module)).saveRecord(name, 'x'.repeat(size))"
    )
    module = f"{tab.address}{SITE_DIRECTORY}/storage.js"
    size = len(tab.page.evaluate("(key) => localStorage[key]", BASELINES))
    assert not tab.page.evaluate(save, [module, "results/baselines/kv", size + 500])
    assert kept() == before
    tab.write(LOCK, "#" * 200)
    assert tab.text("#saved") == "Saved in this browser"
    assert before - kept() == {BASELINES}


def test_a_broken_test_is_shown_first_with_its_edit(tab):
    clearest, broken = tab.page.locator("#test-list code").all_text_contents()[1:3]
    edit = {"step": "", "changed": "since this test passed: <i>"}
    edit |= {"diff": [f"{LOCK}:1", *(f"+ <b>{n}" for n in range(20))]}
    records = {
        clearest: {"verdict": "FAIL", "problem": {"title": "Unsafe", "preference": [0]}},
        broken: {"verdict": "FAIL", "problem": {"title": "Stall", "preference": [1]}, "edit": edit},
    }
    tab.page.evaluate("(each) => (records = each)", records)
    tab.run()
    shown = tab.text("#details")
    assert shown.startswith(PASSED_BEFORE), "the script has a copy of the terminal's heading"
    assert ("<i>" in shown, "+ <b>0" in shown, "+ <b>19" in shown) == (True, True, False)
    tab.page.get_by_text("The rest of the edit").click()
    assert "+ <b>19" in tab.text("#details")


def test_an_edit_during_a_run_earns_nothing_until_it_is_undone(tab):
    tab.page.evaluate("() => { window.pause = new Promise((go) => (window.resume = go)); }")
    tab.click("Run all steps")
    tab.editor.press("#")
    tab.page.evaluate("resume()")
    tab.finish()
    assert tab.text("#progress") == "20 of 20 tests passed (20 old)"
    tab.editor.press("Backspace")
    assert "You finished the lab" in tab.text("#finished")


def test_neither_one_seed_nor_an_undecided_run_is_a_pass(tab):
    tab.page.evaluate("verdicts.test_nested = 'UNKNOWN'")
    tab.run()
    tab.click("Undecided")
    tab.page.evaluate("verdicts = {}")
    tab.run("Repeat seed")
    assert tab.text("#progress") == "19 of 20 tests passed"


def test_new_tests_on_the_site_make_passes_old(tab, site):
    html = (site.html / "workspace-lock.html").read_text("utf-8")
    changed = html.replace('"suite":"', '"suite":"new')
    tab.page.route(
        "**/workspace-lock.html",
        lambda route: route.fulfill(body=changed, content_type="text/html"),
    )
    tab.enter("lock.html")
    tab.run()
    assert "passed only with older code" in tab.text("#finished")
    tab.run("Rerun them")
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
    assert tab.text("#progress") == "19 of 20 tests passed (14 old)"
    tab.upload(upload)
    tab.page.get_by_role("checkbox", name=LOCK).check()
    tab.click("Import selected files")
    assert tab.text("#progress") == "20 of 20 tests passed ✓"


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
    assert tab.text("#progress") == "20 of 20 tests passed ✓"


def test_passes_of_a_released_page_are_rerun_and_never_include_a_memory_test(tab):
    tab.enter("kv.html")
    tab.page.evaluate(RELEASED_PASSES)
    tab.open("kv_lab.html")
    assert "29 of 30 tests passed" in tab.text(".live-progress")
    tab.enter("kv.html")
    tab.show("tests")
    tab.run("Rerun them")
    assert "You finished the lab in the browser." in tab.text("#finished")
    assert tab.page.locator("#finished p a").get_attribute("href") == "gossip_begin.html#install"
    tab.open("intro.html")
    assert "29 of 30, finished in the browser ✓" in tab.text("#lab-progress")
    assert tab.text(".page-progress[data-page='kv_lab.html']") == "✓"


def test_a_finished_lab_leads_to_its_game_and_its_ending_and_then_on(tab):
    tab.page.locator("#finished .primary").click()
    assert tab.page.locator("#play-pane").is_visible()
    assert tab.page.locator("#game-banner .primary").get_attribute("href").endswith(".html")
    tab.show("step")
    tab.page.locator("#step h2", has_text="Finish the lab").wait_for()
    tab.run()
    assert tab.text("#summary") == "All steps: 20 of 20 tests passed"
    assert tab.page.locator("#finished .primary").get_attribute("href").endswith(".html")


@pytest.mark.parametrize("width", [WIDE, PHONE])
def test_lines_that_ran_are_in_view_until_any_tested_code_changes(tab, width):
    lines = [{"number": 100, "values": "<b>"}]
    ran = {"file": LOCK, "heading": "ran", "focus": 100, "first": 90, "last": 190, "lines": lines}
    problem = {"title": "Unsafe", "preference": [0], "functions": [ran]}
    tab.page.evaluate("(problem) => (records.test_nested = { verdict: 'FAIL', problem })", problem)
    tab.edit(LOCK, "import util\n" + "\n".join(map(str, range(2, 300))))
    tab.resize(width)
    tab.run()
    if width == PHONE:
        tab.show("code")
    marks = tab.page.locator(".live-ran")
    tab.page.wait_for_function(IS_IN_VIEW, arg=marks.element_handle())
    assert (marks.inner_text(), marks.get_attribute("data-values")) == ("100", "<b>")
    marks.click()
    tab.editor.press("#")
    assert marks.count() == 0
    tab.editor.press("Backspace")
    assert marks.count() == 1
    store(tab, "lock/util.py", "# edited")
    assert marks.count() == 0
