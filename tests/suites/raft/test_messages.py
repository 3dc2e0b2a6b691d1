"""A Raft failure states the facts that tell similar bugs apart."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from autograder.testing import suite_of
from tests.mutants.mutants import SOLUTIONS, all_mutants, apply
from tests.mutants.runner import HybridRunner


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("name", "test", "fact"),
    [
        ("longest_log_wins", "test_log_survives", "RequestVote named entry 3 of term 200"),
        ("commands_wait_for_heartbeats", "test_low_latency", "first sent to n2"),
        ("snapshot_drops_the_term", "test_snapshot_changes_no_vote", "n1 ran compact(10"),
        ("gives_up_on_a_full_disk", "test_follower_without_room", "n3 last replied with an error"),
        ("rejected_votes_count", "test_majority_elects", "vote_granted=False"),
        ("place_has_the_present_term", "test_rules_after_a_restart", "[during the test's setup]"),
        ("votes_once_for_good", "test_full_disk", "[with free disk space]"),
        ("no_op_is_applied", "test_majority_commits", "with the command None"),
        ("candidate_claims_its_new_term", "test_conflicts_are_overwritten", "accepted a heartbeat"),
        ("matches_kept_from_an_earlier_term", "test_answers_of_an_old_term", "arrived before n1"),
        ("old_answers_count", "test_answers_of_an_old_term", "arrived after n1"),
        ("acknowledged_snapshot_is_resent", "test_leader_sends_a_snapshot", "the same snapshot"),
        ("lazy", "test_log_that_lags_is_found_quickly", "the same request 55 times"),
        ("zero_is_not_applied", "test_unusual_values", "never applied entry"),
    ],
)
def test_a_failure_states_its_evidence(name: str, test: str, fact: str, tmp_path: Path) -> None:
    [mutant] = (each for each in all_mutants() if str(each) == f"raft/{name}")
    root = apply(mutant, SOLUTIONS, tmp_path / name)
    with closing(HybridRunner(tmp_path, None)) as runner:
        assert fact in runner.run(suite_of("raft", optional=True)[test], 1, root, inline=True).seen
