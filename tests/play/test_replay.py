"""The engine: time, limits, typed text, failures and saved tests."""

import ast
import shutil
from random import Random

import pytest

from autograder.play import replay as engine
from autograder.play.replay import MAX_MOVES, Request, game_of, playable_labs, replay
from autograder.play.saved_test import format_move, source_of_test
from autograder.play.screen import static_html
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import NEXT, WAIT, elements, mutant_root, screen_of, text_of

PUT = "put", "c1", "x", "a"


def test_time_moves_only_on_request():
    sent, arrived, ended = (screen_of("kv", [PUT, *[NEXT] * n]) for n in range(3))
    assert "c1 → n1 put x=a, version 0 in flight" in text_of(sent, "log")
    assert "no keys" in text_of(sent, "n1 state")
    assert "x = a, version 1" in text_of(arrived, "n1 state")
    assert "waiting" in text_of(arrived, "c1 state")
    assert "succeeded" in text_of(ended, "c1 state")
    assert "c1 → n1" not in text_of(ended, "log")


def test_messages_stay_readable_while_time_runs():
    log = text_of(replay(Request("kv", [PUT], runs=True), SOLUTIONS)[-1], "log")
    assert (log.count("c1 → n1"), log.count("n1 → c1")) == (1, 1)


@pytest.mark.slow
@pytest.mark.parametrize("lab", playable_labs())
def test_pausing_at_any_frame_keeps_the_picture(lab):
    frames = replay(Request(lab, [*game_of(lab).EXAMPLE[:-1]], runs=True), SOLUTIONS)
    assert len({text_of(frame, "nodes") for frame in frames}) > 1
    for frame in frames[::5]:
        paused = screen_of(lab, frame.moves)
        for key in ("clock", "nodes"):
            assert text_of(paused, key) == text_of(frame, key)


@pytest.mark.parametrize(
    ("moves", "limit", "kept"),
    [([("lose_reply", "c1")] * (MAX_MOVES + 5), "200 moves", 199), ([WAIT] * 95, "90 s", 89)],
)
def test_limit_is_announced_and_can_be_undone(moves, limit, kept):
    [screen] = replay(Request("kv", moves, runs=True), SOLUTIONS)
    assert f"limit of {limit}" in text_of(screen, "notice")
    enabled = {e.key for e in elements(screen.tree) if e.kind == "button" and not e.disabled}
    assert enabled == {"undo", "reset", "save"}
    assert screen.undo == kept
    assert not screen_of("kv", moves[:kept]).is_over


def test_too_many_events_are_a_limit_and_not_a_failure(monkeypatch):
    monkeypatch.setattr(engine, "_MAX_EVENTS", 100)
    screen = screen_of("lock", [("acquire", "c1"), ("acquire", "c2"), ("wait", 9)])
    assert "limit of 100 events" in text_of(screen, "notice")
    assert text_of(screen, "failure") == ""


@pytest.mark.parametrize(
    ("move", "problem"),
    [
        ((*PUT, "one"), "A version is a number"),
        ((*PUT, "9" * 30), "A version is a number"),
        (("get", "c1", "x" * 41), "at most 40 characters"),
        (("rows",), "no move"),
    ],
)
def test_invalid_move_is_refused_alone(move, problem):
    screen = screen_of("kv", [PUT, move])
    assert problem in text_of(screen, "notice")
    assert screen.moves == [PUT]
    assert not screen.is_over


@pytest.mark.parametrize("text", ["007", '"><img src=x>', "'); exit() #\\", "$x$ é"])
def test_typed_text_stays_text(text):
    screen = screen_of("kv", [("put", "c1", text, text, " 0 "), WAIT])
    assert text_of(screen, "c1 state") == f"put({text!r}, {text!r}, 0) succeeded"
    assert "<img" not in static_html(screen.tree)


def test_any_text_survives_in_a_saved_test():
    random = Random(1)
    for _ in range(2000):
        text = "".join(random.choices("'\"\\\n\0{}é a", k=random.randrange(6)))
        assert ast.literal_eval(format_move(("get", text)).removeprefix("get")) == text


def test_saved_test_merges_repeated_moves():
    source = source_of_test("kv", 1, [PUT, NEXT, NEXT, NEXT, WAIT, ("wait", 0.105)])
    assert source.splitlines()[-4:] == [
        '    await game.put("c1", "x", "a")',
        "    for _ in range(3):",
        "        await game.next_message()",
        "    await game.wait(1.105)",
    ]


@pytest.mark.slow
def test_edit_replays_the_moves_after_the_failure_too(tmp_path):
    root = mutant_root("kv/retry_without_maybe", tmp_path)
    moves = [("lose_reply", "c1"), PUT, WAIT, ("get", "c2", "x"), WAIT]
    failed = screen_of("kv", moves, root)
    assert "Stopped at move 3 of 5" in text_of(failed, "failure")
    assert "c1 ran put in kv/clerk.py" in text_of(failed, "failure")
    assert (failed.moves, failed.undo) == (moves, 2)
    shutil.copyfile(SOLUTIONS / "kv/clerk.py", root / "kv/clerk.py")
    assert "got a, version 1" in text_of(screen_of("kv", moves, root), "c2 state")


@pytest.mark.parametrize(
    ("statement", "key", "shown"),
    [
        ("print('<hello>')", "log", "n1 prints <hello>"),
        ("1 / 0", "failure", "ZeroDivisionError"),
        ("def", "failure", "SyntaxError"),
    ],
)
def test_output_and_errors_at_the_start_are_shown(statement, key, shown, tmp_path):
    server = shutil.copytree(SOLUTIONS / "kv", tmp_path / "kv") / "server.py"
    server.write_text(f"{server.read_text()}\n{statement}\n")
    assert shown in text_of(screen_of("kv", [], tmp_path), key)
