"""The core: time, single messages, limits, typed text, failures, fields and saved files."""

import ast
import re
import shutil
from random import Random

import msgspec
import pytest

from autograder.play import replay as engine
from autograder.play.goals import Goal
from autograder.play.replay import Question, answer, game_of, playable_labs, record
from autograder.play.run import MAX_MOVES
from autograder.play.saved_test import format_move, source_of_test
from autograder.play.scripts import PLAYER
from autograder.report.viewer import scripts
from autograder.testing import GIVEN, Verdict, run_test
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import (
    NEXT,
    WAIT,
    actors,
    listed_messages,
    mutant_root,
    play,
    reached,
    said,
    saved_test,
)

PUT = "put", "c1", "x", "a"
REQUEST = "p1", "n1", "put"


def edited_kv(folder, statement):
    server = shutil.copytree(SOLUTIONS / "kv", folder / "kv") / "server.py"
    server.write_text(f"{server.read_text()}\n{statement}\n")
    return folder


def fates(recording):
    return [
        (each.type, "lost" if each.is_lost else "arrived" if each.ended else "underway")
        for each in recording.flights
    ]


def test_time_moves_only_on_request():
    sent, arrived, ended = (fates(play("kv", [PUT, *[NEXT] * n])) for n in range(3))
    assert sent == [("put", "underway")]
    assert arrived == [("put", "arrived"), ("put_ok", "underway")]
    assert ended == [("put", "arrived"), ("put_ok", "arrived")]


