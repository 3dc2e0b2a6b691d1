"""Raft's game draws true logs, stops when an applied command is lost, and narrates each change."""

import shutil
import subprocess
import sys

import msgspec
import pytest

from autograder.play.replay import Question, answer, game_of
from autograder.suites.raft import requirements as req
from autograder.testing import GIVEN, Verdict, run_test
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import NEXT, WAIT, actors, listed_messages, mutant_root, play, rows, said
from tests.play.raft_games import Comparison, random_game, run_script
from tests.steps.programs import write_program

SERVERS = "n1", "n2", "n3"  # with the first seed, n3 wins the first election of our solution
COMMITTED = [WAIT, ("submit", "n3", "zebra"), WAIT]
BLACKOUT = [*(("crash", each) for each in SERVERS), *(("restart", each) for each in SERVERS)]
OTHERS = sorted(DESIGNS.glob("raft_*"))
SAVE_WRONGLY = (
    "log_is_not_stored",
    "leader_stores_nothing",
    "deleted_in_memory_alone",
    "overwritten_entries_return",
    "term_is_not_stored",
    "snapshot_in_memory",
    "snapshot_is_not_restored",
    "compact_does_nothing",
)
HALF_WRITTEN = {
    "3A.4": ("submit", "snapshots"),
    "3B.4": ("snapshots",),
    "3B.9": ("snapshots",),
    "3C.1": ("snapshots",),
    "3D.3": (),
}
SWEEPS = pytest.mark.parametrize(
    "seeds", [range(4, 6), pytest.param(range(24), marks=pytest.mark.nightly)], ids=["few", "many"]
)


def log_of(recording, server):
    return [f"{e.column} {e.note} {e.text}" for e in rows(recording, "log")[server]]


def unconfirmed(recording, server):
    return [e.text for e in rows(recording, "log")[server] if "unconfirmed" in e.look]


def test_recording_grows_in_proportion_to_the_log():
    def size(commands):
        moves = [("submit", "n3", "a"), ("wait", 0.02)] * commands
        return len(msgspec.json.encode(play("raft", [WAIT, *moves]).rows))

    assert size(40) < 2.2 * size(20)


def test_no_op_is_dashed_until_it_is_committed():
    recording = play("raft", [WAIT])
    [won] = (each.time for each in recording.narration if "wins" in each.text)
    assert "open" in rows(recording, "log", won + 1_000)["n3"][0].look
    assert ["open" in chips[0].look for chips in rows(recording, "log").values()] == [False] * 3


def test_message_that_outruns_an_isolation_is_explained():
    route, submit = ("n3", "n1", "append_entries"), ("submit", "n3", "a")
    moves = [WAIT, submit, ("hold_message", *route), ("isolate", "n1"), ("release_message", *route)]
    assert said(play("raft", moves))[-3:] == [
        "That does not stop the messages that are already on their way",
        "The message from n3 to n1 is released",
        "It was sent before n1 was cut off, so it still gets through",
    ]


def run_saved_test(moves, root, host="inline", **options):
    source = answer(Question("raft", moves, options=options, wants="test"), root).text
    exec(source, module := {"__name__": "test_my_game"})
    return run_test(module["test_my_game"], root, seed=1, host=host)


# ---- the picture and the narration ---------------------------------------------------------------


def test_example_tells_its_story():
    recording = play("raft", game_of("raft").EXAMPLE)
    story = iter(said(recording))
    assert all(
        sentence in story
        for sentence in [
            "n3 times out and asks for votes in term 1",
            "n1 and n2 vote for n3",
            "n3 wins term 1",
            "n3 accepts a as entry 2",
            "n1 and n2 store a",
            "n3 applies a",
            "n3 crashes",
            "n1 wins term 2",
            "n1 applies b",
            "n3 restarts from its disk",
            "n3 applies a and b",
        ]
    )
    assert log_of(recording, "n3") == ["1 t1 ∅", "2 t1 a", "3 t2 ∅", "4 t2 b"]
    assert {"a", "b", "vote?", "yes"} <= {each.text for each in recording.labels}
    assert not any("heartbeat" in each for each in listed_messages(play("raft", COMMITTED)))


