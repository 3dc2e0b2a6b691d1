"""The suite of the replicated store: single servers, the clerk and whole groups.

The student's servers run on the fake Raft of `support/groups/fake_raft.py`, so the test decides who is the
leader and which entries commit. `harness/services.py` performs elections and commits one by one, and the
groups from `harness/group.py` perform them automatically while faults are injected.

A server receives its Raft as a class, so that a test can substitute another. The suite also runs `Rsm`
with a counter, because repeating a command changes neither of the lab's stores.

Several tests end with random walks: `scenarios/log_walk.py` varies the log, and
`scenarios/contract_walks.py` the calls. Each scenario states the replies that it expects, so the suite has
no separate checks. `harness/symptoms.py` has the requirement that each kind of wrong outcome breaks.
"""

MODULES = ("test_submit", "test_snapshots", "test_clerk", "test_groups", "test_once")

# Tests that run with a third of the seeds; see `seeds.py`.
LONG = (
    "test_another_command_at_its_index",
    "test_any_text",
    "test_clerks_of_a_restarted_process",
    "test_deposed_and_elected_again",
    "test_deposed_server_does_not_know",
    "test_disk_is_full",
    "test_duplicates_in_flight",
    "test_each_gets_its_own_answer",
    "test_errors_are_exact",
    "test_far_servers",
    "test_follower_does_nothing",
    "test_get_waits_for_its_entry",
    "test_given_up",
    "test_group_of_one",
    "test_leader_is_remembered",
    "test_log_size_is_tight",
    "test_log_stays_short",
    "test_next_leader_knows_what_was_answered",
    "test_no_snapshots_are_wanted",
    "test_nobody_leads_for_long",
    "test_old_write_gets_no_other_result",
    "test_put_outlives_its_leader",
    "test_put_waits_for_its_entry",
    "test_refusal_is_no_doubt",
    "test_refusals_are_answers",
    "test_retry_is_the_same_operation",
    "test_rules_hold_after_snapshots",
    "test_search_is_fast",
    "test_silent_servers_are_left",
    "test_snapshot_is_the_whole_store",
    "test_snapshot_knows_what_was_answered",
    "test_snapshot_stays_small",
    "test_snapshot_takes_the_place_of_all",
    "test_tasks_share_a_clerk",
    "test_what_is_a_maybe",
    "test_whoever_leads_is_found",
)
