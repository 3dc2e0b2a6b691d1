"""Raft's goals are reached by what they name and by nothing less, and Show me finds their moves."""

import re

import pytest

from autograder.play.replay import Question, demonstrate, game_of
from autograder.suites.raft import requirements as req
from autograder.testing import Verdict
from tests.mutants.mutants import SOLUTIONS
from tests.play.games import NEXT, WAIT, mutant_root, play, reached, rows, said
from tests.play.test_raft import OTHERS, run_saved_test
from tests.steps.programs import write_program

CHALLENGES = "stale-leader", "split-vote", "snapshot", "figure-8"
THREE_COMMANDS = [("submit", "n3", each) for each in "abc"]
STRANDED = [("isolate", "n3"), ("submit", "n3", "a")]
TIE = [("time_out", "n1"), ("time_out", "n2")]


def show(goal, root=SOLUTIONS):
    return demonstrate(Question("raft", subject=goal), root)


@pytest.mark.parametrize(
    ("moves", "goals"),
    [
        ([], set()),
        ([("crash", "n3")], {"failover"}),
        ([("isolate", "n3")], {"failover"}),
        ([("crash", "n1")], set()),
        ([("time_out", "n1")], set()),
        ([("isolate", "n3"), ("heal", "n3"), ("time_out", "n1")], set()),
        ([("submit", "n3", "a")], {"commit"}),
        ([("submit", "n1", "a")], set()),
        # A stale leader, then one without a command, one that is not healed, and one that has crashed.
        (
            [*STRANDED, WAIT, ("heal", "n3")],
            {"failover", "stale-leader"},
        ),
        ([("isolate", "n3"), WAIT, ("heal", "n3")], {"failover"}),
        (STRANDED, {"failover"}),
        (
            [*STRANDED, ("crash", "n3"), WAIT, ("heal", "n3"), ("restart", "n3")],
            {"failover"},
        ),
        # A split vote, then a tie that the third server breaks, and one between isolated servers.
        ([("crash", "n3"), *TIE], {"failover", "split-vote"}),
        (TIE, set()),
        ([("isolate", "n1"), ("isolate", "n2"), *TIE, WAIT, ("heal", "n1")], set()),
    ],
)
def test_goal_needs_what_it_names(moves, goals):
    recording = play("raft", [WAIT, *moves, WAIT, WAIT])
    assert (reached(recording), recording.stop) == (goals, None)


def test_waiting_earns_nothing_from_a_raft_that_ignores_heartbeats(tmp_path):
    recording = play("raft", [("wait", 4)], mutant_root("raft/heartbeats_do_not_count", tmp_path))
    assert len({each.split()[0] for each in said(recording) if " wins " in each}) > 1
    assert "failover" not in reached(recording)


def test_applied_no_op_is_no_command(tmp_path):
    assert reached(play("raft", [WAIT], mutant_root("raft/no_op_is_applied", tmp_path))) == set()


@pytest.mark.parametrize(
    ("moves", "is_reached"),
    [
        ([("crash", "n1"), *THREE_COMMANDS, WAIT, ("restart", "n1")], True),
        ([("isolate", "n1"), *THREE_COMMANDS, WAIT, ("heal", "n1")], True),
        ([("crash", "n1"), *THREE_COMMANDS[1:], WAIT, ("restart", "n1")], False),
        ([*THREE_COMMANDS, WAIT, ("crash", "n1"), ("restart", "n1")], False),
    ],
)
def test_snapshot_must_come_from_the_leader(moves, is_reached):
    recording = play("raft", [WAIT, *moves, WAIT, WAIT], snapshots=True)
    assert ("snapshot" in reached(recording)) == is_reached
    assert ("n1 installs a snapshot up to index 4" in said(recording)) == is_reached


def test_figure_8_overwrites_an_entry_that_a_majority_had():
    recording = show("figure-8")
    [time] = (each.time for each in recording.narration if each.text.startswith("A majority has"))

    def holders(time):
        return sum(any(e.text == "a" for e in log) for log in rows(recording, "log", time).values())

    assert (holders(time + 2000), holders(None)) == (3, 0)
    assert any(each.endswith("because entry 2 does not match") for each in said(recording))
    assert not any(re.search("appl(y|ies) a$", each) for each in said(recording))


