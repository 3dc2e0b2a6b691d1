"""`play` with real widgets and a real subprocess, but without a browser."""

import html
import re
import shlex
import shutil
import threading

import ipywidgets
import psutil
import pytest

from autograder.catalog import REPOSITORY
from autograder.grading.notebook import kernel, lab_directory, live_play, play_panel, play_process
from autograder.grading.notebook.check_run import CannotCheck
from autograder.grading.notebook.play_widgets import View
from autograder.notebook import check, play
from tests.warm import UNUSED, run_module

pytestmark = pytest.mark.slow
LOST_REPLY = "Lose next reply c1", "Put c1", "+1 s"
LOOP = "while True: pass\n                if retried:"


class Player:
    """A student at the panel of `kv`."""

    def __init__(self, lab):
        self.lab, self.outputs, self.changed = lab, [], threading.Condition()

    @property
    def panel(self):
        return live_play._panels["kv"]

    def open(self, expected="Start<"):
        play("kv")
        self.see(expected)

    def press(self, *labels):
        buttons = [w for w in [*self.panel.view.widgets.values()] if hasattr(w, "click")]
        for label in labels:
            next(w for w in buttons if label in (w.tooltip, w.description)).click()

    def see(self, pattern):
        """Wait until the panel's HTML or classes match, and return the match."""
        with self.changed:
            box = self.panel.view.box
            found = self.changed.wait_for(lambda: re.search(pattern, text_of(box)), timeout=120)
            assert found, text_of(box)
        return found

    def edit(self, condition):
        """Replace the clerk's condition for `Maybe`."""
        source = (REPOSITORY / "solutions/kv/clerk.py").read_text()
        (self.lab / "draft").write_text(source.replace("if retried:", condition))
        (self.lab / "draft").replace(self.lab / "clerk.py")

    def watching(self, method):
        def watched(*arguments):
            with self.changed:
                method(*arguments)
                self.changed.notify_all()

        return watched


def text_of(widget):
    children = [each for each in getattr(widget, "children", ()) if each.layout.display != "none"]
    return " ".join([*widget._dom_classes, getattr(widget, "value", ""), *map(text_of, children)])


@pytest.fixture
def player(tmp_path, monkeypatch):
    player = Player(shutil.copytree(REPOSITORY / "solutions/kv", tmp_path / "my labs/kv"))
    monkeypatch.setattr(lab_directory, "_chosen", player.lab)
    monkeypatch.setattr(kernel, "current_shell", object)
    monkeypatch.setattr(kernel, "is_attended", lambda: True)
    monkeypatch.setattr(kernel, "widgets", lambda: ipywidgets)
    monkeypatch.setattr(kernel, "display", lambda data, raw: player.outputs.append(data))
    monkeypatch.setattr(play_panel, "_FRAME_SECONDS", 0.02)
    for name in ("show", "offer_stop"):
        monkeypatch.setattr(View, name, player.watching(getattr(View, name)))
    yield player
    if live_play._panels:
        live_play._panels.pop("kv").close()


def test_quick_clicks_count_and_a_new_panel_keeps_them(player):
    player.open()
    old, pid = player.panel.view.box, player.panel._process.pid
    player.press("+1 s", "Reset", *["+1 s"] * 7, "Undo", "Undo")
    player.open("Move 5: wait")
    assert "moved to another cell" in text_of(old)
    assert not psutil.pid_exists(pid)


def test_time_runs_on_after_a_move_and_pauses_at_the_frame_shown(player):
    player.open()
    player.press("Run")
    player.see(r"Move [2-9]: wait")  # from a second replay
    player.press("Put c1")
    player.see("succeeded")
    with player.changed:  # at most one frame is already on its way to the screen
        shown = float(player.see(r"play-clock (\S+)")[1])
        player.press("Pause")
    player.see("Time is paused")
    assert shown <= float(player.see(r"play-clock (\S+)")[1]) <= shown + 0.101


def test_stop_and_undo_end_an_infinite_loop(player, monkeypatch):
    monkeypatch.setattr(play_process, "TIME_LIMIT", 3_600)
    player.edit(LOOP)
    player.open()
    monkeypatch.setattr(play_panel, "_SLOW_SECONDS", 0.2)
    player.press(*LOST_REPLY)
    player.see("is-offered")
    player.press("Undo")
    player.see("Move 2: put")
    player.press("+1 s")
    player.see("is-offered")
    player.press("Stop")
    player.see("Your moves are kept")
    player.edit("if __import__('os').write(1, b'noise\\n'):")
    player.see("raised Maybe")


def test_the_time_limit_names_the_looping_line(player, monkeypatch):
    player.edit(LOOP.replace("pass", "__import__('select').select([], [], [])"))  # uses no CPU
    player.open()
    monkeypatch.setattr(play_process, "TIME_LIMIT", 3)  # now that the slow imports are done
    player.press(*LOST_REPLY)
    line = int(player.see(r"kv/clerk.py:(\d+): Stopped after 3 s")[1])
    assert "while True" in (player.lab / "clerk.py").read_text().splitlines()[line - 1]


def test_the_process_exits_with_the_kernel():
    with play_process.ReplayProcess() as child:
        child._process.stdin.close()
        assert child._process.wait(120) == 0


def test_a_saved_test_fails_until_the_fix_and_overwrites_nothing(player, monkeypatch, capsys):
    (earlier := player.lab / "test_my_game.py").write_text("1 / 0")
    player.edit("if False:")
    player.open()
    player.press(*LOST_REPLY, "Save as a test", "Save as a test")
    command = [*shlex.split(html.unescape(player.see("<code>(pytest .*)</code>")[1])), *UNUSED]
    assert "1 failed" in run_module(*command, cwd=player.lab).stdout
    player.edit("if retried:")
    assert "1 passed" in run_module(*command, cwd=player.lab.parents[1]).stdout
    assert {*player.lab.glob("test_*")} == {earlier, player.lab / "test_my_game_2.py"}
    assert earlier.read_text() == "1 / 0"
    monkeypatch.setattr(kernel, "widgets", lambda: None)
    check("kv", tests=["test_lost_reply"], seeds=1)
    assert "1 of 1" in capsys.readouterr().out


@pytest.mark.parametrize("missing", ["widgets", "is_attended"])
def test_without_a_player_there_is_a_picture(missing, player, monkeypatch):
    monkeypatch.setattr(kernel, missing, lambda: None)
    player.edit("if False:")
    play("kv")
    (output,) = player.outputs
    assert re.search("a picture of a game on your code.*Stopped at move 3", output["text/html"])


def test_the_book_shows_the_reference_and_validate_shows_nothing(player, monkeypatch):
    monkeypatch.setattr(lab_directory, "_chosen", REPOSITORY / "book")
    play("kv")
    monkeypatch.setenv("NBGRADER_VALIDATING", "1")
    play("kv")
    (output,) = player.outputs
    assert re.search("the reference solution.*raised Maybe", output["text/html"])


def test_bad_arguments_are_explained():
    with pytest.raises(CannotCheck, match=r"'lease' has no game.*raft"):
        play("lease")
    with pytest.raises(CannotCheck, match="seed must be an integer"):
        play("kv", seed="1")