def test_election_is_shown_message_by_message():
    recordings = [play("raft", [NEXT] * n) for n in range(3)]
    shown = [(actors(e)["n3"].status, actors(e)["n3"].note, log_of(e, "n3")) for e in recordings]
    assert shown == [
        ("follower", "term 0", []),
        ("candidate", "term 1", []),
        ("leader", "term 1", ["1 t1 ∅"]),
    ]


def test_stale_leader_steps_down_and_is_overwritten():
    recording = play("raft", [*COMMITTED, ("isolate", "n3"), ("submit", "n3", "b"), WAIT])
    assert actors(recording)["n3"].status == "leader, isolated"
    assert "open" in rows(recording, "log")["n3"][-1].look
    recording = play("raft", [*recording.moves, ("heal", "n3"), WAIT])
    assert (actors(recording)["n3"].status, actors(recording)["n3"].note) == ("follower", "term 2")
    assert log_of(recording, "n3") == ["1 t1 ∅", "2 t1 zebra", "3 t2 ∅"]
    assert {"n3 steps down", "n3's entry 3 (b) is overwritten"} <= {*said(recording)}


def test_snapshot_is_one_chip():
    moves = [WAIT, *(("submit", "n3", each) for each in "abcd"), WAIT]
    recording = play("raft", moves, snapshots=True)
    snapshot, entry = rows(recording, "log")["n1"]
    assert (snapshot.column, snapshot.span, entry.column, entry.text) == (1, 4, 5, "d")
    assert "n3 takes a snapshot up to index 4" in said(recording)
    assert len(rows(play("raft", moves), "log")["n1"]) == 5


@pytest.mark.parametrize(
    ("moves", "sentence"),
    [
        ([("submit", "n1", "a")], "n1 refuses the command, because it is not the leader"),
        ([("crash", "n1"), ("submit", "n1", "a")], "n1 is down, so it receives no command"),
        ([("time_out", "n1")], "n1 times out and asks for votes in term 2"),
        ([("time_out", "n3")], "n3 is the leader, so it cannot time out"),
        ([("crash", "n1"), ("time_out", "n1")], "n1 is down, so it cannot time out"),
        ([("crash", "n1"), ("crash", "n1")], "n1 is down already"),
        ([("isolate", "n1"), ("isolate", "n1")], "n1 is cut off already"),
        ([("heal", "n1")], "n1 is connected already"),
    ],
)
def test_every_move_is_narrated(moves, sentence):
    assert said(play("raft", [WAIT, *moves]))[-1] == sentence


@pytest.mark.parametrize("clock", ["monotonic", "time"])
def test_time_out_advances_every_clock(clock, tmp_path):
    root = shutil.copytree(DESIGNS / "raft_in_one_file", tmp_path / "labs")
    text = (root / "raft/raft.py").read_text()
    text = text.replace("asyncio.get_running_loop().time()", f"time.{clock}()")
    (root / "raft/raft.py").write_text(f"import time\n{text}")
    assert said(play("raft", [("time_out", "n1")], root)) == [
        "n1 times out and asks for votes in term 1"
    ]


def test_absurd_index_gets_no_column(tmp_path):
    root = shutil.copytree(SOLUTIONS / "raft", tmp_path / "raft").parent
    text = (root / "raft/raft.py").read_text()
    (root / "raft/raft.py").write_text(text.replace("Place(self._log.last_index,", "Place(10**9,"))
    assert log_of(play("raft", COMMITTED, root), "n3") == ["1 t1 ∅", "2 t1 zebra"]


def test_many_time_outs_are_no_livelock():
    recording = play("raft", [("isolate", "n1"), *[("time_out", "n1")] * 110])
    assert (recording.stop, actors(recording)["n1"].note) == (None, "term 110")


