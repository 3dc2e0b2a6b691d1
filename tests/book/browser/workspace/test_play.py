"""The workspace's Play tab, and the pages that offer it. The stage has its own tests in tests/play."""

from __future__ import annotations

import json
import re

import pytest

from autograder.base.catalog import own_files
from autograder.play.examples import example_path
from autograder.play.replay import game_of, playable_labs
from tests.book.browser.test_buttons import STORE
from tests.book.session import PHONE, PYTHON_TIMEOUT, WIDE, open_session
from tests.book.workspace import CLERK, PASSED, SERVER, SOLUTION, STUB, Workspace, open_workspace
from tests.keyboard import assert_gets_every_key
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.play.controls import press, select
from tests.tiers import sampled

LAPTOP = {"width": 1366, "height": 768}
MARKUP = "<img src=x onerror=alert(1)>"
FITS = "(pane) => pane.scrollHeight <= pane.clientHeight && pane.scrollWidth <= pane.clientWidth"
GET = "        if request.key not in"  # in the server's handler
RECORD = "course-records/results/game/kv"
RECORDED = "This is a recording of our solution."
HAS_RUN = "(time) => parseFloat(document.querySelector('.play-clock').textContent) > time"
FILL_STORAGE = """() => {
  localStorage["course-records/versions/old"] = "x".repeat(500);
  for (let size = 2 ** 23; size >= 1; size /= 2) {
    try { localStorage.setItem(`filler ${size}`, "x".repeat(size)); } catch {}
  }
}"""
PASS_ALL = """async () => {
  const { saveResult, stampTests } = await import("./_static/browser/workspace/results.js");
  const { tests } = JSON.parse(document.getElementById("lab").textContent), stampOf = stampTests();
  for (const name in tests) saveResult({ name, verdict: "PASS" }, stampOf({}), false);
}"""


class Player(Workspace):
    """A workspace that shows the Play tab."""

    def start(self, lab, changed=None):
        self.clear()
        files = {file: (SOLUTIONS / file).read_text("utf-8") for file in own_files()}
        self.page.evaluate(STORE, files | (changed or {}))
        self.page.set_viewport_size(LAPTOP)
        self.enter(f"{lab}.html?play")
        self.see(".play-title", "No move yet")

    def move(self, *names):
        for name in names:
            press(self.page.locator("#play-pane"), name)

    def see(self, selector, text):
        self.page.locator(selector, has_text=text).first.wait_for(timeout=PYTHON_TIMEOUT)

    def reload(self, last_move):
        self.page.reload()
        self.see(".play-title", last_move)

    def see_time_pass(self):
        self.page.wait_for_function(HAS_RUN, arg=float(self.text(".play-clock").split()[0]))


@pytest.fixture
def player(session):
    yield Player(session.page, session.address, session.errors)
    session.page.emulate_media(reduced_motion="reduce")


@pytest.fixture
def visitor(tab):
    """A reader without code, whose Python never starts."""
    return Player(tab.page, tab.address, tab.errors)


def server_with(statement):
    return {SERVER: SOLUTION[SERVER].replace(GET, f"        {statement}\n{GET}", 1)}


def test_moves_expose_a_bug_and_run_again_after_the_fix(player, tmp_path):
    mutant = apply(read(HERE / "kv/retry_without_maybe.toml"), SOLUTIONS, tmp_path / "mutant")
    player.start("kv", {CLERK: (mutant / CLERK).read_text("utf-8")})
    player.move("Lose reply c1", "Put c1", "+1 s")
    player.see(".play-said", "Stopped after move 2 of 2")
    assert "Maybe" in player.text(".play-failure")
    player.click(f"{CLERK}:")
    assert player.text("#file-tabs [aria-current=true]") == "clerk.py"
    assert player.accessibility_violations() == []

    player.edit(CLERK, "def half_typed(")
    player.wait_for("until the new code parses")
    assert "Maybe" in player.text(".play-failure")
    player.page.keyboard.press("Control+Enter")
    player.see(".play-failure", "SyntaxError")
    player.edit(CLERK, SOLUTION[CLERK])
    player.see(".play-goal.is-reached", "Maybe")
    assert player.text(".play-failure") == ""

    player.move("Save as a test")
    assert "pytest labs/kv/test_my_game.py" in player.text("dialog")
    with player.page.expect_download() as download:
        player.click("Download")
    assert re.search(r"lose_reply.*\n.*put.*\n.*wait", download.value.path().read_text("utf-8"))


