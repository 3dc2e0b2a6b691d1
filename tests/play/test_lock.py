"""The game of the `lock` lab shows the holder and the store, and skips only the polls."""

import pytest

from autograder.base.wording import format_value
from autograder.play.replay import game_of
from autograder.testing import GIVEN, Verdict, run_test
from tests.helpers import write_root
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import WAIT, actors, listed_messages, play, reached, rows, said, saved_test
from tests.play.watching import designs_of, events_between, false_pictures, root_of, texts

LAB = "lock"
C1, C2, C3 = (("acquire", client) for client in ("c1", "c2", "c3"))
RELEASE, CRASH, LOSE_REPLY = ("release", "c1"), ("crash", "c1"), ("lose_reply", "c1")
CORRECT = ["reference", *designs_of(LAB)]
LONG_WAIT = "wait", 6  # a lock may poll every five seconds
GOALS = {
    "handover": ([C1, WAIT, C2, RELEASE], {"handover"}),
    "same client again": ([C1, WAIT, RELEASE, C1], set()),
    "release by the waiter": ([C1, WAIT, ("release", "c2"), C2], set()),
    "lost reply": ([LOSE_REPLY, C1], {"lost-reply"}),
    "lost reply in a release": ([C1, WAIT, LOSE_REPLY, RELEASE], {"lost-reply"}),
    "no put to lose": ([C2, WAIT, LOSE_REPLY, C1], set()),
    "lost request": ([C1, ("wait", 0.012), ("drop_message", "p1", "store", "put")], set()),
    "waiter, then crash": ([C1, WAIT, C2, CRASH], {"dead-holder"}),
    "crash, then waiter": ([C1, WAIT, CRASH, C2], {"dead-holder"}),
    "crash without a waiter": ([C1, WAIT, CRASH], set()),
    "crash of the waiter": ([C2, WAIT, C1, C3, CRASH], set()),
}
TWO_HOLDERS = [("lose_reply", "c2"), C1, C2, WAIT]


@pytest.mark.parametrize("case", GOALS)
def test_goal_needs_its_move(case):
    moves, goals = GOALS[case]
    assert reached(play(LAB, [*moves, WAIT])) == goals


@pytest.mark.slow
@pytest.mark.parametrize("program", CORRECT)
def test_every_goal_can_be_reached(program, tmp_path):
    root = root_of(LAB, program, tmp_path)
    assert not reached(play(LAB, [], root))
    moves = [LOSE_REPLY, C1, LONG_WAIT, C2, RELEASE, LONG_WAIT, ("crash", "c2"), C3, ("wait", 20)]
    recording = play(LAB, moves, root)
    assert recording.stop is None
    assert reached(recording) == {goal.id for goal in recording.goals}
    statuses = [actors(recording)[client].status for client in ("c1", "c2", "c3")]
    assert statuses == ["idle", "dead holder", "acquiring…"]


def test_get_that_resolves_maybe_is_listed_and_narrated():
    recording = play(LAB, [C2, WAIT, ("lose_reply", "c3"), C3, ("release", "c2"), WAIT])
    listed = listed_messages(recording)
    get, reply = listed[listed.index("store → p3 Maybe") + 1 :]
    assert get == "p3 → store get printer"
    assert reply.startswith("store → p3 value ")
    assert "c3 reads version 3, from its own put" in said(recording)


POLLS = {
    "two keys": 'for key in "ab":\n    with suppress(KeyDoesNotExist):\n        await clerk.get(key)',
    "a put and a get": (
        'with suppress(Maybe, PreconditionFailed):\n    await clerk.put("printer", "", 0)\n'
        'await clerk.get("printer")'
    ),
}


def polling_root(poll, folder):
    """Return the reference lock with more requests in each of its polls."""
    source = (SOLUTIONS / "lock/lock.py").read_text()
    pause = "            else:\n                await asyncio.sleep(POLL)\n"
    lines = ["from contextlib import suppress", "clerk = self._clerk", *POLLS[poll].splitlines()]
    assert source.count(pause) == 1
    extra = "".join(f"{' ' * 16}{each}\n" for each in lines)
    return write_root(folder / "labs", {"lock/lock.py": source.replace(pause, pause + extra)})