def test_stub_is_named_without_a_traceback():
    stop = play("raft", game_of("raft").EXAMPLE, GIVEN).stop
    assert stop.headline.startswith("Not written yet: ")


def test_raft_with_only_elections_can_fail_over():
    root, moves = DESIGNS / "elections_alone", [WAIT, WAIT]

    def leaders():
        return [id for id, e in actors(play("raft", moves, root)).items() if e.status == "leader"]

    [first] = leaders()
    moves += [("crash", first), WAIT, WAIT]
    [second] = leaders()
    assert first != second


@pytest.mark.parametrize("root", OTHERS, ids=lambda path: path.name)
def test_other_rafts_show_their_leader_and_entries(root):
    recording = play("raft", [("wait", 4), *(("submit", n, "go") for n in SERVERS), WAIT], root)
    roles = sorted(each.status for each in actors(recording).values())
    assert roles == ["follower", "follower", "leader"]
    assert {chips[-1].text for chips in rows(recording, "log").values()} == {"go"}


# ---- crashes -------------------------------------------------------------------------------------

RESTARTED = [*COMMITTED, ("isolate", "n1"), ("crash", "n1"), ("restart", "n1"), ("wait", 0.1)]


@pytest.mark.parametrize("proof", [[("heal", "n1"), ("wait", 0.15)], [("time_out", "n1")]])
def test_entries_are_unconfirmed_until_a_message_confirms_them(proof):
    recording = play("raft", RESTARTED)
    assert unconfirmed(recording, "n1") == ["∅", "zebra"]
    assert "unconfirmed" in rows(recording, "log")["n1"][-1].title
    recording = play("raft", [*RESTARTED, *proof])
    assert (unconfirmed(recording, "n1"), log_of(recording, "n1")) == ([], ["1 t1 ∅", "2 t1 zebra"])


def test_entries_vanish_when_the_server_shows_that_it_lacks_them(tmp_path):
    root = mutant_root("raft/log_is_not_stored", tmp_path)
    assert unconfirmed(play("raft", RESTARTED, root), "n1") == ["∅", "zebra"]
    recording = play("raft", [*RESTARTED, ("time_out", "n1")], root)
    assert log_of(recording, "n1") == []
    assert "n1 has lost zebra in its crash" in said(recording)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("mutant", "moves", "requirement"),
    [
        ("log_is_not_stored", [*COMMITTED, *BLACKOUT, WAIT], req.SAVES_ENTRIES),
        (
            "committed_at_once",
            [WAIT, ("isolate", "n3"), ("submit", "n3", "a"), WAIT],
            req.COMMITS_BY_MAJORITY,
        ),
        (
            "no_restriction",
            [WAIT, ("isolate", "n1"), *COMMITTED[1:], ("heal", "n1"), ("time_out", "n1"), WAIT],
            req.LEADER_HAS_COMMITTED,
        ),
    ],
)
def test_lost_command_stops_the_game_and_its_saved_test(mutant, moves, requirement, tmp_path):
    root = mutant_root(f"raft/{mutant}", tmp_path)
    stop = play("raft", moves, root).stop
    assert stop.headline.endswith("a safety rule is broken.")
    assert "observed" in stop.report
    outcome = run_saved_test(moves, root)
    assert (outcome.verdict, outcome.failure.expected) == (Verdict.FAIL, requirement.expected)
    assert play("raft", moves).stop is None
    assert run_saved_test(moves, SOLUTIONS).verdict is Verdict.PASS


def test_picture_shows_the_violation(tmp_path):
    root = mutant_root("raft/committed_at_once", tmp_path)
    recording = play("raft", [WAIT, ("isolate", "n3"), ("submit", "n3", "a"), WAIT], root)
    applied = [
        e.text for chips in rows(recording, "log").values() for e in chips if "done" in e.look
    ]
    assert applied == ["a"]


