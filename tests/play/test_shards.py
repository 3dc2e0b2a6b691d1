"""The game of `shards` shows true owners and keys, and reaches a goal only by its own moves."""

import json
from collections import Counter

import pytest

from autograder.play.replay import game_of
from autograder.suites.shards.harness.configs import SHARDS, key_in, shard_of
from autograder.suites.support.operations.requests import WRONG_GROUP
from autograder.testing import GIVEN, Verdict
from labs.node import RPCError
from tests.mutants import mutants
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import WAIT, actors, listed_messages, mutant_root, play, reached, rows, said
from tests.play.store_games import KEYS, part_of, random_moves, verdicts_of_saved_test, watch
from tests.steps.programs import write_program

LAB = "shards"
PUT, GET, JOIN = ("put", "c1", "z", "a"), ("get", "c1", "z"), ("join", "B")
CRASH, RESTART = ("crash_mover",), ("restart_mover",)
UNTIL_FROZEN = "wait", 0.042
CORRECT = [SOLUTIONS, *sorted(DESIGNS.glob("shards_*"))]
MUTANTS = sorted(path.stem for path in (mutants.HERE / LAB).glob("*.toml"))
# This group rejects shards that it has acknowledged, which no message shows until a client asks.
MUTANTS.remove("one_away_all_away")
PROBES = [key_in(shard) for shard in range(SHARDS)]
GET_COMMANDS = {
    "shards_by_the_paper": lambda key: ["get", {"key": key}],
    "shards_in_phases": lambda key: json.dumps({"do": "get", "key": key}),
    "shards_near_limits": lambda key: {"do": "get", "with": {"key": key}},
}


def grid(recording):
    return {
        id: {c.column: c.text.strip() for c in chips}
        for id, chips in rows(recording, "shard").items()
    }


def serves(store, command):
    try:
        store.do(command)
    except RPCError as error:
        return error.code != WRONG_GROUP
    return True


def tally(root, seeds):
    """Count the true and false statements of the pictures of random games."""
    get = GET_COMMANDS.get(root.name, lambda key: ["get", key])

    def compare(cluster, picture):
        for group in "ABC":
            store = part_of(cluster.members[f"{group}1"], "ShardStore")
            chips = {each.column: each for each in picture["shard", group]}
            filled = {shard for shard, chip in chips.items() if "done" in chip.look.split()}
            served = {shard for shard in range(SHARDS) if serves(store, get(PROBES[shard]))}
            yield "served", filled <= served
            yield "not served", served <= filled
            memory = repr(vars(store)).replace("'", '"').replace("\\", "")
            for key in {*KEYS}:
                words = chips[shard_of(key)].text.split() if shard_of(key) in chips else []
                shown = "key" if key in words else "moved key" if f"{key}?" in words else "no key"
                yield shown, (f'"{key}":' in memory) == (shown != "no key")

    total, verdicts = Counter(), set()
    for seed in seeds:
        verdict, findings = watch(LAB, random_moves(LAB, seed, 25), root, seed, compare)
        total.update(findings)
        verdicts.add(verdict)
    return total, verdicts


def assert_all_true(root, seeds):
    total, verdicts = tally(root, seeds)
    assert verdicts == {Verdict.PASS}
    assert all(is_true for _, is_true in total), total
    assert total["key", True] and total["moved key", True]  # noqa: PT018


def assert_confirmed_parts_true(root, seeds):
    total, _ = tally(root, seeds)
    assert total["served", False] == total["key", False] == 0, total


@pytest.mark.slow
@pytest.mark.parametrize("root", CORRECT, ids=lambda path: path.name)
def test_picture_of_a_correct_program_is_its_memory(root):
    assert_all_true(root, [3])


@pytest.mark.slow
@pytest.mark.nightly
@pytest.mark.parametrize("root", CORRECT, ids=lambda path: path.name)
def test_picture_of_a_correct_program_is_its_memory_in_many_games(root):
    assert_all_true(root, range(2, 12))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["deleted_first", "versions_begin_again"])
def test_wrong_program_has_no_false_shard_or_confirmed_key(name, tmp_path):
    assert_confirmed_parts_true(mutant_root(f"{LAB}/{name}", tmp_path), [3])


@pytest.mark.slow
@pytest.mark.nightly
@pytest.mark.parametrize("name", MUTANTS)
def test_no_mutant_has_a_false_shard_or_confirmed_key(name, tmp_path):
    assert_confirmed_parts_true(mutant_root(f"{LAB}/{name}", tmp_path), [3])


@pytest.mark.slow
@pytest.mark.parametrize("step", ["9", "10", "11"])
def test_half_written_program_has_no_false_shard_or_confirmed_key(step, tmp_path):
    assert_confirmed_parts_true(write_program(LAB, step, tmp_path), [3])


def test_missing_key_and_rejected_put_draw_nothing():
    recording = play(LAB, [GET, WAIT, ("put", "c1", "x", "a", 3), WAIT])
    assert grid(recording)["A"] == dict.fromkeys(range(SHARDS), "")


