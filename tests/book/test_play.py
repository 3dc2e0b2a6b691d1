"""The workspace's Play tab, and the pages that offer it."""

from __future__ import annotations

import re

import pytest

from autograder.catalog import own_files
from autograder.play.replay import playable_labs
from tests.book.session import PHONE, PYTHON_TIMEOUT
from tests.book.test_buttons import STORE
from tests.book.workspace import CLERK, SERVER, SOLUTION, Workspace, open_workspace
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read
from tests.tiers import sampled

LAPTOP = {"width": 1280, "height": 720}
MARKUP = "<img src=x onerror=alert(1)>"
FITS = "(pane) => pane.scrollHeight <= pane.clientHeight && pane.scrollWidth <= pane.clientWidth"
GET = "        if request.key not in"  # in the server's handler


class Player(Workspace):
    """A workspace that shows the Play tab."""

    def start(self, lab, changed=None):
        self.clear()
        files = {file: (SOLUTIONS / file).read_text("utf-8") for file in own_files()}
        self.page.evaluate(STORE, files | (changed or {}))
        self.page.set_viewport_size(LAPTOP)
        self.enter(f"{lab}.html?play")
        self.see(".play-log b", "Start")

    def button(self, name):
        return self.page.locator("#play-pane").get_by_role("button", name=name, exact=True)

    def move(self, *names):
        for name in names:
            self.button(name).click()

    def see(self, selector, text):
        self.page.locator(selector, has_text=text).first.wait_for(timeout=PYTHON_TIMEOUT)


@pytest.fixture
def player(session):
    return Player(session.page, session.address, session.errors)


def server_with(statement):
    return {SERVER: SOLUTION[SERVER].replace(GET, f"        {statement}\n{GET}", 1)}


def test_moves_expose_a_bug_and_run_again_after_the_fix(player, tmp_path):
    mutant = apply(read(HERE / "kv/retry_without_maybe.toml"), SOLUTIONS, tmp_path / "mutant")
    player.start("kv", {CLERK: (mutant / CLERK).read_text("utf-8")})
    player.move("Lose next reply c1", "Put c1", "+1 s")
    player.see(".play-failure", "Stopped at move 3 of 3")
    assert "Maybe" in player.text(".play-failure")
    report = player.page.locator(".play-failure").bounding_box()
    assert report["y"] + report["height"] <= LAPTOP["height"]
    player.click(f"{CLERK}:")
    assert player.text("#file-tabs [aria-current=true]") == "clerk.py"
    assert player.accessibility_violations() == []

    player.edit(CLERK, "def half_typed(")
    player.wait_for("until the new code parses")
    assert "Stopped at move 3" in player.text(".play-failure")
    player.page.keyboard.press("Control+Enter")
    player.see(".play-failure", "SyntaxError")
    player.edit(CLERK, SOLUTION[CLERK])
    player.see(".play-goals", "Done: make a put end in Maybe")
    assert player.text(".play-failure") == ""

    player.move("Save as a test")
    assert "pytest labs/kv/test_my_game.py" in player.text("dialog")
    with player.page.expect_download() as download:
        player.click("Download")
    assert re.search(r"lose_reply.*\n.*put.*\n.*wait", download.value.path().read_text("utf-8"))


@pytest.mark.parametrize("lab", sampled(playable_labs(), "raft"))
def test_game_fits_and_is_offered_by_a_step_and_the_ending(player, lab):
    player.start(lab)
    player.move("+1 s")
    player.see(".play-log b", "Move 1")
    assert player.text(".play-failure") == ""
    assert player.page.locator("#play-pane").evaluate(FITS)
    for step in (player.page.locator(".play-start a").text_content(), "Finish the lab"):
        player.go_to(step)
        player.click("Play on my code")
        player.see(".play-log b", "Move 1")
    player.finish()


def test_typed_text_stays_text_and_keeps_the_focus_on_a_phone(player):
    player.start("kv")
    player.resize(PHONE)
    field = player.page.get_by_role("textbox", name="c1 value")
    field.fill(MARKUP)
    field.press("Enter")
    player.see(".play-log b", MARKUP)
    assert player.page.evaluate("document.activeElement.value") == MARKUP
    player.move("+1 s")
    player.see(".play-chip", "<img")
    assert player.page.locator("#play-pane img").count() == 0
    player.click("Menu")
    player.click("Dark theme")
    assert player.accessibility_violations() == []


@pytest.mark.nightly
def test_quick_clicks_all_count_and_time_runs_until_it_is_paused(player):
    player.start("raft")
    player.button("+1 s").evaluate("(button) => [1, 2, 3].forEach(() => button.click())")
    player.see(".play-log b", "Move 3")
    player.button("Undo").evaluate("(button) => [1, 2].forEach(() => button.click())")
    player.see(".play-log b", "Move 1")
    player.move("Run")
    player.see(".play-log b", "Move 3")  # the second batch of frames
    player.move("Crash n3")
    player.see(".play-goals", "Done: crash")
    player.move("Pause")
    paused = player.text(".play-clock")
    player.page.keyboard.press("Control+Enter")
    player.see(".play-log", "Time is paused")
    assert player.text(".play-clock") == paused
    player.move("Run")
    player.show("step")
    player.show("play")
    player.finish()
    assert player.text(".play-run") == "Run"
    player.move("Reset")
    player.see(".play-log b", "Start")


@pytest.mark.nightly
def test_infinite_loops_lose_neither_code_nor_moves(browser, address):
    with open_workspace(browser, address) as tab:
        player = Player(tab.page, address, tab.errors)
        looping = server_with("sum(__import__('itertools').count())")  # beyond the loop guard
        player.start("kv", looping)
        player.move("Get c1")
        player.see(".play-log b", "Move 1")
        player.move("+1 s", "Undo", "Get c2")
        player.see(".play-log b", "Move 2: get")
        player.move("+1 s")
        player.click("Stop")
        player.see("#play-pane", "still has your 3 moves")
        assert player.saved(SERVER) == looping[SERVER]
        player.edit(SERVER, server_with("while True: pass")[SERVER])
        player.see(".play-failure", "this loop never ended")
        player.edit(SERVER, SOLUTION[SERVER])
        player.see(".play-chip", "KeyDoesNotExist")


def test_lab_page_links_to_the_game_which_names_the_missing_code(player):
    player.open("kv_lab.html")
    assert player.page.locator(".play").count() == 1
    player.page.get_by_role("link", name="Play in the workspace").last.click()
    player.see(".play-failure", "Not written yet")
    player.page.locator(".play-start a").click()
    player.see("#step h2", "Step 1")


def test_lab_without_a_game_has_no_tab(tab):
    tab.enter("lease.html?play")
    assert tab.page.locator("#step").is_visible()
    assert not tab.page.locator("#pane-tabs [data-pane=play]").is_visible()


def test_front_page_game_can_be_played_with_the_enter_key(tab):
    tab.open("intro.html")
    frame, leaders = tab.page.locator(".guided-game > :visible"), []
    frame.locator("button:enabled").focus()
    for _ in range(10):
        leaders += frame.locator(".is-leader .play-status").all_inner_texts() or ["none"]
        tab.page.keyboard.press("Enter")
    first, second = "leader of term 1", "leader of term 2"
    assert leaders == [*[first] * 3, "none", *[second] * 5, first]
