"""A mutant's failure is minimized to a short run that the reference solution passes."""

from __future__ import annotations

import math
from pathlib import Path

import pytest

from autograder.base.verdict import Verdict
from autograder.cluster.replay import FaultReplay
from autograder.cluster.runner.outcome import shortest_failure
from autograder.cluster.runner.runs import seeds_for
from autograder.cluster.shrinking import search
from autograder.cluster.shrinking.same_failure import same_failure
from autograder.cluster.shrinking.shrinker import Shrinker
from autograder.testing import suite_of
from tests.helpers import runner
from tests.mutants.mutants import HERE, SOLUTIONS, apply, read

# For each mutant: a test that it fails, and the maximum number of messages in the minimized run.
SMALLER = {
    "kv/retry_without_maybe": ("test_unreliable_network_and_many_clients", 20),
    "exactly_once/no_table": ("test_everything_twice", 10),
    "lock/maybe_taken_for_acquired": ("test_many_clients_and_an_unreliable_store", 20),
    "gossip/fast_no_repair": ("test_fast_broadcast_through_cuts", 70),
    "gossip/log_poll_skips": ("test_log_under_load", 60),
    "gossip/txn_lost_update": ("test_one_after_the_other", 62),
}


@pytest.fixture(autouse=True)
def no_deadline(monkeypatch: pytest.MonkeyPatch) -> None:
    """Let only the estimated cost end a search, so that a busy machine finds the same run."""
    monkeypatch.setattr(search, "_DEADLINE_FACTOR", math.inf)


@pytest.mark.parametrize("name", SMALLER)
def test_minimized_run_fails_the_mutant_and_passes_the_reference(name: str, tmp_path: Path) -> None:
    mutant = read(HERE / f"{name}.toml")
    test_name, most = SMALLER[name]
    test = suite_of(mutant.lab)[test_name]
    with runner(apply(mutant, SOLUTIONS, tmp_path / "root"), host="inline") as wrong:
        failed = shortest_failure(wrong.run(test, seeds_for(test_name, None, 3)))
        found = Shrinker(wrong, 1).smaller(test, failed)
        assert found is not None
        assert same_failure(found.outcome, failed)
        assert found.outcome.trace.count("send") <= most < failed.trace.count("send")
        again = wrong.run_again(test, failed.seed, FaultReplay(failed.seed, found.plan))
        assert again.digest == found.outcome.digest
    with runner(SOLUTIONS, host="inline") as right:
        passed = right.run_again(test, failed.seed, FaultReplay(failed.seed, found.plan))
    assert (passed.verdict, passed.seen) == (Verdict.PASS, "")
