"""A bug in a replica group cites its own rule, even in a test of another rule."""

from __future__ import annotations

import pytest

from autograder.testing import suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, apply
from tests.suites.test_own_layers import RSM, edited, stored

APPLY = "        future = self._waiting.get(place) or"
FOLLOWER_SKIPS = edited(
    RSM, APPLY, f"        if not self._raft.leads:\n            return\n{APPLY}"
)
DROPS_ERRORS = edited(RSM, "future.set_exception(rejection)", "return")


@pytest.mark.parametrize(
    ("mutant", "test", "rule"),
    [
        (stored("replicated/answered_when_submitted"), "another_command_at_its_index", "1"),
        (stored("replicated/known_by_index"), "another_command_at_its_index", "2"),
        (DROPS_ERRORS, "follower_does_nothing", "5"),
        (FOLLOWER_SKIPS, "snapshot_takes_the_place_of_all", "Linearizability"),
        (stored("shards/copied_and_switched"), "shard_travels_back_and_forth", "2"),
    ],
)
def test_the_rule_depends_on_the_bug_and_not_on_the_test(mutant, test, rule, tmp_path):
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    outcome = run_on(root, suite_of(mutant.lab)[f"test_{test}"], USUAL_SEED, host="inline")
    assert outcome.failure.rule.key == rule, outcome.seen
    assert outcome.failure.at_fault
