"""A cell, the workspace, the stage and shared files in Chromium and Firefox, by key and by touch."""

from __future__ import annotations

import pytest

from autograder.play.replay import Question, answer, game_of
from tests.book.browser.test_buttons import STORE
from tests.book.devices import chromium, firefox
from tests.book.workspace import ECHO, SOLUTION, UNIQUE_IDS
from tests.mutants.mutants import SOLUTIONS
from tests.report.viewer.runs import failing_page

# marionette_driver imports telnetlib, and leaves a socket open each time that it polls for Firefox.
pytestmark = [
    pytest.mark.nightly,
    pytest.mark.filterwarnings("ignore:.telnetlib. is dep", "ignore::ResourceWarning"),
]
PHONE, LAPTOP = (390, 844), (1280, 800)
IDLE = "body:not(.live-busy)"


@pytest.fixture(params=["chromium", "firefox"])
def device(request, browser, tmp_path):
    with chromium(browser) if request.param == "chromium" else firefox(tmp_path) as opened:
        yield opened


def test_cell_is_edited_and_run(device, address):
    device.open(f"{address}networks.html", *PHONE)
    device.tap(".cell-source > summary")
    device.tap("button", "Change and run")
    device.see(".live-state", "Done.")
    device.tap(".cm-line")
    device.press("Control+a")
    device.type("print(1/8, 'a?' * 2)")
    device.press("Control+Enter")
    device.see(".live-output", "0.125 a?a?")
    assert device.violations(".cell:has(.cm-editor)") == []


def test_first_lab_is_solved_in_the_workspace(device, address):
    def type_over_stub(name, text):
        device.tap(".cm-line", f"{name} is not")
        for chord in (
            "Alt+l",
            "Backspace",
            "ArrowLeft",
            "Enter",
        ):  # replaces the line by an empty one
            device.press(chord)
        device.type(text)

    device.open(f"{address}workspace-first.html", *LAPTOP)
    type_over_stub("EchoNode.echo", ECHO)
    device.press("Control+Enter")
    device.see("#finished", "You finished this step.")
    device.tap("#finished a")
    type_over_stub("UniqueIds.__init__", UNIQUE_IDS[0])
    type_over_stub("UniqueIds.generate", UNIQUE_IDS[1])
    device.tap("#run")
    device.see("#finished", "You finished the lab.")
    device.see(IDLE)
    assert device.violations("body") == []


def test_game_is_played_on_the_stage(device, address):
    device.open(f"{address}genindex.html", *PHONE)
    device.call(f"async (files) => ({STORE})(files)", SOLUTION)
    device.open(f"{address}workspace-kv.html?play", *PHONE)
    device.see(".play-title", "No move yet")
    device.tap(".play-disc", "c1")
    device.tap(".play-field", "value")
    device.press("Control+a")
    device.type("x/y z")
    device.tap(".play-moves button", "Put")
    device.see(".play-title", "x/y z")
    device.tap("button", "+1 s")
    device.see(".play-table", "x/y z")
    device.see(IDLE)
    assert device.violations("body") == []


def test_shared_game_plays_from_a_file(device, tmp_path):
    page = answer(Question("raft", [*game_of("raft").EXAMPLE], wants="page"), SOLUTIONS)
    (file := tmp_path / page.name).write_text(page.text, "utf-8")
    device.open(file.as_uri(), *PHONE)
    device.tap("input[type=range]")
    device.see(".play-chip.is-done")
    device.tap("button", "Next event")
    device.press("End")
    assert device.count(".play-chip.is-done") == 6, "two commands on each server"
    assert device.violations("body") == []


def test_viewer_opens_from_a_file(device, tmp_path):
    (file := tmp_path / "run.html").write_text(failing_page(tmp_path), "utf-8")
    device.open(file.as_uri(), *LAPTOP)
    device.see(".run-viewer[data-live] .play-code", "clerk.py")
    for view, selected in {"Sequence": ".row.selected", "Log": "[aria-selected=true]"}.items():
        device.tap("button", view)
        device.tap("button", "Previous event")
        before = device.see(f".play-view {selected}")
        device.press("ArrowLeft")
        assert device.see(f".play-view {selected}") != before
    assert device.violations("body") == []
