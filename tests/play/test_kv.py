"""The game of the `kv` lab shows the server's keys, each loss and each retry."""

from dataclasses import astuple, is_dataclass

import pytest

from autograder.base.wording import format_value
from autograder.play.replay import game_of
from autograder.testing import GIVEN, Verdict, run_test
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import WAIT, actors, listed_messages, play, reached, rows, said, saved_test
from tests.play.watching import designs_of, events_between, false_pictures, root_of, texts

LAB = "kv"
PUT, OTHER_PUT = ("put", "c1", "x", "a"), ("put", "c2", "x", "b")
GET, OWN_GET = ("get", "c2", "x"), ("get", "c1", "x")
LOSE_REPLY, LOSE_REQUEST = ("lose_reply", "c1"), ("lose_request", "c1")
HOLD, RELEASE = ((f"{verb}_message", "p1", "n1", "put") for verb in ("hold", "release"))
CORRECT = ["reference", *designs_of(LAB)]
LONG_WAIT = "wait", 6  # a clerk may take five seconds to retry
GOALS = {
    "shared value": ([PUT, WAIT, GET], {"shared-value"}),
    "own value": ([OTHER_PUT, WAIT, GET], set()),
    "missing key": ([GET], set()),
    "same version": ([PUT, OTHER_PUT], {"same-version"}),
    "own stale version": ([PUT, WAIT, (*PUT, 0)], set()),
    "future version": ([PUT, WAIT, (*OTHER_PUT, 5)], set()),
    "lost reply": ([LOSE_REPLY, PUT], {"maybe-applied"}),
    "dropped reply": (
        [PUT, ("wait", 0.006), ("drop_message", "n1", "p1", "put_ok")],
        {"maybe-applied"},
    ),
    "lost reply to a get": ([LOSE_REPLY, OWN_GET, LONG_WAIT, PUT], set()),
    "lost rejection": ([OTHER_PUT, WAIT, LOSE_REPLY, PUT], set()),
    "lost request and a rival": ([LOSE_REQUEST, PUT, OTHER_PUT], {"maybe-not-applied"}),
    "lost request alone": ([LOSE_REQUEST, PUT], set()),
    "held request and a rival": ([PUT, HOLD, OTHER_PUT], set()),
}


def keys(recording):
    return {key: texts(chips) for key, chips in rows(recording, "keys").items() if key}


@pytest.mark.parametrize("case", GOALS)
def test_goal_needs_its_move(case):
    moves, goals = GOALS[case]
    assert reached(play(LAB, [*moves, LONG_WAIT])) == goals


@pytest.mark.slow
@pytest.mark.parametrize("program", CORRECT)
def test_every_goal_can_be_reached(program, tmp_path):
    root = root_of(LAB, program, tmp_path)
    assert not reached(play(LAB, [], root))
    moves = [LOSE_REPLY, PUT, OTHER_PUT, LONG_WAIT, GET, WAIT]
    assert keys(play(LAB, moves, root)) == {"x": ["a", "version 1"]}
    recording = play(LAB, [*moves, LOSE_REQUEST, PUT, LONG_WAIT], root)
    assert recording.stop is None
    assert reached(recording) == {goal.id for goal in recording.goals}


def test_lost_reply_and_its_retry_are_narrated():
    assert events_between(play(LAB, [LOSE_REPLY, PUT, WAIT]), 0, 1) == [
        "The next reply to c1 will be lost",
        "c1 puts x = a at version 0",
        "put x=a",
        "n1 applies c1's put",
        "The reply to c1's put is lost",
        "ok",
        "c1 has no reply, so it sends the put again",
        "retry put x=a",
        "n1 rejects c1's retry with PreconditionFailed",
        "PreconditionFailed",
        "c1's put raises Maybe",
        "It has been applied, but c1 cannot know",
        "Goal reached: Maybe, applied",
    ]


def test_loss_is_shown_until_it_happens():
    assert actors(play(LAB, [LOSE_REQUEST, WAIT]))["n1"].status == "will lose c1's request"
    assert actors(play(LAB, [LOSE_REQUEST, PUT, WAIT]))["n1"].status == "server"


