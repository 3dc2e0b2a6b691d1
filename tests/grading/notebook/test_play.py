"""The kernel's side of `play`, with a real widget and a real subprocess, but without a browser."""

import json
import re
import shlex
import sys

import nbformat
import psutil
import pytest
from nbformat.v4 import new_code_cell, new_notebook

from autograder.base.catalog import REPOSITORY
from autograder.grading.notebook import kernel, lab_directory, play_process, play_session
from autograder.grading.notebook.check_run import CannotCheck
from autograder.notebook import check, play
from autograder.play.examples import example_path
from tests.grading.notebook.players import LOOP, WAIT, raft_with, student
from tests.warm import UNUSED, run_module

__all__ = ["student"]
pytestmark = pytest.mark.slow
SUBMIT = [["submit", "n1", "x"], ["wait", 0.01]]
OURS = json.loads(example_path("raft").read_text())


def shown_recording(output):
    return json.loads(re.search('"application/json">(.*?)</script>', output["text/html"])[1])


def test_calling_play_again_moves_the_game_and_respects_a_seed(student):
    play("raft")
    game = {"seed": 4, "options": {}, "moves": SUBMIT, "time": 5, "horizon": 9}
    student.store(game)
    assert student.ask(SUBMIT)["moves"] == SUBMIT
    old, pid = student.widget, student.widget.session._process.pid
    play("raft")
    assert student.widget.game == game
    assert "moved to another cell" in student.outputs[0]["text/html"]
    assert old.comm is None
    assert not psutil.pid_exists(pid)
    play("raft", seed=1)
    assert student.widget.game == {**game, "seed": 1}


def test_a_view_that_has_missed_a_move_cannot_store_its_game(student):
    play("raft")
    empty = {"seed": 1, "options": {}, "moves": [], "time": 0, "horizon": 0}
    moved, later = {**empty, "moves": SUBMIT}, {**empty, "moves": SUBMIT, "time": 5}
    student.store(empty, "a", revision=0)
    assert student.store(moved, "a", revision=0)["revision"] == 2  # before the first reply
    assert student.store(empty, "b", revision=1)["game"] == moved
    reply = student.store(later, "b", revision=2)
    assert (reply["game"], reply["revision"]) == (later, 2)


def test_stop_and_an_edit_end_an_infinite_loop(student, monkeypatch):
    monkeypatch.setattr(play_process, "TIME_LIMIT", 3_600)
    student.edit(LOOP)
    play("raft")
    assert student.is_waiting(SUBMIT, "stuck")
    pid = student.widget.session._process.pid
    student.send("stop")
    assert not psutil.pid_exists(pid)
    assert student.ask([])["stop"] is None
    assert student.is_waiting(SUBMIT, "stuck again")
    student.edit("__import__('os').write(1, b'noise\\n'); 1 / 0")
    assert "ZeroDivisionError" in student.ask(SUBMIT, "stuck again")["stop"]["report"]


def test_the_time_limit_names_the_looping_line(student, monkeypatch):
    student.edit(LOOP)
    play("raft")
    student.ask([])  # does the slow imports
    with monkeypatch.context() as patch:
        patch.setattr(play_process, "TIME_LIMIT", 3)
        line = int(re.match(r"raft/raft.py:(\d+): Stopped after 3 s", student.ask(SUBMIT))[1])
    assert "while True" in (student.lab / "raft.py").read_text().splitlines()[line - 1]
    assert student.ask([])["stop"] is None


@pytest.mark.skipif(sys.platform != "linux", reason="only Linux refuses a huge allocation")
def test_the_memory_limit_names_the_allocating_line(student):
    play("raft")
    student.edit("kept = [bytes(10**6) for _ in range(1_200)]; " + WAIT)
    assert re.match(r"raft/raft.py:\d+: Stopped at the memory limit of 1 GiB", student.ask(SUBMIT))
    student.edit("bytes(2 * 10**9)")
    assert re.search(r"raft/raft.py:\d+: MemoryError", student.ask(SUBMIT)["stop"]["report"])


def test_a_second_page_waits_for_its_turn_unless_the_first_has_left(student, monkeypatch):
    student.edit(LOOP)
    play("raft")
    monkeypatch.setattr(play_session, "_ABANDONED", 3_600)
    student.ask_once(SUBMIT, "first")
    process = student.widget.session._process
    assert student.is_waiting([], "second")
    assert student.widget.session._process is process
    monkeypatch.setattr(play_session, "_ABANDONED", 0)
    student.ask_once(SUBMIT, "first")
    assert student.ask([], "second")["stop"] is None


def test_the_process_exits_with_the_kernel():
    with play_process.ReplayProcess() as child:
        child._process.stdin.close()
        assert child._process.wait(120) == 0


