"""The stage in a browser, behind the smallest possible host, and the file that Share writes."""

import re
import subprocess
import sys
from contextlib import contextmanager
from pathlib import Path

import pytest

from autograder.base.catalog import REPOSITORY
from autograder.play.replay import Question, answer, playable_labs
from tests.keyboard import assert_gets_every_key
from tests.mutants.mutants import SOLUTIONS
from tests.play.controls import press, select
from tests.play.games import WAIT, mutant_root
from tests.report.conftest import Reader, launched

browser = pytest.fixture(scope="module", name="browser")(launched)
PANE, PHONE = (670, 685), (320, 568)  # the first is beside the editor on a laptop
IS_SETTLED = """async () => {
  await player.screen.lastAction;
  await player.loading;
  while (player.playhead.glide) await new Promise(requestAnimationFrame);
}"""
CLICK_ALL = """(names) => names.forEach((name) => (
  [...document.querySelectorAll("button")]
    .find((each) => (each.ariaLabel ?? each.textContent).startsWith(name)).click()
))"""
LAYOUT = """() => [...document.querySelectorAll(".play-disc, .play-actions, .play-goals")]
  .map((each) => [each.offsetLeft, each.offsetTop, each.offsetWidth, each.offsetHeight])"""
COLLISIONS = Path(__file__).with_name("find_collisions.js").read_text("utf-8")


@contextmanager
def serving(root):
    command = [sys.executable, "-m", "tests.play.stage_server", root]
    with subprocess.Popen(command, cwd=REPOSITORY, stdout=subprocess.PIPE, text=True) as server:
        try:
            yield server.stdout.readline().strip()
        finally:
            server.kill()


@pytest.fixture(scope="module")
def address():
    with serving(SOLUTIONS) as url:
        yield url


class Stage:
    def __init__(self, page):
        self.page = page

    def open(self, url, lab="raft"):
        self.page.goto(f"{url}?lab={lab}")
        self.settle()
        return self

    def settle(self):
        self.page.evaluate(IS_SETTLED)

    def button(self, name):
        return self.page.get_by_role("button", name=name, exact=True)

    def press(self, *names):
        for name in names:
            press(self.page, name)
            self.settle()

    def select(self, node):
        select(self.page, node)
        return self

    def type(self, *keys):
        for key in keys:
            self.page.keyboard.press(key)
            self.settle()

    def text(self, part):
        return " ".join(
            " ".join(self.page.locator(f".play-{part}:visible").all_inner_texts()).split()
        )

    def packets(self):
        return sorted(self.page.locator(".play-packet").all_inner_texts())

    @property
    def seconds(self):
        return float(self.text("clock").split()[0])

    @property
    def moves(self):
        return [move for move in self.page.evaluate("player.game.moves") if move[0] != "wait"]

    @property
    def questions(self):
        return self.page.evaluate("questions.length")


@pytest.fixture
def stage(browser):
    size = dict(zip(("width", "height"), PANE, strict=True))
    page, errors = browser.new_page(viewport=size, reduced_motion="reduce", has_touch=True), []
    page.on("pageerror", lambda error: errors.append(error.stack))
    yield Stage(page)
    page.close()
    assert errors == []


def test_next_event_narrates_an_election_and_skips_heartbeats(stage, address):
    stage.page.emulate_media(reduced_motion="no-preference")
    stage.open(address).press("Next event")
    assert stage.packets() == ["vote?", "vote?"]
    stage.press("Next event", "Next event")
    assert "n3 wins term 1" in stage.text("said")
    stage.page.emulate_media(reduced_motion="reduce")
    stage.press("Next event")
    assert "→ n3: accepts up to index 1, term 1 (and 1 more)" in stage.text("said")
    stage.press(*["Next event"] * 3)
    assert stage.seconds < 1
    assert "Nothing new happens" in stage.text("notice")
    stage.press("+1 s", "Log")
    assert "n3 send to n1: RequestVote" in stage.text("view")
    shown, total = map(int, re.findall(r"\d+", stage.page.locator(".log-status").inner_text()))
    assert shown < total / 2, "a filter hides the heartbeats"