@pytest.mark.parametrize("lab", sampled(playable_labs(), "raft"))
def test_game_fits_and_is_offered_by_a_step_and_the_ending(player, lab):
    player.enter(f"{lab}.html?play")
    player.see(".play-label", RECORDED)
    assert player.page.locator("#play-pane").evaluate(FITS)
    [first_step] = re.findall("“(.*)”", player.text(".play-label"))
    player.start(lab)
    player.move("+1 s")
    player.see(".play-clock", re.compile(r"^1\."))
    assert player.text(".play-failure") == ""
    for size in (LAPTOP, {"width": 1280, "height": 800}):
        player.page.set_viewport_size(size)
        assert player.page.locator("#play-pane").evaluate(FITS)
    for step in (first_step, "Finish the lab"):
        player.go_to(step)
        player.click("Play on my code")
        player.see(".play-clock", re.compile(r"^1\."))
    player.finish()


def test_game_is_shared_from_a_phone_without_its_prints(player):
    player.start("kv", server_with("print('a secret')"))
    player.resize(PHONE)
    select(player.page, "c1")
    player.page.get_by_role("textbox", name="c1 key").fill(MARKUP)
    player.move("Get c1", "+1 s")
    player.page.get_by_role("button", name="Log", exact=True).click()
    player.see(".log-rows", "a secret")
    assert player.page.locator("#play-pane img").count() == 0
    with player.page.expect_download() as download:
        player.move("Share this game")
    assert download.value.suggested_filename == "kv-game.html"
    shared = download.value.path().read_text("utf-8")
    assert ("onerror=alert(1)" in shared, "a secret" in shared) == (True, False)
    player.click("Menu")
    player.click("Dark theme")
    assert player.accessibility_violations() == []


def test_the_code_is_beside_the_stage_until_the_reader_edits(player):
    expect = pytest.importorskip("playwright.sync_api").expect
    player.start("kv")
    player.move("Put c1", "+1 s", "Code")
    player.page.locator(".debug-line.is-current").wait_for(timeout=PYTHON_TIMEOUT)
    for selector in (".play-stage", ".debug-line.is-current"):
        expect(player.page.locator(selector)).to_be_in_viewport(ratio=0.99)
    assert player.text(".debug-trail ol") == "", "no failure has a place to begin"
    line = player.text(".debug-line.is-current code").strip()
    player.move("Edit")
    assert line in player.cursor_line()
    expect(player.page.locator("#editors")).to_be_visible()


def test_fields_get_every_key_and_a_refused_move_loses_nothing(player):
    player.start("kv")
    player.move("+1 s", "Put c1")
    player.see(".play-title", "Move 1: put")
    player.page.get_by_role("slider", name="Time").press("Home")
    assert_gets_every_key(player.page.get_by_role("textbox", name="c1 value"))
    player.move("Put c1")
    player.see(".play-notice", "at most 40 characters")
    player.page.get_by_role("slider", name="Time").press("End")
    player.reload("Move 1: put")


def test_reload_keeps_the_tab_the_moves_and_the_moment(player):
    player.start("kv")
    player.page.evaluate("void (window.setTimeout = () => 1)")  # a busy page's timers fire too late
    player.move("Put c1", "+1 s")
    player.see(".play-clock", re.compile(r"^1\."))
    moment = player.text(".play-clock")
    player.reload("Move 1: put")
    assert player.text(".play-clock") == moment

    other = {"seed": 1, "options": {}, "moves": [["get", "c2", "x"]], "time": 9e5, "horizon": 9e5}
    player.page.evaluate("(item) => localStorage.setItem(...item)", [RECORD, json.dumps(other)])
    player.reload("Move 1: put")  # another tab's game does not replace this one's
    player.page.evaluate("sessionStorage.clear()")  # as in a new tab
    player.reload("Move 1: get")

    player.show("step")
    player.page.reload()
    player.page.locator("#step h2").wait_for()


@pytest.mark.nightly
def test_full_storage_keeps_the_game_in_its_tab_and_evicts_no_version(player):
    player.start("kv")
    player.page.evaluate(FILL_STORAGE)
    player.move("Put c1")
    player.see(".play-title", "Move 1: put")
    player.reload("Move 1: put")
    assert player.page.evaluate("localStorage['course-records/versions/old']") == "x" * 500


@pytest.mark.nightly
@pytest.mark.parametrize("stored", ["{", '{"moves": 3}'])
def test_damaged_game_is_replaced_by_a_new_one(player, stored):
    player.clear()
    player.page.evaluate(STORE, SOLUTION)
    player.page.evaluate("(item) => localStorage.setItem(...item)", [RECORD, stored])
    player.enter("kv.html?play")
    player.see(".play-title", "No move yet")