def test_figure_8_needs_the_majority_and_the_overwriting():
    moves = show("figure-8").moves
    isolations = [n for n, move in enumerate(moves) if move[0] == "isolate"]
    _, s1 = moves[isolations[0]]
    # S1 stays connected in stage (c), and so commits its entry.
    committed = play("raft", [*moves[: isolations[-1]], WAIT, WAIT], servers=5)
    assert {"commit", "figure-8"} & reached(committed) == {"commit"}
    # Without stage (c), only a minority has the entry when it is overwritten.
    stages_a_and_b = moves[: moves.index(("heal", s1))]
    minority = play("raft", [*stages_a_and_b, ("heal", moves[isolations[1]][1]), WAIT], servers=5)
    assert any("(a) is overwritten" in each for each in said(minority))
    assert "figure-8" not in reached(minority)


def test_entry_that_reached_a_majority_in_its_own_term_is_no_figure_8(tmp_path):
    moves = [WAIT, ("isolate", "n1"), ("submit", "n3", "a"), ("crash", "n3"), NEXT, NEXT]
    moves += [("heal", "n1"), ("time_out", "n1"), WAIT]
    recording = play("raft", moves, mutant_root("raft/no_restriction", tmp_path))
    assert "n2's entry 2 (a) is overwritten" in said(recording)
    assert "figure-8" not in reached(recording)


def test_report_on_a_leader_without_an_applied_command_quotes_its_voter(tmp_path):
    raft = mutant_root("raft/no_restriction", tmp_path) / "raft/raft.py"
    raft.write_text(raft.read_text("utf-8").replace("self.submit(None)", "pass"), "utf-8")
    moves = [WAIT, ("isolate", "n1"), ("submit", "n3", "a"), WAIT, ("crash", "n3"), ("heal", "n1")]
    report = play("raft", [*moves, ("time_out", "n1"), WAIT], raft.parents[1]).stop.report
    assert ("n1 won term" in report, "n2 ran " in report, "n1 ran " in report) == (
        True,
        True,
        False,
    )


@pytest.mark.slow
def test_figure_8_exposes_a_leader_that_counts_old_terms(tmp_path):
    root = mutant_root("raft/old_terms_are_counted", tmp_path)
    recording = show("figure-8", root)
    assert recording.stop.headline.endswith("a safety rule is broken.")
    assert "figure-8" not in reached(recording)
    assert "n4 ran _advance_commit_index" in recording.stop.report
    assert "n5 ran" not in recording.stop.report, "the winner is innocent"
    outcome = run_saved_test(recording.moves, root, "process", servers=5)
    assert outcome.failure.expected == req.COMMITS_OWN_TERM.expected
    assert run_saved_test(recording.moves, SOLUTIONS, servers=5).verdict is Verdict.PASS


@pytest.mark.slow
@pytest.mark.parametrize("root", [SOLUTIONS, *OTHERS], ids=lambda path: path.name)
def test_show_me_reaches_every_challenge(root):
    for goal in CHALLENGES:
        recording = show(goal, root)
        assert (goal in reached(recording), recording.stop) == (True, None), recording.notice


@pytest.mark.parametrize(
    ("step", "goal"),
    [("3A.4", "split-vote"), ("3B.6", "figure-8"), ("3B.6", "stale-leader"), ("3D.3", "snapshot")],
)
def test_show_me_works_from_the_step_that_the_lab_names(step, goal, tmp_path):
    recording = show(goal, write_program("raft", step, tmp_path))
    assert (goal in reached(recording), recording.stop) == (True, None), recording.notice


@pytest.mark.slow
def test_show_me_names_the_event_that_it_missed(tmp_path):
    recording = show("snapshot", mutant_root("raft/compact_does_nothing", tmp_path))
    assert re.search(r"in vain until n\d installs the leader's snapshot\.", recording.notice)


def test_book_links_to_every_challenge_from_a_chapter_and_a_step():
    assert [each.id for each in game_of("raft").GOALS if each.script] == [*CHALLENGES]
    pages = sorted((SOLUTIONS.parent / "book").glob("raft*.md"))
    for is_lab in False, True:
        texts = [e.read_text(encoding="utf-8") for e in pages if e.stem.endswith("_lab") == is_lab]
        assert {*re.findall(r'workspace-raft\.html\?play=([^"]+)', "".join(texts))} == {*CHALLENGES}
