"""The game of `replicated` shows true logs and values, and reaches a goal only by its own moves."""

import shutil
from collections import Counter

import pytest

from autograder.play.replay import game_of
from autograder.suites.replicated.pictures.commands import Commands
from autograder.suites.support.groups.fake_raft import LogEntry
from autograder.suites.support.pictures.open_requests import Received
from autograder.testing import GIVEN, Verdict
from tests.mutants import mutants
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import WAIT, actors, listed_messages, mutant_root, play, reached, rows, said
from tests.play.store_games import part_of, random_moves, verdicts_of_saved_test, watch
from tests.steps.programs import step_files, write_program

LAB = "replicated"
PUT, GET = ("put", "c1", "x", "a"), ("get", "c2", "x")
CRASH_TWO = ("crash", "n3"), ("crash", "n2")  # n3 is the first leader
CORRECT = [SOLUTIONS, *sorted(DESIGNS.glob("replicated_*"))]
MUTANTS = sorted(path.stem for path in (mutants.HERE / LAB).glob("*.toml"))
ENCODINGS = {  # expressions that encode and decode `command`
    "text": (
        "'|'.join(map(str, command))",
        "[*command.split('|')[:3], *map(int, command.split('|')[3:])]",
    ),
    "json": ("json.dumps(command)", "json.loads(command)"),
    "opaque": ("json.dumps(command).encode().hex()", "json.loads(bytes.fromhex(command))"),
}


def log(recording, server, time=None):
    return [(each.column, each.text) for each in rows(recording, "log", time)[server]]


def values(recording):
    return {
        id: [(c.text, c.look) for c in chips] for id, chips in rows(recording, "values").items()
    }


def with_encoding(name, folder):
    encode, decode = ENCODINGS[name]
    shutil.copytree(SOLUTIONS / LAB, folder / LAB)
    text = (path := folder / LAB / "rsm.py").read_text()
    text = text.replace("_raft.submit(command)", f"_raft.submit({encode})")
    text = text.replace("_machine.do(command)", f"_machine.do({decode})")
    path.write_text(text.replace("import asyncio", "import asyncio, json"))
    return folder


def compare(cluster, picture):
    """Yield a verdict on each server's applied index and on each of its values."""
    for id in ("n1", "n2", "n3"):
        applied, stored = 0, {}
        if (member := cluster.members[id]).running:
            if not member.up:
                continue
            applied = part_of(member, "Ordered")._applied
            entries, *_ = vars(part_of(member, "Store")).values()
            stored = {f"{key}={entry[0]}" for key, entry in entries.items()}
        filled = [each.column for each in picture["log", id] if "done" in each.look.split()]
        is_hidden = not filled and any(c.span >= applied for c in picture["log", id][:1])
        yield "log", is_hidden or max(filled, default=0) == applied
        for chip in picture["values", id]:
            yield chip.look, chip.text in stored
        yield "complete", len(picture["values", id]) == len(stored)


def tally(root, seeds):
    total, verdicts = Counter(), set()
    for seed in seeds:
        verdict, findings = watch(LAB, random_moves(LAB, seed), root, seed, compare)
        total.update(findings)
        verdicts.add(verdict)
    return total, verdicts


def assert_all_true(root, seeds):
    total, verdicts = tally(root, seeds)
    assert verdicts == {Verdict.PASS}
    assert all(is_true for _, is_true in total), total
    assert total["good", True] and total["unconfirmed", True]  # noqa: PT018


def assert_confirmed_parts_true(root, seeds):
    total, _ = tally(root, seeds)
    assert total["log", False] == total["good", False] == 0, total


@pytest.mark.slow
@pytest.mark.parametrize("root", CORRECT, ids=lambda path: path.name)
def test_picture_of_a_correct_program_is_its_memory(root):
    assert_all_true(root, [1])


@pytest.mark.slow
@pytest.mark.nightly
@pytest.mark.parametrize("root", CORRECT, ids=lambda path: path.name)
def test_picture_of_a_correct_program_is_its_memory_in_many_games(root):
    assert_all_true(root, range(2, 22))


@pytest.mark.slow
@pytest.mark.parametrize("name", ["answered_when_submitted", "lazy", "zero_is_a_limit"])
def test_wrong_program_has_no_false_confirmed_value(name, tmp_path):
    assert_confirmed_parts_true(mutant_root(f"{LAB}/{name}", tmp_path), [2])


@pytest.mark.slow
@pytest.mark.nightly
@pytest.mark.parametrize("name", MUTANTS)
def test_no_mutant_has_a_false_confirmed_value(name, tmp_path):
    assert_confirmed_parts_true(mutant_root(f"{LAB}/{name}", tmp_path), [2])


@pytest.mark.slow
@pytest.mark.parametrize("step", step_files(LAB))
def test_half_written_program_has_no_false_confirmed_value(step, tmp_path):
    assert_confirmed_parts_true(write_program(LAB, step, tmp_path), [1])


@pytest.mark.parametrize("design", [*CORRECT, *ENCODINGS], ids=lambda e: getattr(e, "name", e))
def test_log_shows_requests_in_any_format(design, tmp_path):
    root = with_encoding(design, tmp_path) if design in ENCODINGS else design
    recording = play(LAB, [PUT, ("wait", 3), GET, ("wait", 3)], root)
    barrier = ["?"] if root.name == "replicated_one_at_a_time" else []
    for server in ("n1", "n2", "n3"):
        assert [text for _, text in log(recording, server) if text != "∅"] == [
            *barrier,
            "put x=a",
            "get x",
        ]


def test_concurrent_requests_keep_their_own_entries():
    root = DESIGNS / "replicated_one_at_a_time"  # it queues them
    moves = [PUT, WAIT, GET, WAIT, ("put", "c1", "x", "b"), GET, WAIT]
    assert [text for _, text in log(play(LAB, moves, root), "n1")[-2:]] == ["put x=b", "get x"]


