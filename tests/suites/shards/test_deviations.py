"""A harmless deviation in the sharded store fails its own test, and no other test that meets it."""

from __future__ import annotations

import pytest

from autograder.testing import Kind, suite_of
from tests.helpers import USUAL_SEED, run_on
from tests.mutants.mutants import SOLUTIONS, apply
from tests.suites.support.test_own_layers import edited, stored

SPREAD = "spread(prev.owners, groups)"
ALL_TO_ONE = "(max(groups),) * 12"  # unbalanced, but shards still move
DEVIATIONS = {
    "an unbalanced spread": (
        edited(
            "shards/spread.py", "    base, extra =", f"    return {ALL_TO_ONE}\n    base, extra ="
        ),
        "shards_are_spread_evenly",
        "groups_join_and_leave dead_group_is_awaited configuration_in_doubt other_shards_go_on",
    ),
    "needless moves": (stored("shards/by_remainder"), "few_shards_move", "groups_join_and_leave"),
    "an unbalanced controller": (
        edited("shards/mover.py", SPREAD, ALL_TO_ONE),
        "groups_join_and_leave",
        "configuration_in_doubt late_mover_undoes_nothing",
    ),
    "no Delete": (
        stored("shards/never_deleted"),
        "groups_join_and_leave",
        "no_step_is_left_out work_is_finished who_writes_first",
    ),
    "no Delete after a timeout": (
        stored("shards/delete_is_tried_once"),
        "no_step_is_left_out",
        "work_is_finished",
    ),
    "a needless Maybe": (
        stored("shards/maybe_as_in_kv"),
        "put_across_a_move",
        "dead_group_is_left groups_are_down",
    ),
}


@pytest.mark.slow_variations
@pytest.mark.parametrize("deviation", DEVIATIONS)
def test_a_deviation_fails_only_its_own_test(deviation, tmp_path):
    mutant, own, others = DEVIATIONS[deviation]
    root, suite = apply(mutant, SOLUTIONS, tmp_path / "root"), suite_of("shards")
    assert run_on(root, suite[f"test_{own}"], USUAL_SEED, host="inline").failure
    for other in others.split():
        assert not run_on(root, suite[f"test_{other}"], USUAL_SEED, host="inline").seen, other


@pytest.mark.slow_variations
@pytest.mark.parametrize(
    ("file", "old", "new", "test", "seed"),
    [
        ("clerk", "_PAUSE = 0.05", "_PAUSE = 0.6", "put_across_a_move", 82693036389417),
        ("mover", "return False", "await asyncio.sleep(12)", "several_move_at_once", USUAL_SEED),
        ("clerk", "_PAUSE = 0.05", "_PAUSE = 15", "groups_come_and_go", USUAL_SEED),
        ("mover", SPREAD, f"await asyncio.sleep(35, {SPREAD})", "other_shards_go_on", USUAL_SEED),
    ],
)
def test_a_program_may_pause_before_a_retry(file, old, new, test, seed, tmp_path):
    root = apply(edited(f"shards/{file}.py", old, new), SOLUTIONS, tmp_path / "root")
    assert not run_on(root, suite_of("shards")[f"test_{test}"], seed, host="inline").seen


@pytest.mark.parametrize("mutant", ["table_travels_one_hop", "late_delete_lowers_number"])
def test_the_script_of_a_server_walk_is_short(mutant, tmp_path):
    root = apply(stored(f"shards/{mutant}"), SOLUTIONS, tmp_path / "root")
    test = suite_of("shards")["test_shard_travels_back_and_forth"]
    assert 3 < len(run_on(root, test, 3, host="inline").failure.script) <= 15


@pytest.mark.slow_variations
@pytest.mark.parametrize("test", ["late_steps", "shard_travels_back_and_forth"])
def test_a_group_may_refuse_an_outdated_step(test, tmp_path):
    comment = "        # A late freeze must not"
    refusal = "        if config < shard.config:\n            raise WrongGroup('too late')\n"
    refusing = edited("shards/server.py", comment, refusal + comment)
    root = apply(refusing, SOLUTIONS, tmp_path / "root")

    outcome = run_on(root, suite_of("shards")[f"test_{test}"], USUAL_SEED, host="inline")

    assert outcome.seen == ""


def test_a_configuration_under_another_key_is_not_unsafe(tmp_path):
    elsewhere = edited("shards/mover.py", "from shards.spread", 'KEY = "next"\nfrom shards.spread')
    root = apply(elsewhere, SOLUTIONS, tmp_path / "root")
    test = suite_of("shards")["test_groups_join_and_leave"]

    outcome = run_on(root, test, USUAL_SEED, host="inline")

    assert outcome.failure.kind is Kind.DEVIATION
    assert not outcome.is_unsafe