@pytest.mark.slow
@pytest.mark.parametrize("lab", playable_labs())
def test_cutting_a_game_short_changes_nothing_before_the_cut(lab):
    """The stage relies on this when a new move continues from an earlier moment."""
    whole = play(lab, game_of(lab).EXAMPLE)
    waits = [(n, mark) for n, mark in enumerate(whole.marks) if whole.moves[n][0] == "wait"]
    for n, mark in waits[-3:]:
        cut = play(lab, [*whole.moves[:n], ("wait", (mark.end - mark.begin) // 2 / 1e6)])
        assert cut.end == mark.begin + (mark.end - mark.begin) // 2
        assert actors(cut) == actors(whole, cut.end)
        assert cut.narration == [line for line in whole.narration if line.time <= cut.end]


@pytest.mark.parametrize("lab", playable_labs())
def test_move_names_a_message_by_the_nodes_on_the_stage(lab):
    moves = [*game_of(lab).EXAMPLE]
    whole = play(lab, moves)
    names = {each.address or id: id for id, each in actors(whole).items()}
    flight = next(e for e in whole.flights if e.sent > whole.begin and e.src in names)
    made = [mark for mark in whole.marks if mark.end <= flight.sent + 2_000]
    rest = (flight.sent + 2_000 - (made[-1].end if made else whole.begin)) / 1e6
    hold = "hold_message", names[flight.src], names[flight.dest], flight.type
    held = play(lab, [*moves[: len(made)], ("wait", rest), hold])
    assert said(held)[-1].endswith(f"from {hold[1]} to {hold[2]} is held")


def test_dropped_message_never_arrives():
    recording = play("kv", [PUT, ("drop_message", *REQUEST), ("wait", 0.02)])
    assert fates(recording) == [("put", "lost")]
    assert said(recording)[-1] == "The message from c1 to n1 is dropped"


@pytest.mark.parametrize(("held_for", "remaining"), [(0.0, 4_506), (0.02, 2_500)])
def test_held_message_arrives_once_after_its_release(held_for, remaining):
    held = [PUT, ("hold_message", *REQUEST), ("hold_message", *REQUEST), ("wait", held_for)]
    assert fates(play("kv", held)) == [("put", "underway")]
    released = play("kv", [*held, *[("release_message", *REQUEST)] * 2, ("wait", 0.03)])
    assert fates(released) == [("put", "arrived"), ("put_ok", "arrived")]
    assert released.flights[0].ended == released.flights[0].holds[1] + remaining


def test_held_message_can_be_overtaken_and_dropped():
    moves = [PUT, ("hold_message", *REQUEST), WAIT, ("drop_message", *REQUEST), WAIT]
    assert fates(play("kv", moves)) == [("put", "lost"), ("put", "arrived"), ("put_ok", "arrived")]


def test_move_on_a_message_that_is_not_underway_does_nothing():
    for verb in ("drop", "hold", "release"):
        assert fates(play("kv", [PUT, (f"{verb}_message", *REQUEST, 1), WAIT]))[0][1] == "arrived"


def test_only_a_repeated_exchange_of_the_same_call_is_routine():
    assert len(listed_messages(play("kv", [("get", "c1", "x"), WAIT] * 2))) == 4
    polling = play("lock", [("acquire", "c1"), WAIT, ("acquire", "c2"), ("wait", 3)])
    assert sum(each.is_routine for each in polling.flights) > 10
    assert len([each for each in listed_messages(polling) if "p2" in each]) == 2


@pytest.mark.parametrize(
    ("moves", "limit", "end"),
    [
        ([("lose_reply", "c1"), ("wait", 0.1)] * (MAX_MOVES + 5), "200 moves", 20),
        ([WAIT] * 95, "90 s", 90),
        ([("wait", 1e300)], "90 s", 90),
    ],
)
def test_limit_is_announced_and_keeps_the_moves(moves, limit, end):
    recording = play("kv", moves)
    assert recording.stop.kind == "limit"
    assert f"limit of {limit}" in recording.stop.headline
    assert (recording.moves, round(recording.end / 1e6)) == (moves, end)


def test_too_many_events_are_a_limit_and_not_a_failure(monkeypatch):
    monkeypatch.setattr(engine, "MAX_EVENTS", 100)
    stop = play("lock", [("acquire", "c1"), ("acquire", "c2"), ("wait", 9)]).stop
    assert (stop.kind, stop.headline) == ("limit", "The game has reached its limit of 100 events.")


@pytest.mark.parametrize(
    ("move", "problem"),
    [
        ((*PUT, "one"), "A version is a number"),
        ((*PUT, "9" * 30), "A version is a number"),
        (("get", "c1", "x" * 41), "at most 40 characters"),
        (("picture",), "no move"),
        ((), "no move"),
        (("get", "c1"), "wrong arguments"),
        (("wait", "1"), "wrong arguments"),
        (("wait", -1), "wrong arguments"),
    ],
)
def test_invalid_move_is_refused_alone(move, problem):
    recording = record(Question("kv", [PUT, move]), SOLUTIONS)
    assert problem in recording.notice
    assert (recording.moves, recording.stop) == ([PUT], None)


def test_no_stored_game_is_blamed_on_the_program():
    random = Random(1)
    names = [*game_of("kv").MOVES, "wait", "drop_message", "hold_message", "start", None, [], 3]
    values = ["c1", "n1", "p1", "put", "", "0", 0, 1, -1, 0.5, True, None, [], {}]
    for _ in range(30):
        moves = [(random.choice(names), *random.choices(values, k=n % 5)) for n in range(20)]
        options = {random.choice(["servers", ""]): random.choice(values)}
        stop = record(Question("kv", moves, 1, options), SOLUTIONS).stop
        assert stop is None or stop.kind == "error"


def test_unknown_option_has_its_default():
    assert record(Question("raft", options={"servers": 4}), SOLUTIONS).options["servers"] == 3


def test_any_text_survives_in_a_saved_test():
    random = Random(1)
    for _ in range(2000):
        text = "".join(random.choices("'\"\\\n\0{}é a", k=random.randrange(6)))
        assert ast.literal_eval(format_move(("get", text)).removeprefix("get")) == text


def test_saved_test_merges_repeated_moves():
    source = source_of_test("kv", 1, [PUT, NEXT, NEXT, NEXT, ("wait", 10), ("wait", 0.105001)])
    assert source.splitlines()[-4:] == [
        '    await game.put("c1", "x", "a")',
        "    for _ in range(3):",
        "        await game.next_message()",
        "    await game.wait(10.105001)",
    ]


@pytest.mark.slow
def test_saved_test_repeats_the_run_with_its_options_and_held_messages():
    [first, *_] = play("raft", [WAIT], servers=5).flights
    route = first.src, first.dest, first.type
    moves = [("wait", (first.sent + 900) / 1e6), ("hold_message", *route), WAIT]
    recording = play("raft", [*moves, ("release_message", *route), WAIT], servers=5)
    outcome = run_test(saved_test(recording), SOLUTIONS, seed=1, host="inline")
    arrivals = [event.now for event in outcome.trace.events if event.kind == "deliver"]
    assert outcome.verdict is Verdict.PASS
    assert len(recording.flights[0].holds) == 2
    assert arrivals == sorted(each.ended for each in recording.flights if each.ended)


@pytest.mark.slow
def test_edit_replays_the_moves_after_the_failure_too(tmp_path):
    root = mutant_root("kv/retry_without_maybe", tmp_path)
    moves = [("lose_reply", "c1"), PUT, WAIT, ("get", "c2", "x"), WAIT]
    failed = play("kv", moves, root)
    assert failed.stop.headline == "Stopped after move 2 of 3: a safety rule is broken."
    assert "c1 ran put in kv/clerk.py" in re.sub("<[^>]*>", "", failed.stop.report)
    assert failed.moves == moves
    shutil.copyfile(SOLUTIONS / "kv/clerk.py", root / "kv/clerk.py")
    fixed = play("kv", moves, root)
    assert (fixed.stop, len(fixed.marks)) == (None, len(moves))


@pytest.mark.parametrize(
    ("statement", "shown"), [("1 / 0", "ZeroDivisionError"), ("def", "SyntaxError")]
)
def test_error_at_the_start_is_reported(statement, shown, tmp_path):
    stop = play("kv", [], edited_kv(tmp_path, statement)).stop
    assert stop.headline == "Stopped at the start: the program failed."
    assert shown in stop.report


def test_later_error_without_a_move_is_reported_with_its_time(tmp_path):
    root = mutant_root("raft/no_restriction", tmp_path)
    raft = root / "raft/raft.py"
    raft.write_text(f"{raft.read_text('utf-8')}\nRaft._become_leader = None\n", "utf-8")
    assert re.fullmatch(r"Stopped at 0\.[1-9]\d\d s: .*", play("raft", [WAIT], root).stop.headline)


@pytest.mark.slow
@pytest.mark.parametrize("lab", playable_labs())
def test_stub_is_named_without_a_traceback(lab):
    stop = play(lab, game_of(lab).EXAMPLE, GIVEN).stop
    assert (stop.kind, stop.report) == ("stub", "")
    assert stop.headline.startswith("Not written yet: ")


def details(lab, moves, subject):
    return answer(Question(lab, moves, wants="details", subject=subject), SOLUTIONS)


def test_details_have_only_the_state_that_was_asked_for():
    assert play("raft", [WAIT]).details is None
    assert details("raft", [WAIT], "").code is None
    one, every = (msgspec.json.encode(details("raft", [WAIT], each).code) for each in ("n3", "*"))
    assert b"LEADER" in one
    assert len(one) < len(every) / 2


def test_sequence_of_a_game_folds_only_routine_messages():
    drawing = details("raft", [WAIT], "").drawing
    shown = {drawing.rows[row].message for row in drawing.open} - {-1}
    assert shown == {each.message for each in play("raft", [WAIT]).flights if not each.is_routine}


@pytest.mark.parametrize(
    "statement",
    [
        "print('private')",
        "KVServer.__init__ = lambda self: {}['private']",
        "raise NotImplementedError('private is not written yet')",
    ],
)
def test_shared_page_reveals_nothing_of_the_program(statement, tmp_path):
    root, moves = edited_kv(tmp_path, statement), [("get", "c1", "x"), WAIT]
    assert b"private" in msgspec.json.encode(play("kv", moves, root))
    page = answer(Question("kv", moves, wants="page"), root).text
    assert "private" not in page
    assert "server.py" not in page


async def put_once(game, director):
    await director.move(*PUT)
    await director.until(lambda: game.cluster.history[0].returned, 1, "the put returns")
    await director.move("get", "c2", "x")
    await director.until(lambda: game.reached, 1, "the get returns")


async def wait_in_vain(game, director):
    await director.until(lambda: False, 1, "a miracle happens")


def demonstration(script, monkeypatch, root=SOLUTIONS):
    first, *others = game_of("kv").GOALS
    monkeypatch.setattr(game_of("kv"), "GOALS", (Goal(*first[:3], script=script), *others))
    return answer(Question("kv", [WAIT], wants="demonstration", subject=first.id), root)


def test_demonstration_is_an_ordinary_list_of_moves(monkeypatch):
    shown = demonstration(put_once, monkeypatch)
    assert [name for name, *_ in shown.moves] == ["put", "wait", "get", "wait", "wait"]
    assert reached(shown) == {shown.goals[0].id}
    assert play("kv", shown.moves, seed=shown.seed) == shown


def test_failed_demonstration_keeps_the_game_and_says_why(monkeypatch):
    shown = demonstration(wait_in_vain, monkeypatch)
    assert shown.moves == [WAIT]
    assert "in vain until a miracle happens" in shown.notice


@pytest.mark.parametrize("entry", [PLAYER, scripts.VIEWER], ids=["player", "viewer"])
def test_joined_script_has_no_imports(entry):
    script = scripts.script(entry)
    assert not re.search("^(import|export) ", script, re.M)
    assert "</script" not in script
    assert ("class Debugger" in script) == ("class Sequence" in script) == (entry == PLAYER)


SHOWS_ITS_HASHES = """
class Peer:
    def __init__(self, id):
        self.id = id

words = {f"n{number}" for number in range(9)}
orders = [*words], [*{(each, None) for each in words}], [each.id for each in {*map(Peer, words)}]
raise ValueError(__import__("zlib").crc32(repr([orders, hash("n1"), hash(("n1", 2))]).encode()))
"""


@pytest.mark.parametrize("host", ["inline", pytest.param("process", marks=pytest.mark.slow)])
def test_a_game_and_its_saved_test_do_not_depend_on_the_pythons_hashes(host, tmp_path):
    error = "ValueError: 2955867923"  # on every Python, including the browser's
    root = edited_kv(tmp_path, SHOWS_ITS_HASHES)
    recording = play("kv", [PUT], root)
    assert error in recording.stop.report
    assert error in run_test(saved_test(recording), root, seed=1, host=host).seen