def test_finished_lab_opens_its_game_running_and_keeps_the_readers_moves(player):
    def put_it_to_work():
        player.show("tests")
        player.page.locator("#finished a[href^='?play']").click()
        player.see(".play-run", "Pause")
        player.see_time_pass()

    player.start("kv")
    assert not player.page.locator("#game-banner").is_visible()
    player.page.evaluate(PASS_ALL)
    player.page.emulate_media(reduced_motion="no-preference")
    put_it_to_work()
    moves = [move for move in game_of("kv").EXAMPLE if move[0] != "wait"]
    assert player.page.locator(".play-mark").count() == len(moves)
    assert player.page.locator("#play-pane").evaluate(FITS)
    next_lab = player.page.get_by_role("link", name="Next lab")
    assert next_lab.get_attribute("href") == "workspace-lock.html"

    player.move("Reset")
    player.see(".play-title", "No move yet")
    player.move("Get c2")
    player.see(".play-title", "Move 1: get")
    put_it_to_work()
    player.see(".play-title", "Move 1: get")
    assert player.page.locator(".play-mark").count() == 1


def test_leaving_the_tab_or_running_tests_pauses_the_game(player):
    def run_first_step():
        player.click("Run tests")
        player.wait_for(PASSED)

    player.start("kv")
    for leave in (lambda: player.show("step"), run_first_step):
        player.move("Run")
        player.see_time_pass()
        leave()
        player.show("play")
        assert player.text(".play-run") == "Run"


def test_stub_shows_a_recording_until_the_reader_has_written_enough(player):
    player.open("kv_lab.html")
    assert player.page.locator(".tag_play .play-disc").count() > 0
    player.page.get_by_role("link", name="Play in the workspace").last.click()
    player.see(".play-label", "work up to “Step 1")
    player.edit(SERVER, f"{STUB[SERVER]}# begun")
    player.see(".play-label", "Not written yet")
    player.edit(SERVER, SOLUTION[SERVER])
    player.edit(CLERK, SOLUTION[CLERK])
    player.move("Put c1")
    player.see(".play-title", "Move 1: put")
    assert player.text(".play-label") == ""


@pytest.mark.nightly
def test_infinite_loops_lose_neither_code_nor_moves(browser, address):
    with open_workspace(browser, address) as tab:
        player = Player(tab.page, address, tab.errors)
        looping = server_with("sum(__import__('itertools').count())")  # beyond the loop guard
        player.start("kv", looping)
        player.move("Get c1", "Stop")
        player.see(".play-notice", "Your moves are kept")
        assert player.saved(SERVER) == looping[SERVER]
        player.wait_for(re.compile(r"unchanged\.$"))
        player.move("Try again")
        player.wait_for("Replaying")
        player.edit(SERVER, server_with("while True: pass")[SERVER])  # which ends that replay
        player.see(".play-title", "Move 1: get")
        player.move("+1 s")
        player.see(".play-failure", "this loop never ended")
        player.edit(SERVER, SOLUTION[SERVER])
        player.page.locator(".play-failure").wait_for(state="hidden", timeout=PYTHON_TIMEOUT)
        player.move("+1 s")
        player.see("#play-pane", "KeyDoesNotExist")


def test_front_page_leads_to_a_moving_game_without_python(browser, address):
    with open_session(browser, address, WIDE) as session:
        visitor = Player(session.page, address, session.errors)
        visitor.open("intro.html")
        links = visitor.page.locator("article a[href*='?play']")
        goals = links.evaluate_all("(links) => links.map((link) => link.search.slice(6))")
        assert goals == ["", *(goal.id for goal in game_of("raft").GOALS if goal.script)]
        links.first.click()
        visitor.see(".play-label", RECORDED)
        visitor.see_time_pass()
        visitor.page.keyboard.press("Space")
        visitor.see(".play-run", "Run")
        assert visitor.page.workers == []
        with visitor.page.expect_worker():
            visitor.show("step")


def test_address_and_links_in_a_step_open_a_challenge(visitor):
    visitor.enter("raft.html?play=figure-8")
    visitor.see(".play-goal[aria-pressed=true]", "Figure 8")
    assert visitor.page.locator(".play-disc").count() == 5
    visitor.move("Snapshot")
    visitor.page.reload()
    visitor.see(".play-goal[aria-pressed=true]", "Snapshot")
    visitor.show("step")
    link = '<a href="workspace-raft.html?play=split-vote" target="_blank">Split it</a>'
    visitor.page.locator("#step").evaluate("(step, link) => (step.innerHTML = link)", link)
    visitor.page.get_by_role("link", name="Split it").click()
    visitor.see(".play-goal[aria-pressed=true]", "Split vote")
    visitor.enter("raft.html?play=constructor")
    visitor.see(".play-label", RECORDED)


def test_every_link_to_a_challenge_names_one(site):
    pages = (file.read_text("utf-8") for file in site.html.glob("*.html"))
    links = {link for page in pages for link in re.findall(r"-(\w+)\.html\?play=([\w-]+)", page)}
    assert links
    assert [link for link in links if not example_path(*link).exists()] == []


def test_lab_without_a_game_has_no_tab(tab):
    tab.enter("lease.html?play")
    assert tab.page.locator("#step").is_visible()
    assert not tab.page.locator("#pane-tabs [data-pane=play]").is_visible()
