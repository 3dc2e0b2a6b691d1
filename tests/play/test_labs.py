"""Each lab's game shows its state, lets a player reach its goals, and exposes a typical bug."""

import subprocess
import sys

import pytest

from autograder.play.replay import game_of, playable_labs
from autograder.play.screen import static_html
from autograder.testing import GIVEN, Verdict, run_test
from tests.mutants.mutants import DESIGNS, SOLUTIONS
from tests.play.games import NEXT, WAIT, mutant_root, screen_of, text_of

pytestmark = pytest.mark.slow
PUT, GET = ("put", "c1", "x", "a"), ("get", "c2", "x")
# fmt: off
WINNING = {
    "mapreduce": [
        WAIT, ("kill", "w1"), ("pause", "w2"), ("add_worker",), ("wait", 15), ("resume", "w2"), ("wait", 9),
    ],
    "kv": [("lose_reply", "c1"), PUT, ("put", "c2", "x", "b"), WAIT, GET, WAIT],
    "lock": [
        ("lose_reply", "c1"), ("acquire", "c1"), ("acquire", "c2"), WAIT, ("release", "c1"), WAIT,
        ("crash", "c2"), ("acquire", "c3"), ("wait", 20),
    ],
    "raft": [
        WAIT, ("submit", "n3", "a"), WAIT, ("isolate", "n3"), ("submit", "n3", "b"), WAIT,
        ("heal", "n3"), WAIT,
    ],
    "replicated": [
        PUT, WAIT, ("crash", "n3"), ("crash", "n2"), GET, ("wait", 70), ("restart", "n2"), ("wait", 9),
    ],
    "shards": [
        PUT, WAIT, ("join", "B"), ("wait", 0.04), ("crash_mover",), ("restart_mover",), WAIT,
        ("leave", "A"), WAIT, ("get", "c1", "x"), WAIT,
    ],
}
BUGS = {
    "mapreduce/done_when_given": [WAIT, ("kill", "w1"), ("wait", 20)],
    "mapreduce/output_written_in_place": [("wait", 4.5), ("kill", "w1"), ("wait", 20)],
    "kv/retry_without_maybe": [("lose_reply", "c1"), PUT, WAIT],
    "lock/maybe_taken_for_acquired": [("lose_reply", "c2"), ("acquire", "c1"), ("acquire", "c2"), WAIT],
    "raft/committed_at_once": [WAIT, ("isolate", "n3"), ("submit", "n3", "a"), WAIT],
    "replicated/gets_skip_the_log": [
        GET, WAIT, ("isolate", "n3"), ("wait", 0.3), PUT, ("wait", 0.1), GET, WAIT,
    ],
    "shards/versions_begin_again": [
        PUT, PUT, WAIT, ("join", "B"), ("leave", "A"), WAIT, GET, WAIT,
    ],
}
# fmt: on
FINAL_STATE = {
    "mapreduce": "word counts big 1 fox 3 hen 1 old 2 owl 2 red 3",
    "kv": "x = a, version 1",
    "lock": "c3 waiting in acquire…",
    "raft": "n3 follower in term 2 t1 ∅ t1 a t2 ∅ command",
    "replicated": "c2 get('x') got a, version 1",
    "shards": "B member 0 1 2 3 x 4 5 6 7 8 9 10 11",
}


@pytest.mark.parametrize("lab", playable_labs())
def test_every_goal_can_be_reached(lab):
    assert "Done" not in text_of(screen_of(lab, []), "goals")
    screen = screen_of(lab, WINNING[lab])
    assert not screen.is_over, text_of(screen)
    assert "Try" not in text_of(screen, "goals")
    assert FINAL_STATE[lab] in text_of(screen)


@pytest.mark.parametrize("lab", playable_labs())
def test_stub_is_named_without_a_traceback(lab):
    screen = screen_of(lab, game_of(lab).EXAMPLE, GIVEN)
    assert text_of(screen, "failure").startswith("Not written yet: ")


@pytest.mark.parametrize("mutant", BUGS)
def test_saved_test_fails_only_on_the_mutant(mutant, tmp_path):
    lab, root = mutant.partition("/")[0], mutant_root(mutant, tmp_path)
    screen = screen_of(lab, BUGS[mutant], root)
    assert "observed" in text_of(screen, "failure"), text_of(screen)
    assert not screen_of(lab, screen.moves).is_over
    exec(screen.test, module := {"__name__": "test_my_game"})
    assert run_test(module["test_my_game"], root).verdict is Verdict.FAIL
    assert run_test(module["test_my_game"], SOLUTIONS).verdict is Verdict.PASS


@pytest.mark.parametrize(
    ("mutant", "mark", "times"),
    [
        ("lock/maybe_taken_for_acquired", ">holds the lock<", 2),
        ("raft/committed_at_once", "is-done", 1),
    ],
)
def test_picture_shows_the_violation(mutant, mark, times, tmp_path):
    screen = screen_of(mutant.partition("/")[0], BUGS[mutant], mutant_root(mutant, tmp_path))
    assert static_html(screen.tree).count(mark) == times


def test_pytest_runs_a_saved_test_with_the_seed_of_its_game(tmp_path):
    root = mutant_root("raft/committed_at_once", tmp_path)
    moves = [WAIT, *(("submit", server, "a") for server in ("n1", "n2", "n3"))]
    (root / "raft/test_my_game.py").write_text(screen_of("raft", moves, root, seed=77).test)
    command = [sys.executable, "-m", "pytest", "labs/raft/test_my_game.py", "--seeds", "1"]
    run = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert run.returncode == 1, run.stdout + run.stderr
    assert "--seed 77" in run.stdout


def test_raft_with_only_elections_can_fail_over():
    root, moves = DESIGNS / "elections_alone", [WAIT, WAIT]

    def leaders():
        screen = screen_of("raft", moves, root)
        return [n for n in ("n1", "n2", "n3") if "leader" in text_of(screen, f"{n} state")]

    [first] = leaders()
    moves += [("crash", first), WAIT, WAIT]
    [second] = leaders()
    assert first != second


def test_election_is_shown_message_by_message():
    states = [text_of(screen_of("raft", [NEXT] * n), "n3 state") for n in range(3)]
    assert states == ["follower in term 0", "candidate in term 1", "leader of term 1 t1 ∅"]


@pytest.mark.parametrize("root", sorted(DESIGNS.glob("raft_*")), ids=lambda path: path.name)
def test_other_rafts_show_their_leader_and_entries(root):
    servers = "n1", "n2", "n3"
    screen = screen_of("raft", [("wait", 4), *(("submit", n, "go") for n in servers), WAIT], root)
    states = [text_of(screen, f"{each} state").split() for each in servers]
    assert sorted(words[0] for words in states) == ["follower", "follower", "leader"]
    assert {words[-1] for words in states} == {"go"}


def test_mapreduce_with_other_messages_shows_workers_and_files():
    screen = screen_of("mapreduce", [("wait", 3)], DESIGNS / "mapreduce_pushes_tasks")
    assert "working map a.txt" in text_of(screen)
    assert "mr-1-0 mr-1-1 mr-2-0 mr-2-1" in text_of(screen, "files row")


def test_job_that_never_reassigns_only_waits(tmp_path):
    root = mutant_root("mapreduce/no_reassignment", tmp_path)
    assert not screen_of("mapreduce", [WAIT, ("kill", "w1"), ("wait", 30)], root).is_over