@pytest.mark.parametrize(
    ("encoded", "shown"),
    [
        (["put", "x", "a", 1], "put x=a"),
        ({"read": "x"}, "get x"),
        ("get y", "get y"),
        ([["put", "x", "a", 1], ["get", "y"]], "None"),
        (["barrier", 1], "None"),
    ],
)
def test_entry_is_tied_to_one_of_several_waiting_requests_or_to_none(encoded, shown):
    put = {"type": "put", "key": "x", "value": "a", "version": 1}
    bodies = {"type": "get", "key": "x"}, {"type": "get", "key": "y"}, put
    commands, entry = Commands(), LogEntry(1, 1, encoded)
    commands.on_append(entry, [Received(None, body, 0) for body in bodies])
    assert str(commands.of(entry)) == shown


def test_opaque_entry_is_unknown_until_its_reply(tmp_path):
    recording = play(
        LAB, [("isolate", "n3"), PUT, ("wait", 0.1)], with_encoding("opaque", tmp_path)
    )
    assert log(recording, "n3")[-1] == (2, "?")


def test_replication_is_narrated_and_drawn():
    recording = play(LAB, [PUT, WAIT])
    looks = {}
    for line in recording.narration:
        logs = rows(recording, "log", line.time + 400).values()
        looks[line.text] = [chips[-1].look.split()[1:] if chips else None for chips in logs]
    assert looks["n3 appends put x=a at index 2"] == [None, None, ["open"]]
    assert looks["A majority stores index 2: committed"] == [[], [], ["done"]]
    assert looks["n2 applies put x=a"] == [["done"]] * 3
    assert listed_messages(recording)[-2:] == [
        "p1 → n3 put x=a at version 0",
        "n3 → p1 ok, the put is applied",
    ]


def test_only_a_reply_confirms_a_value_and_a_crash_clears_it():
    assert values(play(LAB, [PUT, WAIT, ("crash", "n1")])) == {
        "n1": [],
        "n2": [("x=a", "unconfirmed")],
        "n3": [("x=a", "good")],
    }


def test_rejected_put_is_in_the_log_but_stores_nothing():
    recording = play(LAB, [("put", "c1", "x", "a", 3), WAIT])
    assert log(recording, "n1")[-1] == (2, "put x=a")
    assert not any(values(recording).values())


def test_stale_leader_keeps_its_entry_until_it_is_healed():
    moves = [GET, WAIT, ("isolate", "n3"), ("put", "c2", "x", "a"), ("wait", 3)]
    assert "open" in rows(play(LAB, moves), "log")["n3"][-1].look
    recording = play(LAB, [*moves, ("heal", "n3"), WAIT])
    assert rows(recording, "log")["n3"] == rows(recording, "log")["n1"]
    assert any(each.startswith("n3 discards") for each in said(recording))


def test_long_log_shows_its_end():
    chips = rows(play(LAB, [*[GET] * 15, WAIT]), "log")["n3"]
    assert [(each.column, each.span) for each in chips] == [(1, 6), *((n, 1) for n in range(7, 17))]


def test_every_goal_can_be_reached():
    assert not reached(play(LAB, []))
    recording = play(
        LAB, [PUT, WAIT, *CRASH_TWO, GET, ("wait", 70), ("restart", "n2"), ("wait", 9)]
    )
    assert recording.stop is None
    assert reached(recording) == {"failover", "no-majority"}
    client = actors(recording)["c2"]
    assert (client.status, client.chips[0].text) == ("get('x')", "got a, version 1")


@pytest.mark.parametrize(
    ("moves", "goals"),
    [
        ([PUT, WAIT, ("crash", "n3"), GET], {"failover"}),
        ([PUT, WAIT, ("crash", "n1"), GET], set()),
        ([PUT, WAIT, ("isolate", "n3"), WAIT, GET], set()),
        ([("crash", "n3"), WAIT, PUT, WAIT, GET], set()),
        ([PUT, WAIT, ("crash", "n3"), ("get", "c2", "y")], set()),
        ([*CRASH_TWO, GET, WAIT, ("restart", "n2")], {"no-majority"}),
        ([*CRASH_TWO, GET, ("wait", 0.5), ("restart", "n2")], set()),
        ([*CRASH_TWO, PUT, WAIT, ("restart", "n2")], set()),
        ([*CRASH_TWO, GET, WAIT, ("restart", "n1")], set()),
        ([("crash", "n3"), ("isolate", "n2"), GET, WAIT, ("restart", "n3")], set()),
    ],
)
def test_goal_needs_the_moves_that_it_names(moves, goals):
    assert reached(play(LAB, [*moves, ("wait", 5)])) == goals


def test_example_survives_a_crash():
    assert reached(play(LAB, game_of(LAB).EXAMPLE)) == {"failover"}


def test_stub_is_named_without_a_traceback():
    stop = play(LAB, game_of(LAB).EXAMPLE, GIVEN).stop
    assert (stop.kind, stop.report) == ("stub", "")
    assert stop.headline.startswith("Not written yet: ")


@pytest.mark.slow
def test_saved_test_fails_only_on_the_mutant(tmp_path):
    root = mutant_root(f"{LAB}/gets_skip_the_log", tmp_path)
    moves = [GET, WAIT, ("isolate", "n3"), ("wait", 0.3), PUT, ("wait", 0.1), GET, WAIT]
    assert "observed" in play(LAB, moves, root).stop.report
    assert play(LAB, moves).stop is None
    assert verdicts_of_saved_test(LAB, moves, root, SOLUTIONS) == [Verdict.FAIL, Verdict.PASS]