def test_rewinding_needs_no_python_and_a_move_continues_from_there(stage, address):
    stage.open(address).press("+1 s", "Submit n3", "+1 s", "Crash n3", "+1 s")
    asked, crashed = stage.questions, stage.text("night")
    stage.type("Home")
    assert (stage.seconds < 0.01, stage.text("chip")) == (True, "")
    stage.type("End")
    assert stage.text("night") == crashed
    stage.type("Shift+ArrowLeft", "Shift+ArrowLeft", "ArrowRight", "ArrowLeft")
    assert stage.questions == asked
    assert "replaces 1 later move" in stage.text("notice")
    moment = stage.seconds
    stage.press("Isolate n1")
    assert stage.moves == [["submit", "n3", "a"], ["isolate", "n1"]]
    assert (stage.seconds, stage.page.locator(".play-mark").count()) == (moment, 2)
    stage.press("Undo")
    assert stage.moves == [["submit", "n3", "a"], ["crash", "n3"]]


def test_timeline_can_be_dragged_but_not_into_the_future(stage, address):
    stage.open(address).press("+1 s", "+1 s")
    box, mouse = stage.page.get_by_role("slider").bounding_box(), stage.page.mouse
    mouse.move(box["x"] + 0.5 * box["width"], box["y"] + 10)
    mouse.down()
    mouse.move(box["x"] + 0.25 * box["width"], box["y"] + 10)
    assert 0.7 < stage.seconds < 1.1
    mouse.move(box["x"] + 0.9 * box["width"], box["y"] + 10)
    assert round(stage.seconds) == 2


def test_reset_can_be_undone_and_a_reload_keeps_the_game(stage, address):
    stage.open(address).page.get_by_label("servers").select_option("5 servers")
    stage.press("+1 s", "Crash n5", "+1 s")
    stage.type("Escape")
    before = stage.text("night")
    stage.press("Reset", "Reset")
    assert (stage.moves, round(stage.seconds)) == ([], 0)
    stage.press("Undo")
    assert stage.text("night") == before
    stage.page.wait_for_function("!player.storeTimer")
    assert stage.open(address).text("night") == before


def rewound(stage, address):
    """Make three moves in `kv`, and return to the first."""
    stage.open(address, "kv").press("Put c1", "+1 s", "Get c1", "+1 s", "Get c2", "+1 s")
    stage.type("Home", "Shift+ArrowRight", "ArrowRight")
    assert "replaces 2 later moves" in stage.text("notice")
    return stage.page.evaluate("player.game")


def refuse_a_move(stage):
    stage.select("c2").page.get_by_label("c2 version").fill("v1")
    stage.press("Put c2")
    assert "A version is a number" in stage.text("notice")


@pytest.mark.parametrize("clicks", [1, 3])
def test_refused_move_changes_nothing(stage, address, clicks):
    before = rewound(stage, address)
    for name, text in {"key": "x", "value": "a", "version": "v1"}.items():
        stage.page.get_by_label(f"c2 {name}").fill(text)
    stage.button("Put c2").evaluate("(button, n) => { while (n--) button.click(); }", clicks)
    stage.settle()
    assert "A version is a number" in stage.text("notice")
    assert stage.button("Undo").count() == 0
    assert stage.page.evaluate("player.game") == before
    stage.page.wait_for_function("!player.storeTimer")
    assert stage.open(address, "kv").page.evaluate("player.game") == before


def fail_a_replay(stage):
    stage.page.route("**/", lambda route: route.abort(), times=1)
    stage.page.evaluate("player.refresh()")  # as after an edit
    stage.press("Try again")


def deliver_files(stage):
    for count, name in enumerate(["Share this game", "Save as a test"], 1):
        stage.press(name)
        stage.page.get_by_text(f"Delivered {count}.").wait_for()
    stage.press("+1 s")
    assert "Delivered" not in stage.text("notice")