def test_put_that_arrives_after_its_retry_is_rejected():
    recording = play(LAB, [PUT, HOLD, WAIT, RELEASE, WAIT])
    assert said(recording)[-1] == "n1 rejects c1's put with PreconditionFailed"
    assert keys(recording) == {"x": ["a", "version 1"]}


@pytest.mark.parametrize("program", CORRECT)
def test_equal_calls_are_all_listed(program, tmp_path):
    recording = play(LAB, [GET, WAIT] * 3, root_of(LAB, program, tmp_path))
    assert listed_messages(recording) == ["p2 → n1 get x", "n1 → p2 KeyDoesNotExist"] * 3


@pytest.mark.parametrize("program", ["reference", "missing_key_is_empty"])
def test_only_stored_keys_are_shown(program, tmp_path):
    moves = [("put", "c1", "y", "a", 3), WAIT, GET, WAIT]
    assert keys(play(LAB, moves, root_of(LAB, program, tmp_path))) == {"y": ["no value"]}


def test_only_a_get_confirms_a_key():
    def is_confirmed(*moves):
        return {e.look != "unconfirmed" for e in rows(play(LAB, [*moves, WAIT]), "keys")["x"]}

    assert is_confirmed(PUT) == is_confirmed(PUT, WAIT, GET, WAIT, (*PUT, 7)) == {False}
    assert is_confirmed(PUT, WAIT, GET) == {True}


def test_a_get_of_version_0_confirms_nothing(tmp_path):
    moves = [(*PUT, 3), WAIT, GET, WAIT]
    recording = play(LAB, moves, root_of(LAB, "missing_key_is_empty", tmp_path))
    assert {each.look for each in rows(recording, "keys")["x"]} == {"unconfirmed"}


def test_older_keys_are_counted():
    moves = [("put", "c1", key, "a") for key in "vwxyz"]
    assert keys(play(LAB, [*moves, WAIT])).keys() == {"…", "x", "y", "z"}


def stored_by(server):
    """Return the value and version of each key, from the first dictionary that a server has."""
    library = vars(type(server).__mro__[1]())
    table = next(
        v for name, v in vars(server).items() if isinstance(v, dict) and name not in library
    )
    entries = {key: astuple(each) if is_dataclass(each) else each for key, each in table.items()}
    return {format_value(key): (format_value(value), n) for key, (value, n) in entries.items()}


def find_false_keys(game, _, drawn):
    stored = stored_by(game.cluster.members["n1"].handle._node)
    for key, chips in drawn.items():
        value, version = stored.get(key, (None, None))
        is_claimed = key and any(each.look != "unconfirmed" for each in chips)
        if is_claimed and texts(chips) != [value, f"version {version}"]:
            yield f"{key} is drawn as {texts(chips)}, but stored as {stored.get(key)}"
    for key in stored.keys() - drawn.keys():
        if stored[key][1]:  # one design keeps an entry of version 0 for a missing key
            yield f"{key} is stored, but not drawn"


WRONG = [
    *("step 1", "step 2", "first_version_is_zero", "version_of_the_request"),
    *("version_bumped_on_failure", "missing_key_is_empty", "missing_key_is_created"),
    *("later_versions_overwrite", "retry_without_maybe", "refused_put_is_written"),
]


@pytest.mark.slow
@pytest.mark.parametrize("games", [4, pytest.param(16, marks=pytest.mark.nightly)])
@pytest.mark.parametrize("program", [*CORRECT, *WRONG])
def test_picture_agrees_with_the_servers_memory(program, games, tmp_path, monkeypatch):
    root = root_of(LAB, program, tmp_path)
    assert false_pictures(LAB, root, range(games), find_false_keys, monkeypatch) == []


def test_stub_is_named_without_a_traceback():
    assert play(LAB, game_of(LAB).EXAMPLE, GIVEN).stop.headline.startswith("Not written yet: ")


@pytest.mark.slow
def test_saved_test_fails_only_on_the_mutant(tmp_path):
    root, moves = root_of(LAB, "retry_without_maybe", tmp_path), [LOSE_REPLY, PUT, WAIT]
    recording = play(LAB, moves, root)
    assert "observed" in recording.stop.report
    assert play(LAB, moves).stop is None
    assert run_test(saved_test(recording), root).verdict is Verdict.FAIL
    assert run_test(saved_test(recording), SOLUTIONS).verdict is Verdict.PASS
