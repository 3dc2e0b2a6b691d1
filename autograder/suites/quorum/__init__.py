"""The suite of the `quorum` lab, a store without a leader.

The lab fixes its two requests and forbids messages between replicas, so that a test can choose exactly
which replicas form each quorum without depending on the clerk's design.
"""

MODULES = (
    "test_replica",
    "test_quorums",
    "test_write_back",
    "test_writers",
    "test_availability",
    "test_durability",
)

# Tests that run with a third of the seeds; see `seeds.py`. They are scripted.
LONG = (
    "test_clerk_keeps_any_string",
    "test_crash_during_a_store",
    "test_failures_in_a_row",
    "test_finished_operations_stop_sending",
    "test_get_breaks_ties_by_tag",
    "test_get_returns_the_last_put",
    "test_get_waits_for_its_write_back",
    "test_gets_of_a_shared_clerk",
    "test_highest_timestamp_wins",
    "test_late_replies_do_not_count",
    "test_minority_down",
    "test_pace_of_retries",
    "test_power_failure_after_a_reply",
    "test_put_after_a_canceled_put",
    "test_put_after_a_client_restart",
    "test_puts_of_a_shared_clerk",
    "test_query_returns_the_stored_entry",
    "test_replica_fails_between_phases",
    "test_replica_keeps_any_string",
    "test_restart",
    "test_retried_put_takes_effect_once",
    "test_retries_during_an_outage",
    "test_write_back_after_the_writer_crashed",
    "test_write_back_keeps_the_timestamp",
)