@pytest.mark.parametrize("interrupt", [refuse_a_move, fail_a_replay, deliver_files])
def test_undo_outlasts_other_notices(stage, address, interrupt):
    before = rewound(stage, address)
    stage.press("Get c2", "+1 s")
    interrupt(stage)
    stage.press("Undo")
    assert stage.page.evaluate("player.game") == before
    assert stage.text("notice").startswith("A new move here replaces")


def test_undo_takes_back_several_losses_in_turn(stage, address):
    before = rewound(stage, address)
    stage.press("Continue from here", "Reset", "+1 s", "Reset", "Undo", "Undo", "Undo")
    assert stage.page.evaluate("player.game") == before
    assert stage.button("Undo").count() == 0


def test_undo_ends_when_the_player_plays_on(stage, address):
    rewound(stage, address)
    stage.press("Reset", "Get c2")
    assert stage.text("notice") == ""


@pytest.mark.parametrize(("lab", "actor", "count"), [("kv", "c1", 3), ("raft", "n1", 1)])
def test_fields_get_every_key(stage, address, lab, actor, count):
    stage.open(address, lab).press("+1 s")
    stage.select(actor)
    moment, fields = stage.seconds, stage.page.get_by_role("textbox", name=actor).all()
    assert len(fields) == count
    for field in fields:
        assert_gets_every_key(field)
    assert (stage.seconds, stage.moves, stage.text("run")) == (moment, [], "Run")


def test_seed_can_be_typed_while_the_game_runs(stage, address):
    stage.open(address).press("Run")
    seed = stage.page.get_by_label("Seed")
    seed.press("Control+a")
    stage.page.keyboard.type("1234")
    stage.page.evaluate("player.extend(player.recording.end + 1e6)")
    stage.page.keyboard.type("56789\n")
    stage.settle()
    assert stage.page.evaluate("player.game.seed") == 123456789


def test_quick_clicks_keep_their_order(stage, address):
    stage.open(address)
    names = [*["+1 s"] * 4, "n1,", "Crash n1", "n2,", "Crash n2"]
    stage.page.evaluate(CLICK_ALL, names)
    stage.settle()
    assert stage.page.evaluate("player.game.moves") == [
        ["wait", 4],
        ["crash", "n1"],
        ["crash", "n2"],
    ]


def test_quick_submits_get_different_default_commands(stage, address):
    stage.open(address).press("+1 s")
    stage.select("n3").button("Submit n3").evaluate(
        "(button) => [1, 2, 3].forEach(() => button.click())"
    )
    stage.settle()
    assert [command for _, _, command in stage.moves] == ["a", "b", "c"]


def test_message_can_be_held_released_and_dropped(stage, address):
    def select(route):
        stage.page.locator(f".play-packet[aria-label^='{route}: RequestVote']").focus()
        stage.type("Enter")

    stage.open(address).press("Next event")
    select("n3 → n1")
    stage.press("Hold")
    select("n3 → n2")
    stage.press("Drop", "+1 s")
    assert stage.page.locator(".play-packet.is-held").inner_text() == "vote?"
    assert "n3 wins term 1" not in stage.page.evaluate("String(player.recording.narration)")
    stage.page.locator(".play-packet.is-held").tap()
    stage.press("Release", "+1 s")
    assert stage.page.locator(".play-packet.is-held").count() == 0
    assert [move[0] for move in stage.moves] == ["hold_message", "drop_message", "release_message"]


def test_move_can_be_made_with_keys_alone_and_shows_its_effect_at_once(stage, address):
    stage.open(address).page.get_by_label("servers").select_option("5 servers")
    stage.press("+1 s")
    leader = stage.page.locator(".is-leader > .play-disc")
    leader.focus()
    stage.type("Enter", "Tab", "x", "Enter", *["Tab"] * 4, "Space")
    assert stage.moves == [["submit", "n4", "x"], ["isolate", "n4"]]
    assert stage.page.locator(":focus").inner_text() == "Heal"
    stage.type("Escape")
    assert leader.evaluate("(disc) => disc === document.activeElement")


