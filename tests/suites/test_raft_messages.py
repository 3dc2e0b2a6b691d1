"""A Raft failure states the facts that tell similar bugs apart."""

from __future__ import annotations

from contextlib import closing
from pathlib import Path

import pytest

from autograder.testing import suite_of
from tests.mutants.mutants import SOLUTIONS, all_mutants, apply
from tests.mutants.runner import HybridRunner


@pytest.mark.parametrize(
    ("name", "test", "fact"),
    [
        ("longest_log_wins", "test_log_survives", "n1 still had its entry"),
        ("commands_wait_for_heartbeats", "test_commands_do_not_wait", "first sent to n2"),
        ("snapshot_drops_the_term", "test_snapshot_changes_no_vote", "n1 saved a snapshot"),
        ("gives_up_on_a_full_disk", "test_follower_without_room", "The last request to n3"),
    ],
)
def test_a_failure_states_its_evidence(name: str, test: str, fact: str, tmp_path: Path) -> None:
    [mutant] = (each for each in all_mutants() if str(each) == f"raft/{name}")
    root = apply(mutant, SOLUTIONS, tmp_path / name)
    with closing(HybridRunner(tmp_path, None)) as runner:
        assert fact in runner.run(suite_of("raft")[test], 1, root, inline=True).seen