def test_only_an_edit_of_the_code_that_counts_changes_its_version(student):
    student.start_over()
    play("raft")
    stub = student.send("poll")["code"]
    assert stub["isStub"]
    assert json.loads(student.widget.setup["example"]) == OURS
    (student.lab / "test_mine.py").write_text("pass")
    nbformat.write(new_notebook(), student.lab / "raft.ipynb")
    assert student.send("poll")["code"] == stub
    cell = new_code_cell(f"%%labfile raft.py\n{raft_with('pass')}")
    nbformat.write(new_notebook(cells=[cell]), student.lab / "raft.ipynb")
    saved = student.send("poll")["code"]
    assert not saved["isStub"]
    student.edit("1 / 0")
    assert len({stub["version"], saved["version"], student.send("poll")["code"]["version"]}) == 3


def test_a_saved_test_fails_until_the_fix_and_overwrites_nothing(student, monkeypatch, capsys):
    (earlier := student.lab / "test_my_game.py").write_text("1 / 0")
    student.edit("1 / 0")
    play("raft")
    file = student.ask(SUBMIT, wants="test")
    message = {"type": "deliver", "kind": "test", "name": file["name"], "text": file["text"]}
    (notice,) = {student.receive({"id": "1", "message": message})["result"] for _ in range(2)}
    command = [*shlex.split(re.search("pytest .*", notice)[0]), *UNUSED]
    assert "1 failed" in run_module(*command, cwd=student.lab).stdout
    student.edit("pass")
    assert "1 passed" in run_module(*command, cwd=student.lab.parents[1]).stdout
    assert {*student.lab.glob("test_*")} == {earlier, student.lab / "test_my_game_2.py"}
    assert earlier.read_text() == "1 / 0"
    monkeypatch.setattr(kernel, "widgets", lambda: None)
    check("raft", tests=["test_silence_starts_an_election"], seeds=1)
    assert "1 of 1" in capsys.readouterr().out


def test_a_file_that_cannot_be_saved_and_a_bad_question_are_explained(student):
    play("raft")
    (student.lab / "game.html").mkdir()
    message = {"type": "deliver", "kind": "page", "name": "game.html", "text": ""}
    assert "could not be saved" in student.receive({"id": "1", "message": message})["result"]
    assert "could not run" in student.ask("no list")


def test_a_full_disk_leaves_no_part_of_a_file(student):
    resource = pytest.importorskip("resource")
    play("raft")
    files, limits = {*student.lab.iterdir()}, resource.getrlimit(resource.RLIMIT_FSIZE)
    resource.setrlimit(resource.RLIMIT_FSIZE, (1_000, limits[1]))
    try:
        reply = student.send("deliver", kind="page", name="game.html", text="x" * 2_000)
    finally:
        resource.setrlimit(resource.RLIMIT_FSIZE, limits)
    assert "could not be saved" in reply["result"]
    assert {*student.lab.iterdir()} == files


def test_the_advice_names_every_remedy(student):
    play("raft")
    advice, widget = student.outputs
    for text in advice.values():
        assert re.search("setup cell.*install anywidget.*restart.*reload the page.*hub", text)
    assert widget["text/plain"] == ""


@pytest.mark.parametrize("missing", ["anywidget", "widgets", "is_attended"])
def test_without_a_widget_or_a_player_there_is_a_recording(missing, student, monkeypatch):
    if missing == "anywidget":
        monkeypatch.setitem(sys.modules, "anywidget", None)
    else:
        monkeypatch.setattr(kernel, missing, lambda: None)
    (student.lab / "raft.py").write_text("1 / 0")
    play("raft")
    student.start_over()
    play("raft")
    own, ours = map(shown_recording, student.outputs)
    assert "recording of your code" in own["label"]
    assert "ZeroDivisionError" in own["recording"]["stop"]["report"]
    assert "recording of our solution" in ours["label"]
    assert ours["recording"] == OURS
    for text in own["label"], ours["label"], student.outputs[0]["text/plain"]:
        assert ("install anywidget" in text) == (missing != "is_attended")


def test_the_book_shows_our_recording_and_validate_shows_nothing(student, monkeypatch):
    monkeypatch.setattr(lab_directory, "_chosen", REPOSITORY / "book")
    play("raft")
    monkeypatch.setenv("NBGRADER_VALIDATING", "1")
    play("raft")
    (output,) = student.outputs
    label = "This is a recording of our solution."
    assert shown_recording(output) == {"recording": OURS, "label": label}


def test_bad_arguments_are_explained():
    with pytest.raises(CannotCheck, match=r"'lease' has no game.*raft"):
        play("lease")
    for seed in "1", 2**53:
        with pytest.raises(CannotCheck, match="seed must be an integer"):
            play("raft", seed=seed)
    with pytest.raises(CannotCheck, match=r"no challenge 'win'.*failover"):
        play("raft", challenge="win")