def test_shard_is_frozen_installed_and_confirmed():
    def column(*more):
        shown = grid(play(LAB, [PUT, WAIT, JOIN, *more]))
        return [shown[row].get(shard_of("z")) for row in ("config", "A", "B")]

    assert column(UNTIL_FROZEN) == ["A→B", "❄ z", None]
    assert column(UNTIL_FROZEN, ("wait", 0.012)) == ["A→B", "❄ z", "z?"]
    assert column(WAIT) == ["B", None, "z?"]
    assert column(WAIT, GET, WAIT) == ["B", None, "z"]


def test_shard_that_a_group_serves_while_frozen_is_unconfirmed(tmp_path):
    root = mutant_root(f"{LAB}/copied_and_switched", tmp_path)
    recording = play(LAB, [PUT, WAIT, JOIN, UNTIL_FROZEN, CRASH, GET, WAIT], root)
    assert rows(recording, "shard")["A"][-1].look == "unconfirmed"


def test_shard_that_its_owner_rejects_is_unconfirmed(tmp_path):
    root = mutant_root(f"{LAB}/one_away_all_away", tmp_path)
    recording = play(LAB, [JOIN, UNTIL_FROZEN, CRASH, ("get", "c1", "x"), ("wait", 0.1)], root)
    assert rows(recording, "shard")["A"][shard_of("x")].look == "unconfirmed"


def test_example_is_narrated_and_labeled():
    recording = play(LAB, game_of(LAB).EXAMPLE)
    assert reached(recording) == {"wrong-group"}
    assert said(recording)[2:9] == [
        "The mover starts join(B)",
        "Configuration 2 moves 6 shards from A to B",
        "A freezes shards 6-11",
        "B installs shards 6-11",
        "A deletes shards 6-11",
        "Configuration 2 is stored as complete",
        "The mover's join(B) returns",
    ]
    labels = {each.text for each in recording.labels}
    assert {"freeze 11", "state 11", "install 11", "delete 11", "WrongGroup"} <= labels
    assert listed_messages(recording)[0] == "p1 → store get the configuration"


@pytest.mark.parametrize("root", CORRECT, ids=lambda path: path.name)
def test_first_goal_is_reached_with_the_default_fields(root):
    get, put = actors(play(LAB, [], root))["c1"].buttons
    get, put = ((each.move, "c1", *(field.default for field in each.fields)) for each in (get, put))
    assert reached(play(LAB, [put, WAIT, JOIN, WAIT, get, WAIT], root)) == {"wrong-group"}


def test_every_goal_can_be_reached():
    assert not reached(play(LAB, []))
    put, get = ("put", "c1", "x", "a"), ("get", "c1", "x")
    moves = [put, WAIT, JOIN, ("wait", 0.04), CRASH, RESTART, WAIT, ("leave", "A"), WAIT, get, WAIT]
    recording = play(LAB, moves)
    assert recording.stop is None
    assert reached(recording) == {"wrong-group", "mover-crash"}
    assert actors(recording)["B"].status == "member"
    assert grid(recording)["B"] == dict.fromkeys(range(SHARDS), "") | {3: "x"}


@pytest.mark.parametrize(
    "moves",
    [
        [GET, WAIT, JOIN, WAIT, GET],  # WrongGroup for a key that was never put
        [PUT, WAIT, JOIN, WAIT, PUT],
        [PUT, WAIT, JOIN, WAIT, ("get", "c2", "z")],  # c2 goes straight to B
        [JOIN, CRASH, WAIT, RESTART],
        [JOIN, WAIT, CRASH, RESTART],
        [JOIN, UNTIL_FROZEN, CRASH],
        [JOIN, UNTIL_FROZEN, RESTART],
    ],
)
def test_near_miss_reaches_no_goal(moves):
    assert not reached(play(LAB, [*moves, WAIT]))


def test_every_move_is_narrated():
    moves = [("leave", "A"), JOIN, ("join", "C"), CRASH, CRASH, JOIN, RESTART]
    recording = play(LAB, moves)
    assert all(
        any(m.begin <= line.time < m.end for line in recording.narration) for m in recording.marks
    )


def test_stub_is_named_without_a_traceback():
    stop = play(LAB, game_of(LAB).EXAMPLE, GIVEN).stop
    assert (stop.kind, stop.report) == ("stub", "")
    assert stop.headline.startswith("Not written yet: ")


@pytest.mark.slow
def test_saved_test_fails_only_on_the_mutant(tmp_path):
    root, put = mutant_root(f"{LAB}/versions_begin_again", tmp_path), ("put", "c1", "x", "a")
    moves = [put, put, WAIT, JOIN, ("leave", "A"), WAIT, ("get", "c2", "x"), WAIT]
    assert "observed" in play(LAB, moves, root).stop.report
    assert play(LAB, moves).stop is None
    assert verdicts_of_saved_test(LAB, moves, root, SOLUTIONS) == [Verdict.FAIL, Verdict.PASS]
