"""The suite of the sharded store: replica groups, the clerk, the shard controller and the whole system.

`harness/scripted.py` tests the student's servers alone, and `harness/deployment.py` runs everything
together. The clerk runs on the fake groups of `harness/fakes.py`, and the controller on those of
`checks/move_checking_groups.py`, which check each of its steps. Each program also has a random walk. The
lab's class for the shard controller is `Mover`.
"""

MODULES = (
    "test_spread",
    "test_server",
    "test_clerk",
    "test_mover",
    "test_moves",
    "test_deaths",
    "test_movers",
)

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_any_text_travels",
    "test_before_the_first_group",
    "test_clerk_follows_a_shard",
    "test_clerk_never_gives_up",
    "test_configuration_put_is_lost",
    "test_dead_group_is_awaited",
    "test_dead_group_is_left",
    "test_deleted_is_gone",
    "test_done_is_done",
    "test_each_key_has_its_group",
    "test_everything_travels",
    "test_first_move_is_finished",
    "test_groups_are_down",
    "test_groups_come_and_go",
    "test_groups_join_and_leave",
    "test_last_answer_is_kept",
    "test_late_mover_redoes_nothing",
    "test_late_mover_undoes_nothing",
    "test_late_steps",
    "test_log_says_when_a_shard_leaves",
    "test_mover_comes_back_late",
    "test_mover_never_gives_up",
    "test_movers_die",
    "test_no_early_refusal",
    "test_no_step_is_left_out",
    "test_one_of_two_groups_is_dead",
    "test_only_shards_that_are_here",
    "test_only_the_log_knows",
    "test_other_shards_go_on",
    "test_put_across_a_move",
    "test_refused_stays_refused",
    "test_several_move_at_once",
    "test_shard_is_found_at_once",
    "test_shard_travels_back_and_forth",
    "test_shards_come_back",
    "test_snapshot_holds_all",
    "test_snapshot_replaces_all",
    "test_steps_are_repeated",
    "test_unusual_members",
    "test_unusual_strings_travel",
    "test_work_is_finished",
    "test_wrong_group_is_no_answer",
)

# The target that `make bench` checks. Grading takes about 90,000 steps and 550 starts of nodes.
GRADING_SECONDS = 30
