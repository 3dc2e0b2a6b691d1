"""Failure messages state the observed behavior and the expected one."""

from __future__ import annotations

from pathlib import Path

import pytest

from autograder.cluster.runner.variants import Test
from autograder.suites.storage import test_file
from autograder.testing import suite_of
from tests.helpers import run_on
from tests.mutants.mutants import HERE, SOLUTIONS, apply, mutants_of, read


@pytest.mark.parametrize(
    ("name", "test", "message"),
    [
        (
            "storage/damaged_entries_are_skipped",
            test_file.test_invalid_contents,
            """(it contains '{"a": null}'), and opening it succeeded; expected StorageDamaged""",
        ),
        ("storage/damage_without_a_name", test_file.test_damaged, "the error to name the file"),
        (
            "replicated/gets_skip_the_log",
            suite_of("replicated", optional=True)["test_group_of_one"],
            "submitted no log entry",
        ),
        (
            "replicated/gets_skip_the_log",
            suite_of("replicated", optional=True)["test_disk_is_full"],
            "submitted no entry",
        ),
        (
            "mapreduce/worker_gives_up_at_the_first_loss",
            suite_of("mapreduce", optional=True)["test_long_silence"],
            "sent only once",
        ),
    ],
)
def test_a_failure_describes_the_observed_behavior(
    name: str, test: Test, message: str, tmp_path: Path
) -> None:
    (wrong,) = [each for each in mutants_of(name.partition("/")[0]) if str(each) == name]
    outcome = run_on(apply(wrong, SOLUTIONS, tmp_path / "root"), test, host="inline")
    assert message in outcome.seen


def test_an_early_return_is_reported_with_the_replies_that_arrived(tmp_path: Path) -> None:
    root = apply(read(HERE / "quorum/unchanged_put_is_skipped.toml"), SOLUTIONS, tmp_path / "root")
    seen = run_on(root, suite_of("quorum")["test_put_waits_for_w_replicas"], host="inline").seen
    assert "returned; expected it to send a Store of that key and value" in seen
    assert "reported 'b' with timestamp" in seen
    assert "It sent no Store." in seen


def test_the_plainest_case_has_a_label(tmp_path: Path) -> None:
    root = apply(read(HERE / "quorum/waits_for_every_replica.toml"), SOLUTIONS, tmp_path / "root")
    seen = run_on(root, suite_of("quorum")["test_minority_down"], host="inline").seen
    assert seen.startswith("[N=3, R=2, W=2; a new key] c1's put(")


@pytest.mark.parametrize(
    "name",
    [
        "mapreduce/exit_when_nothing_is_free",
        "kv/late_reply_taken_for_another",
        "lock/pauses_without_limit",
        "lease/maybe_leaves_acquire",
        "exactly_once/appends_alone_are_remembered",
        "storage/full_disk_is_ignored",
        "gossip/txn_refused_half_done",
        "raft/last_entry_never_conflicts",
        "replicated/any_second_try_is_maybe",
        "shards/nothing_is_deleted",
    ],
)
def test_the_wording_of_a_failure(name: str, tmp_path: Path, snapshot: object) -> None:
    mutant = read(HERE / f"{name}.toml")
    test = suite_of(mutant.lab, optional=True)[mutant.recipe.caught_by[0]]
    root = apply(mutant, SOLUTIONS, tmp_path / "root")
    observed = run_on(root, test, seed=7, host="inline").seen.partition("\n")[0]
    promise = " ".join(test.__doc__.split())
    assert f"expected: {promise}\nobserved: {observed}" == snapshot