def test_selected_node_shows_its_fields_at_any_moment(stage, address):
    stage.open(address).select("n3").press("+1 s", "Fields")
    stage.page.locator(".play-fields").get_by_text("LEADER").wait_for()
    asked = stage.questions
    stage.type("Home")
    assert "FOLLOWER" in stage.text("fields")
    assert stage.questions == asked
    stage.press("Fields")
    assert stage.text("fields") == ""
    stage.open(address, "kv").select("c1").press("Fields")
    stage.page.locator(".play-fields").get_by_text("_server").wait_for()  # and not its process's


def test_moves_ask_for_no_details(stage, address):
    stage.open(address).press("+1 s", "Crash n1", "Log", "+1 s", "Stage", "Submit n3")
    stage.page.wait_for_timeout(600)
    assert set(stage.page.evaluate("questions.map(({ wants }) => wants)")) == {"recording"}


def test_sequence_and_log_do_not_reveal_the_future(stage, address):
    stage.open(address).press("Next event", "Sequence")
    stage.page.locator(".run-sequence").wait_for()
    for view in ("Sequence", "Log"):
        stage.press(view)
        assert "AppendEntries" not in stage.text("view")
    stage.press("+1 s")
    for view in ("Sequence", "Log"):
        stage.press(view)
        assert "AppendEntries" in stage.text("view")


def test_field_opens_the_code_that_changed_it(stage, address):
    stage.open(address).select("n3").press("+1 s", "Fields")
    stage.page.locator(".play-fields").get_by_role("button", name="_role").click()
    stage.page.locator(".play-code").get_by_text("n3 in ").wait_for()
    assert "_role FOLLOWER" not in stage.text("fields")
    assert stage.seconds < 0.6, "the moment of the election"


def test_running_game_records_ahead_of_itself(stage, address):
    stage.open(address).page.get_by_label("Speed").select_option("5 times faster")
    stage.press("Run")
    stage.page.wait_for_function("player.playhead.time > 4e6")
    stage.press("Crash n3")
    # The moment of the crash varies. At some, such as 4.6 s, the vote splits and term 2 has no leader.
    stage.page.wait_for_function(
        "player.recording?.narration.some(([, text]) => /n[12] wins term/.test(text))"
    )
    stage.press("Pause", "Save as a test")
    stage.page.wait_for_function("files.length")
    assert 'await game.crash("n3")\n' in stage.page.evaluate("files[0].text")


def test_typed_text_stays_text_and_enter_submits(stage, address):
    stage.open(address, "kv").select("c1").page.get_by_label("c1 value").fill("<img src=x> $x$")
    stage.type("ArrowLeft", "Enter")
    stage.press("+1 s")
    stage.press("Log")
    assert "<img src=x> $x$" in stage.text("view")
    stage.press("Stage")
    assert stage.moves == [["put", "c1", "x", "<img src=x> $x$"]]
    assert stage.page.locator("img").count() == 0
    stage.page.get_by_label("c1 version").fill("one")
    stage.type("Enter")
    assert "A version is a number" in stage.text("notice")


def test_failure_appears_only_when_time_reaches_it(stage, tmp_path):
    with serving(mutant_root("kv/retry_without_maybe", tmp_path)) as url:
        stage.open(url, "kv").press("Lose reply c1", "Put c1")
        assert stage.text("failure") == ""
        stage.press("+1 s")
        assert "a safety rule is broken" in stage.text("said")
        assert "kv/clerk.py" in stage.text("failure")
        assert "faults" not in stage.text("failure dt").split(), "a cut list would mislead"
        assert stage.select("c2").button("Get c2").get_attribute("aria-disabled") == "true"
        stage.press("Code")
        stage.page.locator(".play-code").get_by_role("button", name="clerk.py").wait_for()
        stage.press("Code")
        stage.type("End", "ArrowLeft", "ArrowLeft")
        assert stage.text("failure") == ""
        assert stage.select("c2").button("Get c2").get_attribute("aria-disabled") == "false"