def test_held_request_may_overwrite_an_entry_that_is_applied_elsewhere():
    """n2 has a, which the others later commit. A held request from term 2 then deletes it for a while."""

    async def script(game, director):
        async def make(*moves):
            for move in moves:
                await director.move(*move)

        async def settle(intercept):
            """Let 50 ms pass, and make the move that `intercept` returns for each new message."""
            for _ in range(25):
                for each in game.in_flight.messages():
                    if not game.in_flight.is_held(each) and (name := intercept(each)):
                        route = each.src, each.dest, each.type
                        same = [
                            m for m in game.in_flight.messages() if (m.src, m.dest, m.type) == route
                        ]
                        await make((name, *route, same.index(each)))
                await make(("wait", 0.002))

        def entries(message):
            return message.type == "append_entries"

        await make(("time_out", "n1"), ("wait", 0.05), ("submit", "n1", "a"))
        await settle(lambda m: entries(m) and m.dest != "n2" and "drop_message")
        await make(("isolate", "n1"), ("time_out", "n5"))
        await settle(
            lambda m: entries(m) and ("hold_message" if m.dest == "n2" else "drop_message")
        )
        await make(("isolate", "n5"), ("isolate", "n2"), ("heal", "n1"), ("wait", 0.11))
        await make(("time_out", "n1"), ("wait", 0.05))
        assert game.observer.servers["n1"].log.applied == 2
        await make(("release_message", "n5", "n2", "append_entries"), ("wait", 0.02))

    recording, outcome = run_script(script, SOLUTIONS, servers=5)
    assert outcome.verdict is Verdict.PASS, outcome.seen
    assert "n2's entry 2 (a) is overwritten" in said(recording)


@pytest.mark.slow
def test_pytest_runs_a_saved_test_with_the_seed_of_its_game(tmp_path):
    root = mutant_root("raft/committed_at_once", tmp_path)
    moves = [WAIT, *(("submit", server, "a") for server in SERVERS)]
    saved = answer(Question("raft", moves, seed=77, wants="test"), root)
    (root / "raft/test_my_game.py").write_text(saved.text)
    command = [sys.executable, "-m", "pytest", "labs/raft/test_my_game.py", "--seeds", "1"]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert run.returncode == 1, run.stdout + run.stderr
    assert "--seed 77" in run.stdout


# ---- random games --------------------------------------------------------------------------------


def compare(root, seeds, without=()):
    """Return the outcomes of random games, none of which may have a false picture."""
    comparison = Comparison()
    outcomes = [random_game(root, seed, comparison, without=without) for seed in seeds]
    print(f"{comparison.pictures} pictures, of which {comparison.incomplete} omit an entry")
    assert comparison.errors == []
    assert comparison.pictures > 20 * len(seeds)
    assert Verdict.UNKNOWN not in {each.verdict for each in outcomes}
    return outcomes, comparison


@pytest.mark.slow
@SWEEPS
@pytest.mark.parametrize("root", [SOLUTIONS, *OTHERS], ids=lambda path: path.name)
def test_correct_raft_is_drawn_truly_and_never_stopped(root, seeds):
    outcomes, comparison = compare(root, seeds)
    assert [each.seen for each in outcomes if each.verdict is not Verdict.PASS] == []
    assert comparison.incomplete < comparison.pictures / 100


@pytest.mark.slow
@SWEEPS
@pytest.mark.parametrize("mutant", SAVE_WRONGLY)
def test_raft_that_saves_wrongly_is_drawn_truly(mutant, seeds, tmp_path):
    compare(mutant_root(f"raft/{mutant}", tmp_path), seeds)


@pytest.mark.slow
@SWEEPS
@pytest.mark.parametrize("step", HALF_WRITTEN)
def test_half_written_raft_is_drawn_truly(step, seeds, tmp_path):
    compare(write_program("raft", step, tmp_path), seeds, HALF_WRITTEN[step])
