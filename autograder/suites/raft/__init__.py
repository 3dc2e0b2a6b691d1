"""The Raft suite: scripted tests of one server among fake peers, and randomized tests of whole groups.

A scripted test drives one server through `harness/one_server.py`. Its scenarios, such as those of
`scenarios/vote_rules.py`, hold the rules of Figures 2 and 13. They are written so that they apply in any of
the states in `scenarios/starting_states.py`, such as after a restart or a compaction, or with any of a
table of requests, faults or loads. A group test uses `harness/group.py`. In both kinds of test,
`checks/invariants.py` checks Figure 3 on every message.

Only a hardening test fills a disk, makes a peer reply with an error, starts a group of one, submits from
`apply`, uses an empty or a huge value, or applies the tight limits in `harness/timing.py`.
"""

MODULES = (
    "test_elections",
    "test_leaders",
    "test_logs",
    "test_agreement",
    "test_crashes",
    "test_restarts",
    "test_snapshots",
    "test_lag",
)

# Tests that run with a third of the seeds; see `seeds.py`. They are scripted, with no power loss.
LONG = (
    "test_batch_is_filled_again",
    "test_candidate_gives_way",
    "test_commands_do_not_wait",
    "test_disk_before_answer",
    "test_earlier_terms_are_refused",
    "test_entries_overlap_a_snapshot",
    "test_follower_applies_in_order",
    "test_follower_without_room",
    "test_full_disk",
    "test_full_disk_at_a_snapshot",
    "test_full_disk_of_a_leader",
    "test_group_of_one",
    "test_heartbeats_keep_followers_quiet",
    "test_later_term_frees_the_vote",
    "test_leader_hears_of_a_later_term",
    "test_leader_is_heard",
    "test_leader_sends_a_snapshot",
    "test_log_stays_small",
    "test_low_latency",
    "test_no_way_back",
    "test_old_leader_is_no_leader",
    "test_old_votes_do_not_count",
    "test_one_vote_a_term",
    "test_refused_candidate",
    "test_snapshot_taken_on_the_way",
    "test_steady_heartbeats",
    "test_terms_with_entries",
    "test_terms_with_snapshots",
    "test_tries_again",
    "test_unusual_values",
    "test_what_follows_a_snapshot",
)

GRADING_SECONDS = 60  # the target that `make bench` checks