def test_stopped_replay_keeps_the_moves_and_marks_the_picture_as_outdated(stage, address):
    stage.open(address).press("+1 s", "Crash n1")
    stage.page.route(address, lambda route: route.abort(), times=1)
    stage.press("Crash n2")
    assert "Your moves are kept" in stage.text("notice")
    assert stage.page.locator(".play.is-outdated").count() == 1
    stage.press("Remove the last move")
    assert (stage.moves, round(stage.seconds)) == ([["crash", "n1"]], 1)
    assert stage.page.locator(".play.is-outdated").count() == 0


def test_finished_job_says_that_no_move_is_left(stage, address):
    stage.open(address, "mapreduce").press(*["+1 s"] * 10)
    assert stage.text("notice") == "No move is left. Rewind, or press Reset."


def test_show_me_reaches_its_challenge(stage, address):
    stage.open(address).press("+1 s", "Crash n1", "Figure 8", "Hint")
    assert stage.text("hint")
    stage.press("Show me")
    assert "✓" not in stage.text("goal")
    stage.type("End")
    assert "✓ Figure 8" in stage.text("goal")
    stage.press("Split vote", "Show me")
    assert "✓ Figure 8" in stage.open(address).text("goal"), "also after a reload"
    stage.press("Reset")
    assert "✓" not in stage.text("goal")
    stage.press("+1 s", "Crash n1", "Split vote", "Show me", "Undo")
    assert stage.moves == [["crash", "n1"]]


@pytest.mark.parametrize("lab", playable_labs())
def test_game_fits_beside_the_editor_and_on_a_phone(stage, address, lab):
    from axe_playwright_python.sync_playwright import Axe

    stage.open(address, lab)
    if lab == "raft":
        stage.page.get_by_label("servers").select_option("5 servers")
    stage.press("+1 s", *(["Isolate n4"] if lab == "raft" else []))
    stage.type("Escape")
    assert stage.page.locator(".play").bounding_box()["height"] <= PANE[1]
    for (width, height), scheme in (PANE, "light"), (PHONE, "dark"):
        stage.page.set_viewport_size({"width": width, "height": height})
        assert stage.text("actions").startswith("Select a node")
        bar = stage.page.locator(".play-actions").bounding_box()
        assert bar["y"] + bar["height"] < height - 40, "the workspace needs room too"
        layout = stage.page.evaluate(LAYOUT)
        for disc in reversed(stage.page.locator(".play-disc").all()):
            disc.tap()
            assert stage.text("subject b") == disc.locator("b").inner_text()
            assert stage.page.evaluate(LAYOUT) == layout
            assert stage.page.evaluate(COLLISIONS) == []
        assert stage.page.evaluate("document.documentElement.scrollWidth") == width
        if lab == "raft":
            stage.page.emulate_media(color_scheme=scheme)
            assert Axe().run(stage.page, ".play").response["violations"] == []
        stage.type("Escape")


def test_shared_file_plays_offline_and_keeps_text_as_text(browser, tmp_path):
    moves = [WAIT, ("submit", "n3", "</script><script>hacked(1)</script>"), WAIT]
    page = answer(Question("raft", moves, wants="page"), SOLUTIONS).text
    with Reader(browser, tmp_path).opens(page) as watched:
        shared = Stage(watched.page)
        watched.page.get_by_text("wins term 1").wait_for(timeout=60_000)
        watched.page.get_by_role("slider").press("End")
        assert (round(shared.seconds), shared.text("actions")) == (2, "")
        assert "</script" in shared.text("row")
        watched.page.get_by_role("slider").press("Home")
        shared.button("Next event").click()
        watched.page.get_by_text("times out").wait_for()
        watched.page.locator(".play-packet").first.click()
        assert "RequestVote" in shared.text("said")
        assert watched.page.evaluate("ran") == []
        assert watched.page.get_by_role("textbox").count() == 0
        assert shared.text("views button") == "Stage Log", "the other parts would quote the code"
