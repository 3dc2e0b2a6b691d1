"""The suite of two-phase commit: the participant, the coordinator, the clerk and the whole store.

`harness/scripted_coordinator.py` and `harness/scripted_peers.py` test one of the student's programs alone,
and `harness/deployment.py` runs them together. `checks/ledger.py` follows each transaction through the
trace, for the two monitors beside it and for the diagram. `scenarios/crash_points.py` and
`scenarios/backlog.py` cross the coordinator's failures with the states of its transactions.

The participant's monitor also watches scripted tests. The lab's keys never move, because migration
would require a solved `shards` lab.
"""

MODULES = (
    "test_participant",
    "test_coordinator",
    "test_clerk",
    "test_transactions",
    "test_crashes",
    "test_failover",
)

GRADING_SECONDS = 25  # the target that `make bench` checks

LONG = (
    "test_blocking",
    "test_clerk_keeps_one_name",
    "test_clerk_names_are_unique",
    "test_commit_is_retried",
    "test_conflicting_transactions",
    "test_coordinator_snapshots",
    "test_coordinator_state_is_bounded",
    "test_decision_is_resent",
    "test_deposed_coordinator",
    "test_duplicate_transact",
    "test_each_message_is_lost",
    "test_everything_is_replicated",
    "test_failover",
    "test_failover_without_client",
    "test_first_decision_wins",
    "test_get_and_commit",
    "test_get_is_retried",
    "test_lone_client_commits",
    "test_majority_is_lost",
    "test_missing_vote_aborts",
    "test_no_blocking",
    "test_no_needless_messages",
    "test_one_no_aborts",
    "test_only_the_leader_replies",
    "test_own_raft",
    "test_participant_crashes",
    "test_participant_state_is_bounded",
    "test_random_crashes",
    "test_read_after_commit",
    "test_recovery",
    "test_recovery_without_client",
    "test_simultaneous_requests",
    "test_slow_vote_is_awaited",
    "test_snapshot_replaces_the_state",
    "test_transactions_are_independent",
    "test_unanimous_yes_commits",
    "test_unusual_transactions",
)