@pytest.mark.parametrize("program", [*CORRECT, *POLLS])
def test_polls_are_routine_until_one_finds_the_lock_free(program, tmp_path):
    root = polling_root(program, tmp_path) if program in POLLS else root_of(LAB, program, tmp_path)
    recording = play(LAB, [C1, WAIT, C2, LONG_WAIT, RELEASE, LONG_WAIT], root)
    assert any(each.is_routine and 2e6 < each.sent < 7e6 for each in recording.flights)
    assert events_between(recording, 2, 7) == []
    after_release = [e for e in recording.flights if e.sent > 7e6 and not e.is_routine]
    assert ("p2", "get") in [(each.src, each.type) for each in after_release]
    assert actors(recording)["c2"].status == "has the lock"


def test_poll_that_is_still_on_its_way_is_routine():
    for step in range(8):
        recording = play(LAB, [C1, WAIT, C2, ("wait", 0.2 + 0.004 * step)])
        assert events_between(recording, 1.1, 2) == []


def test_keys_are_a_table():
    assert rows(play(LAB, [C1]), "keys").keys() == {""}
    [(key, chips)] = rows(play(LAB, [C1, WAIT, RELEASE, WAIT]), "keys").items()
    assert (key, texts(chips)) == ("printer", ["''", "version 2", "put by c1"])


@pytest.mark.parametrize(
    "moves",
    [[C1, WAIT, C1], [C1, RELEASE], [RELEASE], [CRASH, C1], [CRASH, RELEASE], [CRASH, CRASH]],
    ids=str,
)
def test_move_without_an_effect_is_narrated(moves):
    assert len(said(play(LAB, moves))) > len(said(play(LAB, moves[:-1])))


def find_false_state(game, drawn_actors, drawn_rows):
    stored = {
        format_value(key): [format_value(entry.value), f"version {entry.version}"]
        for key, entry in game._store._entries.items()
    }
    if (drawn := {key: texts(chips[:2]) for key, chips in drawn_rows.items() if key}) != stored:
        yield f"{drawn} is drawn, but {stored} is stored"
    for client in game.cluster.sessions:
        calls = [each for each in game.cluster.history if each.client == client.id][-1:]
        holds = any(e.name == "acquire" and e.returned and e.error is None for e in calls)
        status = drawn_actors[client.id].status
        if holds != (status in ("has the lock", "dead holder")):
            yield f"{client.id} is drawn as {status} after {calls}"
        if client.member.running == (drawn_actors[client.id].look == "client down"):
            yield f"{client.id} is drawn as {status}"


WRONG = [
    *("step 1", "step 2", "never_excludes", "maybe_taken_for_acquired", "maybe_taken_for_refused"),
    *("release_does_nothing", "release_frees_whoever_holds", "key_per_object"),
]


@pytest.mark.slow
@pytest.mark.parametrize("games", [2, pytest.param(6, marks=pytest.mark.nightly)])
@pytest.mark.parametrize("program", [*CORRECT, *WRONG])
def test_picture_agrees_with_the_store_and_the_calls(program, games, tmp_path, monkeypatch):
    root = root_of(LAB, program, tmp_path)
    assert false_pictures(LAB, root, range(games), find_false_state, monkeypatch) == []


def test_picture_shows_both_holders(tmp_path):
    recording = play(LAB, TWO_HOLDERS, root_of(LAB, "maybe_taken_for_acquired", tmp_path))
    assert [each.status for each in actors(recording).values()].count("has the lock") == 2
    assert said(recording)[-1] == "c2 acquires the lock, although c1 holds it"


def test_stub_is_named_without_a_traceback():
    assert play(LAB, game_of(LAB).EXAMPLE, GIVEN).stop.headline.startswith("Not written yet: ")


@pytest.mark.slow
def test_saved_test_fails_only_on_the_mutant(tmp_path):
    root = root_of(LAB, "maybe_taken_for_acquired", tmp_path)
    recording = play(LAB, TWO_HOLDERS, root)
    assert "observed" in recording.stop.report
    assert play(LAB, TWO_HOLDERS).stop is None
    assert run_test(saved_test(recording), root).verdict is Verdict.FAIL
    assert run_test(saved_test(recording), SOLUTIONS).verdict is Verdict.PASS
